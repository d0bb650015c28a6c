"""Each real client with each mechanism, over SASL_SSL and under ACLs.

A program of programs/secured/, like programs/java/Attempts.java, has the arguments BOOTSTRAP AUTHORITY_FILE.
Each line of its input is an attempt as alice, `ACTION MECHANISM SECRET_FILE TOPIC`, and all run side by side:
  produce   writes the values 0 to 99
  consume   reads 100 values in the group that has the topic's name, and commits
  renew     does both until the sessions have been renewed (Java only)
The program prints a line for each attempt, in their order: `ok VALUE...` or `failed ERROR`.
"""
import re
from pathlib import Path
from typing import NamedTuple

import calls
from coordinators.remote import java_command
from harness import check, check_equal, run_command
from installed import client_home, kafka_tools
from kafka.admin import ACLOperation, ResourceType
from messages import Client

from secured.deployment import LISTENER, OWN_PREFIX, Deployment, allow_alice, grant_own_topics, log_in
from secured.harness import check_in, write_secret
from secured.own_clients import MECHANISMS
from secured.tls_clients import metric

PROGRAMS = Path(__file__).resolve().parents[1] / "programs/secured"
REFUSED_PREFIX = "payroll-"


class Attempt(NamedTuple):
    action: str
    mechanism: str
    topic: str
    error: str = ""  # a pattern for the client's words, if the attempt must fail
    has_right_secret: bool = True


def usual_attempts(password_error, topic_error, token_error=None):
    attempts = []
    for mechanism in MECHANISMS:
        login_error = token_error if token_error and mechanism == "OAUTHBEARER" else password_error
        attempts.append(Attempt("produce", mechanism, OWN_PREFIX + mechanism, login_error, has_right_secret=False))
        for action in "produce", "consume":
            attempts += [Attempt(action, mechanism, OWN_PREFIX + mechanism),
                         Attempt(action, mechanism, REFUSED_PREFIX + mechanism, topic_error)]
    return attempts


def count(gyred, event, mechanism, result):
    return metric(gyred, f'gyre_sasl_{event}_total{{listener="{LISTENER}",mechanism="{mechanism}",result="{result}"}}')


def check_outcome(admin, attempt, outcome):
    if attempt.error:
        check(re.match(f"failed .*({attempt.error})", outcome), f"{attempt}: {outcome}")
        return
    check(outcome.startswith("ok 0 "), f"{attempt}: {outcome}")
    ends = calls.end_offsets(admin, attempt.topic, 1)
    check_equal(outcome.split()[1:], [str(number) for number in range(ends[0])], f"the values of {attempt}")
    check_equal(calls.committed(admin, attempt.topic), ends, f"the commits of {attempt}")


def run_attempts(gyred, command, secret, attempts):
    """`secret(mechanism, right)` gives the content of a secret's file."""
    def line(index, attempt):
        path = write_secret(gyred.site.home / f"secret-{index}", secret(attempt.mechanism, attempt.has_right_secret))
        return f"{attempt.action} {attempt.mechanism} {path} {attempt.topic}\n"

    with Client(gyred.port) as admin:
        for topic in {attempt.topic for attempt in attempts}:
            calls.create_topic(admin, topic)
        grant_own_topics(admin)
        # With Describe, a client gets past Metadata, so Produce and Fetch themselves must refuse.
        allow_alice(admin, ResourceType.TOPIC, "*", ACLOperation.DESCRIBE)
        calls.await_coordinator(admin)
        _, output, _ = run_command([*command, gyred.address(LISTENER), gyred.site.ca.certificate], timeout=240,
                                   stdin="".join(line(*each) for each in enumerate(attempts)).encode())
        for attempt, outcome in zip(attempts, output.splitlines(), strict=True):
            check_outcome(admin, attempt, outcome)
        for mechanism in MECHANISMS:
            check_equal(calls.end_offsets(admin, REFUSED_PREFIX + mechanism, 1), {0: 0}, "the end of a refused topic")
    for mechanism in MECHANISMS:
        for result in "success", "failure":
            check(count(gyred, "logins", mechanism, result) > 0, f"the broker counted no {result} of {mechanism}")
    check(re.search(rf"audit: denied .*:{REFUSED_PREFIX}\S+ for User:alice", gyred.stderr()), "no refusal is logged")


def try_client(site, command, *errors):
    deployment = Deployment(site)
    with deployment.gyred() as gyred:
        run_attempts(gyred, command, deployment.secret, usual_attempts(*errors))


