"""Logins with passwords: real clients, users, sessions, and strangers."""
import contextlib
import hashlib
import re
import subprocess
import time
from pathlib import Path

import kafka
import kafka_wire as wire
from calls import create_topic, end_offsets, stored_values, succeeded, wait_until
from harness import IS_SANITIZED, check, check_equal
from messages import Client

from secured.harness import check_in, write_secret
from secured.logins import (
    LISTENER,
    PASSWORD,
    PASSWORD_MECHANISMS,
    SASL_AUTHENTICATION_FAILED,
    SaslClient,
    admin_page,
    plain_client,
    sasl_gyred,
    scram_login,
)

DISPATCHES = (["--dispatch=pool"], ["--dispatch=inline"])


def kcat_login(mechanism, password=PASSWORD):
    if mechanism == "OAUTHBEARER":
        return {"sasl.mechanism": mechanism, "enable.sasl.oauthbearer.unsecure.jwt": "true",
                "sasl.oauthbearer.config": "principal=alice"}
    return {"sasl.mechanism": mechanism, "sasl.username": "alice", "sasl.password": password}


def first_kcat_error(gyred, settings):
    """kcat would retry until its timeout."""
    command = ["kcat", "-L", "-m", "60", "-b", gyred.address(LISTENER), "-Xsecurity.protocol=" + LISTENER,
               *(f"-X{key}={value}" for key, value in settings.items())]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as kcat:
        line = kcat.stderr.readline()
        kcat.kill()
    return line


def clients_log_in_with_each_mechanism(site, listener=LISTENER):
    """kcat uses SaslAuthenticate, and python3-kafka sends raw tokens."""
    with sasl_gyred(site, listener=listener) as gyred, Client(gyred.port) as admin:
        create_topic(admin, "t")
        for mechanism in PASSWORD_MECHANISMS:
            producer = kafka.KafkaProducer(
                bootstrap_servers=gyred.address(listener), security_protocol=listener, ssl_cafile=site.ca.certificate,
                sasl_mechanism=mechanism, sasl_plain_username="bob", sasl_plain_password=PASSWORD, acks="all",
                api_version_auto_timeout_ms=60_000)
            producer.send("t", mechanism.encode()).get(60)
            producer.close()
            gyred.kcat(listener, "-P", "-t", "t", settings=kcat_login(mechanism), stdin=b"kcat\n")
        read = gyred.kcat(listener, "-C", "-e", "-m", "60", "-Xfetch.wait.max.ms=1", "-t", "t",
                          settings=kcat_login("OAUTHBEARER"))[1]
        check_equal(read.split(), [word for name in PASSWORD_MECHANISMS for word in (name, "kcat")], "the records")
        check_in("accepts unsigned tokens", gyred.stderr())
        check_equal(gyred.stop(), 0, "the exit code")


def clients_log_in_over_tls(site):
    clients_log_in_with_each_mechanism(site, "SASL_SSL")


def failures_are_explained_and_counted_without_secrets(site):
    with sasl_gyred(site, flags=["--v=9"]) as gyred, plain_client(gyred):
        for mechanism in PASSWORD_MECHANISMS:
            gyred.kcat(LISTENER, "-L", "-m", "60", settings=kcat_login(mechanism))
            error = first_kcat_error(gyred, kcat_login(mechanism, PASSWORD + "!"))
            check_in("invalid credentials with SASL mechanism " + mechanism, error)
        with Client(gyred.ports[LISTENER]) as early:
            early.send_raw(wire.data(f"\0alice\0{PASSWORD}".encode()))
            check(early.closed_within(60), "a token without a handshake closes the connection")
        with SaslClient(gyred, "OAUTHBEARER") as client:
            client.token(f"n,,\1auth=Bearer {PASSWORD}\1\1")
            check_equal(client.token("\1")["error_code"], SASL_AUTHENTICATION_FAILED, "a bad token")
            check(client.closed_within(60), "a refusal closes the connection")
        shown = "".join(admin_page(gyred, path) for path in ("/", "/flags", "/connections", "/metrics"))
        check_in(f'gyre_sasl_logins_total{{listener="{LISTENER}",mechanism="OAUTHBEARER",result="failure"}} 1\n', shown)
        check_in("mechanism PLAIN): wrong password for user alice", gyred.stderr())
        check(PASSWORD not in shown + gyred.stderr(), "the password is in the log or on a page")
        for log in Path(gyred.directory).glob("__cluster_metadata-0/*"):
            check(PASSWORD.encode() not in log.read_bytes(), f"the password is in {log}")


