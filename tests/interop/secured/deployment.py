"""A broker with everything on: SASL_SSL, all four mechanisms, signed tokens and ACLs."""
import functools

from calls import succeeded
from kafka.admin import ACLOperation, ACLPermissionType, ACLResourcePatternType, ResourceType
from kafka.scram import ScramClient

from secured.harness import write_secret
from secured.logins import PASSWORD, sasl_gyred
from secured.sasl_tokens import Issuer

LISTENER = "SASL_SSL"
OWN_PREFIX = "alice-"
JAVA_SECURITY = "org.apache.kafka.common.security"


class Deployment:
    """The user is alice. Clients of the PLAINTEXT listener are super users, which prepare and inspect."""

    def __init__(self, site):
        self.site, self.issuer = site, Issuer(site, "old")
        self.token = self.issuer.token()

    def gyred(self, settings=None, flags=(), signed=True):
        tokens = {"insecure.accept.unsigned.tokens": None, "expected.issuer": "idp", "expected.audience": "kafka",
                  "jwks.endpoint.url": "file:" + write_secret(self.site.home / "keys.json", self.issuer.jwks)}
        return sasl_gyred(self.site, {
            **{"sasl.oauthbearer." + key: value for key, value in tokens.items() if signed},
            "authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS",
            "offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0,
            **(settings or {})}, flags, LISTENER)

    @functools.cached_property
    def forged_token(self):
        forger = Issuer(self.site, "new")
        forger.key_id = self.issuer.key_id
        return forger.token()

    def secret(self, mechanism, right=True):
        if mechanism == "OAUTHBEARER":
            return self.token if right else self.forged_token
        return PASSWORD if right else PASSWORD + "!"

    def _token_url(self, right):
        return "file:" + write_secret(self.site.home / f"token-{right}", self.secret("OAUTHBEARER", right))

    def java_environment(self):
        """The start of a command. Java reads a token only from a URL that a system property lists."""
        urls = f"{self._token_url(True)},{self._token_url(False)}"
        return ["env", "JDK_JAVA_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + urls]

    def java_properties(self, mechanism, right=True):
        lines = ["security.protocol=SASL_SSL", "sasl.mechanism=" + mechanism, "ssl.truststore.type=PEM",
                 "ssl.truststore.location=" + self.site.ca.certificate]
        if mechanism == "OAUTHBEARER":
            lines += [f"sasl.jaas.config={JAVA_SECURITY}.oauthbearer.OAuthBearerLoginModule required;",
                      f"sasl.login.callback.handler.class={JAVA_SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler",
                      "sasl.oauthbearer.token.endpoint.url=" + self._token_url(right)]
        else:
            module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
            lines += [f'sasl.jaas.config={JAVA_SECURITY}.{module} required username="alice" '
                      f'password="{self.secret(mechanism, right)}";']
        return "\n".join(lines)


def allow_alice(admin, resource_type, name, operation, pattern=ACLResourcePatternType.LITERAL):
    acl = dict(resource_type=resource_type, resource_name=name, resource_pattern_type=pattern, principal="User:alice",
               host="*", operation=operation, permission_type=ACLPermissionType.ALLOW)
    succeeded(admin.call("CreateAcls", 3, creations=[acl])["results"][0])


def grant_own_topics(admin):
    """Lets alice write and read the topics with OWN_PREFIX, in any group."""
    for operation in ACLOperation.WRITE, ACLOperation.READ:
        allow_alice(admin, ResourceType.TOPIC, OWN_PREFIX, operation, ACLResourcePatternType.PREFIXED)
    allow_alice(admin, ResourceType.GROUP, "*", ACLOperation.READ)


def log_in(client, mechanism, secret, acting_as="", edit=lambda message: message):
    """Logs in as alice, and returns the last answer. Every message passes through `edit`."""
    def send(message):
        return client.call("SaslAuthenticate", 2, auth_bytes=edit(message))

    succeeded(client.call("SaslHandshake", 1, mechanism=mechanism))
    header = f"n,a={acting_as}," if acting_as else "n,,"
    if mechanism == "PLAIN":
        return send(f"{acting_as}\0alice\0{secret}")
    if mechanism == "OAUTHBEARER":
        answer = send(f"{header}\1auth=Bearer {secret}\1\1")
        return send("\1") if answer["auth_bytes"] else answer  # RFC 7628: the client acknowledges a refusal.
    scram = ScramClient("alice", secret, mechanism)
    answer = send(header + scram.first_message().removeprefix("n,,"))
    if answer["error_code"]:
        return answer
    scram.process_server_first_message(answer["auth_bytes"].decode())
    return send(scram.final_message())
