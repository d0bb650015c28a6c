"""Alert rules and dashboards that were written for a Kafka behind jmx_exporter, on a gyred's /metrics.

The names are those of jmx_exporter's example rules, Strimzi's and the kafka mixin. promtool
evaluates the expressions where it is there; that each has data is checked without it, too.
"""
import json
import os
import re
import shutil
import subprocess
import tempfile

import kafka_wire as wire
from admin_pages import AdminGyred, ask
from harness import check, check_equal

# Alert, expression; each must have data, and be quiet, on a healthy broker.
ALERTS = {
    "UnderReplicatedPartitions": "kafka_server_replicamanager_underreplicatedpartitions > 0",
    "AbnormalControllerState": "sum(kafka_controller_kafkacontroller_activecontrollercount) != 1",
    "OfflinePartitions": "sum(kafka_controller_kafkacontroller_offlinepartitionscount) > 0",
    "OfflineReplicas": "kafka_server_replicamanager_offlinereplicacount > 0",
    "UnderMinIsrPartitionCount": "kafka_server_replicamanager_underminisrpartitioncount > 0",
    "UnderMinIsrPartitions": "sum by (topic) (kafka_cluster_partition_underminisr) > 0",
    "UnderReplicatedByTopic": "sum by (topic) (kafka_cluster_partition_underreplicated) > 0",
    "OfflineLogDirectoryCount": "kafka_log_logmanager_offlinelogdirectorycount > 0",
    "LogDirectoryOffline": "kafka_log_logmanager_logdirectoryoffline > 0",
    "UncleanLeaderElection": "rate(kafka_controller_controllerstats_uncleanleaderelections_total[5m]) > 0",
    "IsrShrinkRate": "rate(kafka_server_replicamanager_isrshrinks_total[5m]) > 0",
    "IsrExpandRate": "rate(kafka_server_replicamanager_isrexpands_total[5m]) > 0",
    "PreferredReplicaImbalance": "kafka_controller_kafkacontroller_preferredreplicaimbalancecount > 0",
    "BrokerCount": "kafka_controller_kafkacontroller_activebrokercount < 1",
    "FencedBrokers": "kafka_controller_kafkacontroller_fencedbrokercount > 0",
    "BrokerNotRunning": "kafka_server_kafkaserver_brokerstate != 3",
    "NetworkProcessorsBusy": "kafka_network_socketserver_networkprocessoravgidle_percent < 0.0001",
    "HandlersBusy": "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.0001",
    "FailedProduceByTopic":
        'sum by (topic) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic!=""}[5m])) > 0',
    "FailedFetchByTopic":
        'sum by (topic) (rate(kafka_server_brokertopicmetrics_failedfetchrequests_total{topic!=""}[5m])) > 0',
    "SlowConsumerFetches": 'kafka_network_requestmetrics_totaltimems{request="FetchConsumer",quantile="0.99"} > 60000',
}

# What panels of the usual dashboards draw.
PANELS = [
    "kafka_controller_kafkacontroller_globaltopiccount", "kafka_controller_kafkacontroller_globalpartitioncount",
    "kafka_server_replicamanager_partitioncount", "kafka_server_replicamanager_leadercount",
    "kafka_server_replicamanager_atminisrpartitioncount", "kafka_server_replicamanager_reassigningpartitions",
    "kafka_cluster_partition_replicascount", "kafka_cluster_partition_atminisr",
    'kafka_log_log_size{topic="healthy"}', 'kafka_log_log_logendoffset{topic="healthy",partition="0"}',
    'kafka_log_log_logstartoffset{topic="healthy",partition="0"}',
    'kafka_server_brokertopicmetrics_messagesin_total{topic="healthy"}',
    'kafka_server_brokertopicmetrics_bytesin_total{topic="healthy"}',
    'kafka_server_brokertopicmetrics_bytesout_total{topic="healthy"}',
    'kafka_server_brokertopicmetrics_totalproducerequests_total{topic=""}',
    'kafka_server_brokertopicmetrics_totalfetchrequests_total{topic="healthy"}',
    'kafka_network_requestmetrics_requests_total{request="Produce"}',
    "kafka_server_socket_server_metrics_connection_count",
]


def series_in(text):
    """Series, as /metrics writes them, and their values."""
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))


def samples(server):
    return series_in(ask(server, "GET", "/metrics")[1])


def selectors(expression):
    return re.findall(r"kafka_\w+(?:\{[^}]*\})?", expression)


def has_data(selector, series):
    name, _, matchers = selector.partition("{")
    wanted = re.findall(r'(\w+)(!?=)"([^"]*)"', matchers)

    def matches(one):
        labels = dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', one))
        return one.partition("{")[0] == name and all(
            (labels.get(label, "") == value) == (operator == "=") for label, operator, value in wanted)
    return any(matches(one) for one in series)


