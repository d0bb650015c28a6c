"""The shipped alert rules and dashboard, evaluated by promtool on the series of real brokers."""
import json
import re
import shutil

import calls
from admin_pages import ask
from alert_rules import series_in
from cluster.rig import Cluster
from cluster.scripted_controller import ScriptedController
from harness import Skip, check, check_equal, run_command
from messages import ROOT, Client
from pages.why import produce
from secured.logins import sasl_gyred
from secured.sasl_tokens import Issuer

RULES = ROOT / "engine/docs/examples/prometheus-alerts.yml"
DASHBOARD = ROOT / "engine/docs/examples/grafana-dashboard.json"
TOKEN = "a-token-for-prometheus"

# For each alert: a pattern of real series, and their start and step a minute in that trouble.
TROUBLES = {
    "Down": ("^up$", "0+0"),
    "NotServing": ("brokerstate", "2+0"),
    "Restarting": ("start_time", "0+60"),
    "HandlerStuck": ("longest_request", "0+60"),
    "GroupCoordinatorFailed": ('state="failed"', "1+0"),
    "ShareCoordinatorFailed": ('state="failed"', "1+0"),
    "PartitionsOffline": ("offlinepartitions", "1+0"),
    "DirectoryOffline": ("offlinelogdirectory", "1+0"),
    "WalStopped": ("wal_running", "0+0"),
    "MetadataUnwritable": ("activecontroller", "0+0"),
    "DiskFilling": ("free_bytes", "100000000000-1000000000"),
    "DiskFull": ("refused_batches", "0+1"),
    "CompactionFailing": ("uncleanable", "1+0"),
    "UnderReplicated": ("manager_underreplicated", "1+0"),
    "UnderMinIsr": ("underminisrpartition", "1+0"),
    "PartitionsLeaderless": ("cluster_offlinepartitions", "1+0"),
    "ReplicasOffline": ("offlinereplica", "1+0"),
    "IsrUnsteady": ("isrshrinks", "0+1"),
    "FollowerBehind": ("maxlag", "1000+100"),
    "FollowerFailed": ("failedpartitions", "1+0"),
    "CommittedRecordsDropped": ("committed_truncations", "0+1"),
    "ControllerLost": ("last_heartbeat_age", "0+60000"),
    "ControllerWithoutAuthorizer": ("authorizer_missing", "1+0"),
    "ProduceFailing": ("failedproduce", "0+1"),
    "FetchFailing": ("failedfetch", "0+1"),
    "ProduceSlow": (r'"Produce".*le="(30|\+Inf)"', "1+60"),
    "NetworkThreadsBusy": ("processoravgidle", "0.05+0"),
    "HandlersBusy": ("handleravgidle", "0.05+0"),
    "MemoryShort": ("pool_waiters", "3+0"),
    "DescriptorsShort": ("process_(open|max)_fds", "1024+0"),
    "ConnectionsRefused": ("refused_per_ip", "0+1"),
    "GroupsRebalancing": ("preparingrebalance", "1+0"),
    "GroupMemoryShort": ("group_memory_(max_)?bytes", "1024+0"),
    "GroupFallingBehind": ("lag_sum", "1000+100"),
    "TransactionStuck": ("oldest_age", "0+60"),
    "TransactionMemoryShort": ("transaction_memory_(max_)?bytes", "1024+0"),
    "CertificateExpiresSoon": ("certificate_expiry", "86400+0"),
    "CertificateExpiring": ("certificate_expiry", "86400+0"),
    "CertificateRefused": ('reloads.*"refused"', "0+1"),
    "HandshakesFailing": ('handshakes.*"failed"', "0+60"),
    "LoginsFailing": ('logins.*"failure"', "0+60"),
    "TokenKeysUnavailable": ("jwks_load_failures", "0+1"),
    "RequestsDenied": ('authorizations.*"denied"', "0+60"),
    "AdminRequestsDenied": ("admin_denied", "0+60"),
}


def scrape_secured_broker(site):
    settings = {"admin.token": TOKEN, "authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS"}
    keys = site.home / "keys.json"
    keys.write_text(Issuer(site, "key").jwks)
    tokens = {"jwks.endpoint.url": keys.as_uri(), "expected.issuer": "idp", "expected.audience": "kafka",
              "insecure.accept.unsigned.tokens": None}
    settings |= {"sasl.oauthbearer." + key: value for key, value in tokens.items()}
    with sasl_gyred(site, settings, listener="SASL_SSL") as broker, Client(broker.port) as client:
        calls.create_topic(client, "orders")
        produce(client)
        client.fetch("orders", 0, 0)
        calls.await_coordinator(client)
        calls.commit(client, "orders", {0: 1}, group_id="g")
        check(client.create_topic("orders") != 0, "no error for the panel of errors")
        text = ask(broker, "GET", "/metrics", headers={"Authorization": "Bearer " + TOKEN})[1]
    return series_in(text) | {"up": "1"}


def scrape_member(site):
    with (ScriptedController() as controller,
          Cluster(str(site.home), str(site.binary), "gyred", quorum=controller.address()) as cluster):
        return series_in(cluster[1].page("/metrics"))


def forty_minutes(scrape, changes, expected):
    """A test for promtool. `expected` gives each expression the labels of its results, whose values are 1."""
    used = set(re.findall(r"(\w+)\{", RULES.read_text() + DASHBOARD.read_text()))
    inputs = []
    for series, value in scrape.items():
        name, _, labels = series.partition("{")
        if name in used:
            course = next((course for pattern, course in changes if re.search(pattern, series)), value + "+0")
            inputs.append(dict(series=name + '{job="gyre",instance="a",' + (labels or "}"), values=course + "x40"))
    tests = [dict(expr=expression, eval_time="40m", exp_samples=[dict(labels=labels, value=1) for labels in results])
             for expression, results in expected.items()]
    return dict(interval="1m", input_series=inputs, promql_expr_test=tests)


def alerts_fire_only_in_trouble_and_panels_have_data(site):
    if not shutil.which("promtool"):
        raise Skip("no promtool on PATH; tools/dev/setup --optional installs it")
    run_command(["promtool", "check", "rules", RULES])
    check_equal(re.findall(r"alert: Gyre(\w+)", RULES.read_text()), list(TROUBLES), "alerts that have a trouble")
    queries = [target["expr"].replace("$instance", "a").replace("$__rate_interval", "5m")
               for panel in json.loads(DASHBOARD.read_text())["panels"] for target in panel.get("targets", [])]
    scrape = scrape_member(site) | scrape_secured_broker(site)
    # The idle shares depend on the machine's other work.
    healthy = forty_minutes(scrape, [("avgidle", "0.5+0")], {"ALERTS": []} | {f"group({q})": ["{}"] for q in queries})
    firing = {f'group(ALERTS{{alertname="Gyre{name}", alertstate="firing"}})': ["{}"] for name in TROUBLES}
    tests = site.home / "tests.yml"
    tests.write_text(json.dumps(dict(rule_files=[str(RULES)], evaluation_interval="1m",
                                     tests=[healthy, forty_minutes(scrape, TROUBLES.values(), firing)])))
    run_command(["promtool", "test", "rules", tests])
    return f"{len(TROUBLES)} alerts, {len(queries)} queries"


ALL = [alerts_fire_only_in_trouble_and_panels_have_data]
