"""Delegation tokens: their life, the logins with them, and the rights to them."""
import base64
import hmac
import time

from calls import succeeded, wait_until
from harness import check, check_equal
from messages import Client

from secured.harness import check_in
from secured.logins import SASL_AUTHENTICATION_FAILED, SaslClient, plain_client, sasl_gyred

KEY = "the S3CRET of all nodes"
WITH_KEY = {"delegation.token.secret.key": KEY}
WITH_ACLS = WITH_KEY | {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS"}
POLICY_VIOLATION = 44
DISABLED, NOT_FOUND, OWNER_MISMATCH, NOT_ALLOWED, UNAUTHORIZED, EXPIRED, INVALID_PRINCIPAL_TYPE = range(61, 68)
DAY_MS = 86_400_000
TOKEN_RESOURCE, USER_RESOURCE, DESCRIBE, CREATE_TOKENS, DESCRIBE_TOKENS = 6, 7, 8, 13, 14  # numbers of ACLs


def user(name):
    return dict(principal_type="User", principal_name=name)


def create(client, owner=None, owner_type="User", **fields):
    return client.call("CreateDelegationToken", 3, owner_principal_type=owner and owner_type,
                       owner_principal_name=owner, **fields)


def renew(client, token, period_ms=-1):
    return client.call("RenewDelegationToken", 2, hmac=token["hmac"], renew_period_ms=period_ms)


def expire(client, token, period_ms=-1):
    return client.call("ExpireDelegationToken", 2, hmac=token["hmac"], expiry_time_period_ms=period_ms)


def described(client, owners=None):
    """{id: token}"""
    return {each["token_id"]: each
            for each in succeeded(client.call("DescribeDelegationToken", 3, owners=owners))["tokens"]}


def errors_of_all_requests(client):
    unknown = dict(hmac=bytes(64))
    answers = [create(client), renew(client, unknown), expire(client, unknown),
               client.call("DescribeDelegationToken", 3, owners=None)]
    return {answer["error_code"] for answer in answers}


def log_in(client, token, extension=",tokenauth=true"):
    """Returns the last answer. `client` is a SaslClient of SCRAM-SHA-512."""
    return client.token(client.begin_scram(token["token_id"], base64.b64encode(token["hmac"]).decode(), extension)[1])


def login_error(broker, token, **options):
    with SaslClient(broker, "SCRAM-SHA-512") as client:
        return log_in(client, token, **options)["error_code"]


def await_expiry(token):
    wait_until(lambda: time.time() * 1000 > token["expiry_timestamp_ms"] + 1, "the token's expiry")


def a_token_logs_in_as_its_owner_until_it_is_removed(site):
    with sasl_gyred(site, WITH_KEY) as gyred:
        with plain_client(gyred) as alice:
            token = succeeded(create(alice, renewers=[user("bob")]))
        check_equal(token["hmac"], hmac.digest(KEY.encode(), token["token_id"].encode(), "sha512"), "the HMAC")
        check_equal([token[f"{end}_timestamp_ms"] - token["issue_timestamp_ms"] for end in ("expiry", "max")],
                    [DAY_MS, 7 * DAY_MS], "the periods")
        gyred.await_log(f"created delegation token {token['token_id']} of User:alice")
        gyred.kill()
        gyred.start()
        with SaslClient(gyred, "SCRAM-SHA-512") as client:
            lifetime_ms = succeeded(log_in(client, token))["session_lifetime_ms"]
            check(0 < lifetime_ms <= DAY_MS, f"the session outlasts its token: {lifetime_ms}")
            check_equal(errors_of_all_requests(client), {NOT_ALLOWED}, "the requests of a token's holder")
        check_equal(login_error(gyred, token | {"hmac": bytes(64)}), SASL_AUTHENTICATION_FAILED, "a wrong HMAC")
        check_equal(login_error(gyred, token, extension=""), SASL_AUTHENTICATION_FAILED, "a token as a password")
        with plain_client(gyred, "bob") as bob:
            check_equal(described(bob)[token["token_id"]]["renewers"], [user("bob")], "the renewers")
            check_equal(succeeded(expire(bob, token, 2**63 - 1))["expiry_timestamp_ms"], token["max_timestamp_ms"],
                        "the latest expiry")
            check(succeeded(renew(bob, token, 2**63 - 1))["expiry_timestamp_ms"] < time.time() * 1000 + DAY_MS + 1,
                  "a renewal went beyond delegation.token.expiry.time.ms")
            succeeded(expire(bob, token))
            check_equal(renew(bob, token)["error_code"], NOT_FOUND, "the renewal of a removed token")
        check_equal(login_error(gyred, token), SASL_AUTHENTICATION_FAILED, "a removed token")
        check(KEY not in gyred.stderr(), "the log shows the key")


def an_expired_token_is_refused_and_then_removed(site):
    with sasl_gyred(site, WITH_KEY) as gyred, plain_client(gyred) as alice:
        token, lasting = succeeded(create(alice, max_lifetime_ms=1)), succeeded(create(alice))
        await_expiry(token)
        check_equal(login_error(gyred, token), SASL_AUTHENTICATION_FAILED, "the login")
        gyred.await_log(f"delegation token {token['token_id']} has expired")
        check_equal([renew(alice, token)["error_code"], expire(alice, token, DAY_MS)["error_code"]], [EXPIRED] * 2,
                    "the renewals")
        with plain_client(gyred, "bob") as bob:
            check_equal([renew(bob, token)["error_code"], expire(bob, token, DAY_MS)["error_code"]],
                        [EXPIRED, OWNER_MISMATCH], "the renewals of a stranger")
    with sasl_gyred(site, WITH_KEY | {"delegation.token.expiry.check.interval.ms": 20}) as gyred:
        with plain_client(gyred) as alice:
            wait_until(lambda: list(described(alice)) == [lasting["token_id"]], "the removal")


def allow(admin, user_name, operation, resource_type, name):
    acl = dict(resource_type=resource_type, resource_name=name, resource_pattern_type=3, principal="User:" + user_name,
               host="*", operation=operation, permission_type=3)
    succeeded(admin.call("CreateAcls", 3, creations=[acl])["results"][0])


def acls_decide_about_the_tokens_of_others(site):
    with (sasl_gyred(site, WITH_ACLS) as gyred, Client(gyred.port) as admin, plain_client(gyred) as alice,
          plain_client(gyred, "bob") as bob):
        first, second = succeeded(create(alice)), succeeded(create(alice))
        check_equal(described(bob), {}, "the tokens of a stranger")
        check_equal([renew(bob, first)["error_code"], expire(bob, first)["error_code"]], [OWNER_MISMATCH] * 2,
                    "the changes of a stranger")
        allow(admin, "bob", DESCRIBE, TOKEN_RESOURCE, first["token_id"])
        check_equal(list(described(bob)), [first["token_id"]], "the tokens with Describe")
        allow(admin, "bob", DESCRIBE_TOKENS, USER_RESOURCE, "User:alice")
        check_equal(set(described(bob)), {first["token_id"], second["token_id"]}, "the tokens with DescribeTokens")
        check_equal([described(bob, owners) for owners in ([], [user("bob")])], [{}, {}], "the tokens of no owner")

        check_equal(create(bob, "alice")["error_code"], UNAUTHORIZED, "a token for another user")
        allow(admin, "bob", CREATE_TOKENS, USER_RESOURCE, "*")
        check_equal(create(bob, "alice", "Group")["error_code"], INVALID_PRINCIPAL_TYPE, "a token for a group")
        with SaslClient(gyred, "SCRAM-SHA-512") as client:
            succeeded(log_in(client, succeeded(create(bob, "alice"))))
            client.call("DescribeAcls", 3)
        gyred.await_log("audit: denied DESCRIBE on Cluster:LITERAL:kafka-cluster for User:alice")


def two_acls_close_the_tokens_of_an_open_broker(site):
    with (sasl_gyred(site, WITH_ACLS | {"allow.everyone.if.no.acl.found": "true"}) as gyred,
          Client(gyred.port) as admin, plain_client(gyred) as alice, plain_client(gyred, "bob") as bob):
        token = succeeded(create(alice))
        check_equal(described(bob)[token["token_id"]]["hmac"], token["hmac"], "the HMAC without ACLs")
        succeeded(expire(bob, succeeded(create(bob, "alice"))))
        allow(admin, "alice", CREATE_TOKENS, USER_RESOURCE, "*")
        allow(admin, "alice", DESCRIBE, TOKEN_RESOURCE, "*")
        check_equal([create(bob, "alice")["error_code"], described(bob)], [UNAUTHORIZED, {}], "the answers with ACLs")


def tokens_need_a_key_a_login_and_room(site):
    with sasl_gyred(site) as gyred, plain_client(gyred) as alice:
        check_equal(errors_of_all_requests(alice), {DISABLED}, "the requests without a key")
        with SaslClient(gyred, "SCRAM-SHA-512") as client:
            check_in("delegation.token.secret.key", client.token("n,,n=id,r=c,tokenauth=true")["error_message"])
    with sasl_gyred(site, WITH_KEY) as gyred, Client(gyred.port) as anonymous, plain_client(gyred) as alice:
        check_equal(errors_of_all_requests(anonymous), {NOT_ALLOWED}, "the requests without a login")
        check_equal(create(alice, renewers=[dict(principal_type="Group", principal_name="all")])["error_code"],
                    INVALID_PRINCIPAL_TYPE, "a group as renewer")
        check_equal(create(alice, renewers=[user("n" * 17_000)])["error_code"], POLICY_VIOLATION, "a huge token")
        gyred.await_log("name fewer renewers")


ALL = [a_token_logs_in_as_its_owner_until_it_is_removed, an_expired_token_is_refused_and_then_removed,
       acls_decide_about_the_tokens_of_others, two_acls_close_the_tokens_of_an_open_broker,
       tokens_need_a_key_a_login_and_room]