def a_password_in_place_of_the_name_is_not_logged(site):
    with sasl_gyred(site) as gyred, SaslClient(gyred, "PLAIN") as client:
        client.token(f"\0{PASSWORD}\0alice")
        scram_login(gyred, PASSWORD, "alice")
        check_equal(gyred.stderr().count("): unknown user"), 2, "the failures in the log")
        check(PASSWORD not in gyred.stderr(), "the password is in the log")


def strangers_neither_fill_nor_forge_the_log(site):
    with sasl_gyred(site) as gyred:
        for _ in range(100):
            with Client(gyred.ports[LISTENER]) as client:
                client.call("SaslHandshake", 1, mechanism="x\nforged" + "x" * 5000)
        lines = [line for line in gyred.stderr().splitlines() if "forged" in line]
        check(0 < len(lines) < 100 and all("failed login" in line and len(line) < 1000 for line in lines), lines)


def unknown_users_look_like_wrong_passwords_over_a_restart(site):
    def attempts():
        with sasl_gyred(site) as gyred:
            return [scram_login(gyred, user, "wrong") for user in ("alice", "nobody")]
    known, unknown = attempts()
    check_equal(attempts(), [known, unknown], "the answers after a restart")
    for answer in known, unknown:
        check(re.fullmatch(rb"[0-9a-z]{20,26}", answer.pop("salt")), "the salt has the shape of Java's salts")
    check_equal(unknown, known, "the answer to an unknown user")


def a_replayed_proof_is_refused(site):
    with sasl_gyred(site) as gyred, SaslClient(gyred, "SCRAM-SHA-512") as first, \
            SaslClient(gyred, "SCRAM-SHA-512") as second:
        _, final = first.begin_scram("alice")
        succeeded(first.token(final))
        second.begin_scram("alice")
        check_equal(second.token(final)["error_code"], SASL_AUTHENTICATION_FAILED, "the replay")


def upsertion(name, **changes):
    salted = hashlib.pbkdf2_hmac("sha512", b"new", b"salt", 5000)
    return dict(name=name, mechanism=2, iterations=5000, salt=b"salt", salted_password=salted) | changes


def errors_by_user(answer):
    return {result["user"]: result["error_code"] for result in answer["results"]}


def a_salted_password_of_any_length_is_stored(site):
    with sasl_gyred(site) as gyred, plain_client(gyred) as admin:
        users = [upsertion("short", salted_password=b"x"), upsertion("long", salted_password=bytes(200))]
        check_equal(errors_by_user(admin.call("AlterUserScramCredentials", 0, upsertions=users)), dict(short=0, long=0),
                    "the changes")
        check_equal(scram_login(gyred, "short", "x")["error_code"], SASL_AUTHENTICATION_FAILED, "a login")


def changes_of_users_are_audited(site):
    with sasl_gyred(site) as gyred, plain_client(gyred) as admin:
        admin.call("AlterUserScramCredentials", 0, deletions=[dict(name="bob", mechanism=1)],
                   upsertions=[upsertion("refused", iterations=1), upsertion("two\nlines")])
        admin.call("AlterUserScramCredentials", 0, upsertions=[upsertion("refused", iterations=1)])
        admin.call("AlterUserScramCredentials", 0, upsertions=[upsertion(f"user{n}") for n in range(12)])
        wait_until(lambda: "(set SCRAM-SHA-512 of User:user9) and 2 more" in gyred.stderr(), "an audit line")
        check_equal(re.findall("audit: .*", gyred.stderr())[:-1],
                    [f"audit: User:alice from 127.0.0.1:{admin.local_port()} changed credentials (deleted "
                     "SCRAM-SHA-256 of User:bob) (set SCRAM-SHA-512 of User:two\\nlines)"], "the earlier audit lines")