def firing(before, after):
    """The alerts that fire when the second scrape follows the first, by promtool; None without it."""
    promtool = shutil.which("promtool")
    if not promtool:
        return None
    # A series that is new in the second scrape begins there.
    series = [{"series": name, "values": " ".join([before.get(name, "_")] + [value] * 5)}
              for name, value in after.items() if name.startswith("kafka_")]

    expressions = {alert: "count(%s) > bool 0 or vector(0)" % expression for alert, expression in ALERTS.items()}

    def holds(alerts):
        """Whether promtool finds that exactly these fire."""
        tests = [{"expr": expression, "eval_time": "5m",
                  "exp_samples": [{"labels": "{}", "value": int(alert in alerts)}]}
                 for alert, expression in expressions.items()]
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump({"rule_files": [], "evaluation_interval": "1m",
                       "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": tests}]}, file)
            file.flush()
            run = subprocess.run([promtool, "test", "rules", file.name], stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, timeout=60)
        return run.returncode == 0, run.stdout.decode()
    found, text = holds(set())
    if found:
        return set()
    # It names those that it did not expect, quoted as JSON quotes them.
    alerts = {alert for alert, expression in expressions.items() if json.dumps(expression) in text}
    check(holds(alerts)[0], "promtool: " + text[-800:])
    return alerts


def usual_rules_have_data_and_are_quiet(binary, scratch):
    with AdminGyred(binary, os.path.join(scratch, "rules"), ["--admin_listener=127.0.0.1:0"]) as server:
        with wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("healthy", 2), 0, "CreateTopics")
            before = samples(server)
            check_equal(connection.produce("healthy", 0, wire.batch([(None, b"x" * 100)])), (0, 0), "produce")
            connection.fetch("healthy", 0, 0)
            connection.api_versions()
            after = samples(server)
            for selector in PANELS + [one for rule in ALERTS.values() for one in selectors(rule)]:
                check(has_data(selector, after), "no data for " + selector)
            check_equal(firing(before, after) or set(), set(), "alerts of a healthy broker")
            check_equal(after['kafka_server_brokertopicmetrics_messagesin_total{topic="healthy"}'], "1", "messages in")
            check_equal(connection.delete_topic("healthy"), 0, "DeleteTopics")
            check(not any('"healthy"' in one for one in samples(server)), "series of a topic that is deleted")
        check_equal(server.stop(), 0, "exit code")
    return "%d alerts, %d panels" % (len(ALERTS), len(PANELS))


def usual_rules_tell_what_is_broken(binary, scratch):
    flags = ["--admin_listener=127.0.0.1:0"]
    directory = os.path.join(scratch, "broken-rules")
    with AdminGyred(binary, directory, flags) as server:
        with wire.Connection(server.port) as connection:
            for topic in ("lost", "kept"):
                check_equal(connection.create_topic(topic), 0, "CreateTopics")
                check_equal(connection.produce(topic, 0, wire.batch([(None, b"x")])), (0, 0), "produce")
        check_equal(server.stop(), 0, "exit code")
    shutil.rmtree(os.path.join(directory, "lost-0"))
    with AdminGyred(binary, directory, flags) as server:
        before = samples(server)
        with wire.Connection(server.port) as connection:
            check(connection.produce("lost", 0, wire.batch([(None, b"y")]))[0] != 0, "a lost partition takes records")
        after = samples(server)
        check_equal(after["kafka_controller_kafkacontroller_offlinepartitionscount"], "1", "offline partitions")
        check_equal(after["kafka_server_replicamanager_leadercount"], "1", "partitions that are led")
        check_equal(after['kafka_server_brokertopicmetrics_failedproducerequests_total{topic="lost"}'], "1", "failed")
        alerts = firing(before, after)
        check_equal(alerts if alerts is not None else {"OfflinePartitions", "OfflineReplicas", "FailedProduceByTopic"},
                    {"OfflinePartitions", "OfflineReplicas", "FailedProduceByTopic"}, "alerts for a lost partition")
        os.rename(directory, directory + "-away")
        after = samples(server)
        os.rename(directory + "-away", directory)
        check_equal(after["kafka_log_logmanager_offlinelogdirectorycount"], "1", "offline directories")
        with wire.Connection(server.port) as connection:
            check_equal(connection.delete_topic("lost"), 0, "DeleteTopics")
        check_equal(server.stop(), 0, "exit code")


ALL = [usual_rules_have_data_and_are_quiet, usual_rules_tell_what_is_broken]