def kcat_uses_every_mechanism(site):
    def secret(mechanism, right):
        if mechanism == "OAUTHBEARER":
            return "principal=alice" if right else "principalClaimName=other principal=alice"
        return deployment.secret(mechanism, right)

    deployment = Deployment(site)
    with deployment.gyred(signed=False) as gyred:
        run_attempts(gyred, ["/usr/bin/python3", PROGRAMS / "kcat.py"], secret,
                     usual_attempts("SASL authentication error", "Topic authorization failed"))


def python3_kafka_uses_every_mechanism(site):
    # This client sends raw tokens, so a wrong password gets only a close.
    try_client(site, ["/usr/bin/python3", PROGRAMS / "kafka_python.py"], "NoBrokersAvailable",
               "TopicAuthorizationFailedError", "AuthenticationFailedError")


def confluent_kafka_uses_every_mechanism(site):
    try_client(site, [client_home("confluent-kafka") / "bin/python", PROGRAMS / "confluent.py"],
               "SASL authentication error", "TOPIC_AUTHORIZATION_FAILED")


def kafkajs_uses_every_mechanism(site):
    # KafkaJS ignores the refusal of a token, and its next request closes the connection.
    try_client(site, ["env", f"NODE_PATH={client_home('kafkajs')}/node_modules", "node", PROGRAMS / "kafka.js"],
               "KafkaJSSASLAuthenticationError", "Topic authorization failed", "Closed connection")


def java_uses_every_mechanism_and_renews_sessions_under_load(site):
    deployment = Deployment(site)
    command = [*deployment.java_environment(),
               *java_command("Attempts", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off")]
    attempts = usual_attempts("SaslAuthenticationException", "TopicAuthorizationException")
    attempts += [Attempt("renew", mechanism, f"{OWN_PREFIX}renewed-{mechanism}") for mechanism in MECHANISMS]
    with deployment.gyred({"connections.max.reauth.ms": 2000}) as gyred:
        run_attempts(gyred, command, deployment.java_properties, attempts)
        for mechanism in MECHANISMS:
            check(count(gyred, "reauthentications", mechanism, "success") >= 4, "too few renewals of " + mechanism)
            check_equal(count(gyred, "reauthentications", mechanism, "failure"), 0, "failed renewals of " + mechanism)


def kafkas_scripts_manage_acls_and_users(site):
    def script(mechanism, command, ok=True):
        name, *arguments = command.split()
        config = write_secret(site.home / "admin.properties", deployment.java_properties(mechanism))
        return "".join(run_command([*deployment.java_environment(), tools / name, "--command-config", config,
                                    "--bootstrap-server", gyred.address(LISTENER), *arguments], ok=ok)[1:])

    tools, deployment = kafka_tools(), Deployment(site)
    on_alice = "kafka-configs.sh --entity-type users --entity-name alice"
    on_cluster = "kafka-acls.sh --cluster --allow-principal User:alice"
    with deployment.gyred() as gyred, Client(gyred.port) as admin:
        allow_alice(admin, ResourceType.CLUSTER, "kafka-cluster", ACLOperation.ALTER)
        script("SCRAM-SHA-256", on_cluster + " --add --operation DescribeConfigs")
        check_in("(principal=User:alice, host=*, operation=DESCRIBE_CONFIGS, permissionType=ALLOW)",
                 script("OAUTHBEARER", "kafka-acls.sh --list"))
        script("SCRAM-SHA-256", on_alice + " --alter --add-config SCRAM-SHA-256=[iterations=5000,password=new]")
        with gyred.tls_client(LISTENER) as client:
            calls.succeeded(log_in(client, "SCRAM-SHA-256", "new"))
        check_in("SCRAM-SHA-256=iterations=5000", script("OAUTHBEARER", on_alice + " --describe"))
        script("PLAIN", on_cluster + " --remove --force --operation Alter")
        check_in("ClusterAuthorizationException",
                 script("PLAIN", on_alice + " --alter --delete-config SCRAM-SHA-256", ok=False))
        # tutorial.py runs both scripts with SCRAM-SHA-512.


ALL = [kcat_uses_every_mechanism, python3_kafka_uses_every_mechanism, confluent_kafka_uses_every_mechanism,
       kafkajs_uses_every_mechanism, java_uses_every_mechanism_and_renews_sessions_under_load,
       kafkas_scripts_manage_acls_and_users]