def changed_users_survive_a_start_with_the_initial_users(site):
    settings = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:alice"}
    with sasl_gyred(site, settings) as gyred, plain_client(gyred) as admin, plain_client(gyred, "bob") as bob:
        check_equal(errors_by_user(bob.call("AlterUserScramCredentials", 0, upsertions=[upsertion("x")])), {"x": 31},
                    "a change without the right")
        check_equal(bob.call("DescribeUserScramCredentials", 0, users=None)["error_code"], 31,
                    "a list without the right")
        answer = admin.call(
            "AlterUserScramCredentials", 0, deletions=[dict(name=name, mechanism=2) for name in ("bob", "gone")],
            upsertions=[upsertion("alice"), upsertion("zoë"), upsertion("few", iterations=1), upsertion("twice"),
                        upsertion("twice"), upsertion("md5", mechanism=9), upsertion("empty", salted_password=b"")])
        check_equal(errors_by_user(answer), dict(bob=0, gone=91, alice=0, zoë=0, few=93, twice=92, md5=33, empty=93),
                    "the changes")
        succeeded(scram_login(gyred, "zoë", "new"))
    with sasl_gyred(site, settings) as gyred, plain_client(gyred) as admin:
        succeeded(scram_login(gyred, "alice", "new"))
        for user in "alice", "bob":
            check_equal(scram_login(gyred, user)["error_code"], SASL_AUTHENTICATION_FAILED, "an initial password")
        results = admin.call("DescribeUserScramCredentials", 0, users=None)["results"]
        check_equal({each["user"]: [tuple(info.values()) for info in each["credential_infos"]] for each in results},
                    dict(alice=[(1, 4096), (2, 5000)], bob=[(1, 4096)], zoë=[(2, 5000)]), "all users")
        named = [dict(name=name) for name in ("bob", "bob", "al", "alice")]
        check_equal(errors_by_user(admin.call("DescribeUserScramCredentials", 0, users=named)),
                    dict(bob=92, al=91, alice=0), "named users")


def only_secrets_close_files_to_other_users(site):
    data = site.home / "data"
    metadata, key = data / "__cluster_metadata-0", data / "scram-decoy.key"

    def closed():
        return {path for path in (metadata, key) if path.exists() and not path.stat().st_mode & 0o7}

    without_scram = {"sasl.enabled.mechanisms": "PLAIN", "sasl.scram.initial.users": None}
    with sasl_gyred(site, without_scram):
        metadata.chmod(0o755)
    with sasl_gyred(site, without_scram) as gyred, plain_client(gyred) as admin:
        check_equal(closed(), set(), "closed without SCRAM")
        admin.call("AlterUserScramCredentials", 0, upsertions=[upsertion("x")])
        check_equal(closed(), {metadata}, "closed with the first credential")
    for occasion in "with SCRAM enabled", "after a restore that lost the modes":
        with sasl_gyred(site):
            check_equal(closed(), {metadata, key}, "closed " + occasion)
        metadata.chmod(0o755)
        key.chmod(0o644)


def produce_frame(client, value):
    partitions = [dict(index=0, records=wire.batch([(None, value)]))]
    return client.frame("Produce", 7, transactional_id=None, acks=-1, timeout_ms=60_000,
                        topic_data=[dict(name="t", partition_data=partitions)])


def login_frames(client, password):
    return (client.frame("SaslHandshake", 1, mechanism="PLAIN") +
            client.frame("SaslAuthenticate", 1, auth_bytes="\0alice\0" + password))


def pipelined_records_stop_at_a_failed_login(site):
    wanted = []
    for flags in DISPATCHES:
        with sasl_gyred(site, {"connections.max.reauth.ms": 3_600_000}, flags) as gyred:
            if not wanted:
                create_topic(Client(gyred.port), "t")
            for passwords, answer_count in (["no"], 2), ([PASSWORD, "no"], 7), ([PASSWORD, PASSWORD], 10):
                with Client(gyred.ports[LISTENER]) as client:
                    client.send_raw(b"".join(login_frames(client, each) + 3 * produce_frame(client, each.encode())
                                             for each in passwords))
                    for _ in range(answer_count):
                        client.receive()
                    check("no" not in passwords or client.closed_within(60), "a failure closes the connection")
                wanted += [PASSWORD] * 3 * passwords.count(PASSWORD)
            check_equal(stored_values(gyred.port, "t")[0], wanted, "the stored records")


def an_expired_session_stores_nothing(site):
    with sasl_gyred(site, {"connections.max.reauth.ms": 100}) as gyred, Client(gyred.port) as admin:
        create_topic(admin, "t")
        with plain_client(gyred) as client:
            time.sleep(0.2)
            client.send_raw(3 * produce_frame(client, b"late"))
            check(client.closed_within(60), "a late request closes the connection")
        check_equal(end_offsets(admin, "t", 1), {0: 0}, "the end of the log")
        check_in(f'gyre_sasl_expired_sessions_total{{listener="{LISTENER}"}} 1\n', admin_page(gyred, "/metrics"))


