"""The table of engine/docs/apis.md: Kafka's APIs by the schemas, gyred's by its ApiVersions, and the versions
that Java's clients have sent to it. With GYRE_UPDATE=1 the case writes the table, and otherwise compares it."""
import collections
import os
import re

from coordinators.remote import java_command
from harness import check, check_equal, run_command
from kafka.admin import ConfigResource, KafkaAdminClient
from messages import ROOT, Client, protogen

from secured.delegation_tokens import WITH_KEY
from secured.logins import LISTENER, PASSWORD, sasl_gyred

PAGE = ROOT / "engine/docs/apis.md"
HEAD = "| key | API | Kafka 4.4 | `gyred` | real client in CI |\n|---|---|---|---|---|\n"
SETTINGS = WITH_KEY | {
    "authorizer.class.name": "StandardAuthorizer", "super.users": "User:alice;User:ANONYMOUS",
    "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0,
    **{f"group.{kind}.{bound}heartbeat.interval.ms": 100
       for kind in ("consumer", "share", "streams") for bound in ("", "min.")}}

# Java's clients do not send these requests to a single node.
SHARE_STATE = "a Java broker in a mixed cluster"
OTHER_CLIENTS = {
    "AlterConfigs": "python3-kafka",
    "InitializeShareGroupState": SHARE_STATE, "ReadShareGroupState": SHARE_STATE, "WriteShareGroupState": SHARE_STATE,
    "DeleteShareGroupState": SHARE_STATE, "ReadShareGroupStateSummary": SHARE_STATE,
    "StreamsGroupTopologyDescriptionUpdate": "none: Streams sends it only when a broker's plug-in asks"}
FORWARDED = "in a cluster only", "Java, which reports the API as unsupported on a single node"
TELEMETRY = "not served", "Java, which then sends no metrics"
NOT_ADVERTISED = {"UnregisterBroker": FORWARDED, "UnregisterController": FORWARDED, "AddRaftVoter": FORWARDED,
                  "RemoveRaftVoter": FORWARDED, "GetTelemetrySubscriptions": TELEMETRY, "PushTelemetry": TELEMETRY}


def broker_apis():
    files = (protogen.Parser(path).parse() for path in (ROOT / "proto/schemas/api").glob("*.schema"))
    return sorted((api for file in files for api in file.apis if "broker" in api.listeners), key=lambda api: api.number)


def span(lowest, highest):
    return str(lowest) if lowest == highest else f"{lowest}-{highest}"


def tour_with_java(site, gyred):
    """{the API's name in capitals: the versions that were answered}, from the log of Java's network layer."""
    logger = "-Dorg.slf4j.simpleLogger.log.org.apache.kafka."
    java = java_command("ApiTour", logger + "clients.NetworkClient=debug",
                        logger + "common.security.authenticator.SaslClientAuthenticator=debug")
    log = run_command([*java, gyred.address(LISTENER), "alice", PASSWORD, site.home / "streams"], timeout=600)[2]
    versions = collections.defaultdict(set)
    for name, version in re.findall(r"Received \w+ response [^\n]*?\(apiKey=(\w+), apiVersion=(\d+)", log):
        versions[name.replace("_", "")].add(int(version))
    check("Set SASL client state to COMPLETE" in log, "Java logged no login")
    return versions | {"SASLHANDSHAKE": set(), "SASLAUTHENTICATE": set()}  # The login's log has no versions.


def row_of(api, advertised, versions):
    if api.number not in advertised:
        served, client = NOT_ADVERTISED[api.name]
    else:
        served = span(max(api.lo, advertised[api.number]["min_version"]), advertised[api.number]["max_version"])
        sent = versions.get(api.name.upper())
        check((sent is None) == (api.name in OTHER_CLIENTS), f"{api.name} needs one real client, and has {sent}")
        client = OTHER_CLIENTS.get(api.name) or ", ".join(["Java", *(f"v{each}" for each in sorted(sent))])
    return f"| {api.number} | {api.name} | {span(api.lo, api.hi - api.unstable)} | {served} | {client} |\n"


def the_table_is_what_real_clients_find(site):
    with sasl_gyred(site, SETTINGS) as gyred, Client(gyred.port) as client:
        versions = tour_with_java(site, gyred)
        admin = KafkaAdminClient(bootstrap_servers=gyred.address("PLAINTEXT"))
        altered = admin.alter_configs([ConfigResource("TOPIC", "tour", {"retention.ms": "1000"})])
        admin.close()
        check_equal(altered.resources[0][0], 0, "the error of AlterConfigs")
        advertised = {api["api_key"]: api for api in client.call("ApiVersions", 0)["api_keys"]}
    table = HEAD + "".join(row_of(api, advertised, versions) for api in broker_apis())
    page = PAGE.read_text()
    stored = re.search(re.escape(HEAD) + r"(\|.*\n)*", page)[0]
    if os.environ.get("GYRE_UPDATE"):
        PAGE.write_text(page.replace(stored, table))
    else:
        check(stored == table, f"apis.md lacks {set(table.splitlines()) - set(stored.splitlines())} or has too much; "
                               "run GYRE_UPDATE=1 tools/dev/check secured --only api_table")


ALL = [the_table_is_what_real_clients_find]