def only_sessions_too_short_for_a_renewal_get_a_warning(site):
    for lifetime_ms, warning_count in (0, 0), (2000, 0), (1999, 1):  # The starts share one log.
        with sasl_gyred(site, {"connections.max.reauth.ms": lifetime_ms}) as gyred:
            check_equal(gyred.stderr().count("raise connections.max.reauth.ms to 2000"), warning_count,
                        f"warnings with {lifetime_ms} ms")


def quotas_follow_the_user(site):
    with sasl_gyred(site) as gyred, plain_client(gyred) as alice, plain_client(gyred, "bob") as bob:
        create_topic(alice, "t")
        succeeded(alice.call("AlterClientQuotas", 1, entries=[dict(
            entity=[dict(entity_type="user", entity_name="bob")],
            ops=[dict(key="producer_byte_rate", value=1000)])])["entries"][0])
        for client in alice, bob:
            client.send_raw(produce_frame(client, bytes(900_000)))
            throttle_ms = client.decode("Produce", 7, client.receive()[1])["throttle_time_ms"]
            check_equal(throttle_ms > 0, client is bob, "whether the user is throttled")


def strangers_get_little_memory_and_time(site):
    with sasl_gyred(site) as gyred, Client(gyred.ports[LISTENER]) as large:
        large.send_raw(wire.int32(524_289))
        gyred.await_log("may have 524288 bytes")
    with sasl_gyred(site, {"authentication.timeout.ms": 1000}) as gyred, contextlib.ExitStack() as stack:
        sizes = [gyred.resident_bytes()]
        strangers = [stack.enter_context(Client(gyred.ports[LISTENER])) for _ in range(900)]
        for stranger in strangers:
            with contextlib.suppress(wire.Closed, ConnectionError):  # A stalled machine has passed the deadline.
                stranger.send_raw(wire.int32(500_000) + bytes(10))
        wait_until(lambda: sizes.append(gyred.resident_bytes()) or strangers[-1].closed_within(0.1), "the deadline")
        check(all(stranger.closed_within(60) for stranger in strangers), "every stranger is disconnected")
        check(IS_SANITIZED or max(sizes) - sizes[0] < len(strangers) * 100_000, f"the memory grew: {sizes}")


def a_jaas_file_must_be_private(site):
    path = write_secret(site.home / "jaas.conf", f"""KafkaServer {{
        org.apache.kafka.common.security.plain.PlainLoginModule required user_carol="{PASSWORD}"; }};""")
    settings = {"sasl.jaas.file": path, "listener.name.sasl_plaintext.plain.sasl.jaas.config": None}
    with sasl_gyred(site, settings) as gyred, plain_client(gyred, "carol"):
        Path(path).chmod(0o644)
        check_in("chmod", gyred.check_config()[1])


def config_calls_cannot_change_logins(site):
    changes = {"listener.name.sasl_plaintext.plain.sasl.jaas.config": "com.example.OtherLoginModule required;",
               "sasl.oauthbearer.jwks.endpoint.url": f"file:{site.home}/keys.json"}
    with sasl_gyred(site) as gyred, plain_client(gyred) as admin:
        for name, value in changes.items():
            answer = admin.call("IncrementalAlterConfigs", 1, resources=[
                dict(resource_type=4, resource_name="1", configs=[dict(name=name, value=value)])])
            check_equal(answer["responses"][0]["error_code"], 42, name)


ALL = [clients_log_in_with_each_mechanism, clients_log_in_over_tls, failures_are_explained_and_counted_without_secrets,
       strangers_neither_fill_nor_forge_the_log, unknown_users_look_like_wrong_passwords_over_a_restart,
       a_replayed_proof_is_refused, changed_users_survive_a_start_with_the_initial_users,
       a_salted_password_of_any_length_is_stored, changes_of_users_are_audited,
       pipelined_records_stop_at_a_failed_login, an_expired_session_stores_nothing, quotas_follow_the_user,
       strangers_get_little_memory_and_time, a_jaas_file_must_be_private, config_calls_cannot_change_logins,
       a_password_in_place_of_the_name_is_not_logged, only_secrets_close_files_to_other_users,
       only_sessions_too_short_for_a_renewal_get_a_warning]
