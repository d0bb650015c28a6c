"""/why, the live page's data and the doctor in a cluster."""
import contextlib
import json
import subprocess
import urllib.error

import calls
from cluster.scripted_controller import ScriptedController, scripted_cluster
from harness import check, check_equal


def page_of(broker, path):
    """Also the body of a refusal."""
    try:
        return broker.page(path)
    except urllib.error.HTTPError as refusal:
        return refusal.read().decode()


def expect(broker, query, titles, words):
    seen = []

    def has_findings():
        with contextlib.suppress(json.JSONDecodeError):  # The coordinator is loading.
            seen[:] = json.loads(page_of(broker, f"/why?format=json&{query}"))["findings"]
        return [each["title"] for each in seen] == titles and any(words in each["fact"] for each in seen)
    try:
        calls.wait_until(has_findings, f"{titles} with '{words}' in /why?{query}", seconds=60)
    except AssertionError as error:
        raise AssertionError(f"{error}; the page has {seen}") from None


def why_explains_a_topics_missing_copies(site):
    with scripted_cluster(site, "gyred gyred") as (controller, cluster):
        first, second = cluster[1], cluster[2]
        expect(first, "topic=orders", ["Unknown topic"], '"orders"')
        controller.create_topic("orders", [[1, 2]])
        cluster.produce("orders", [b"copied"])
        expect(first, "topic=orders", ["In sync"], "Every replica")

        second.pause()
        cluster.produce("orders", [b"a", b"b", b"c"], acks=1)
        cluster.await_isr("orders", {1})
        expect(first, "topic=orders", ["Follower behind"], "in orders-0. It lacks up to 3 records")
        controller.fence(2)
        controller.set_configs(2, "orders", {"min.insync.replicas": 2})
        expect(first, "topic=orders", ["Too few replicas in sync", "Broker down"], "Broker 2 is fenced")
        view = json.loads(first.page("/overview"))
        check_equal([(each["id"], each["fenced"], each["leaders"]) for each in view["cluster"]["brokers"]["rows"]],
                    [(2, True, 0), (1, False, 1)], "the brokers")
        check_equal((view["topics"]["total"]["under_replicated"], view["topics"]["total"]["offline"]), (1, 0), "topics")

        second.resume()
        cluster.await_isr("orders", {1, 2})
        controller.change_partition("orders", leader=2)
        expect(first, "topic=orders", ["Leaders displaced"], "orders-0")
        controller.change_partition("orders", leader=-1)
        expect(first, "topic=orders", ["No leader"], "orders-0")
        check_equal(first.metric("gyre_cluster_offlinepartitionscount"), 1, "partitions without a leader")

        controller.add_broker(7)
        controller.create_topic("afar", [[7, 1]])
        expect(first, "topic=afar", ["Cannot follow"], "afar-0")


def why_knows_the_groups_and_partitions_of_other_brokers(site):
    with scripted_cluster(site, "gyred gyred") as (controller, cluster):
        controller.create_topic("__consumer_offsets", [[1]], {"cleanup.policy": "compact"})
        controller.create_topic("orders", [[2, 1], [2]])
        controller.await_applied(*cluster.brokers)
        cluster.produce("orders", [b"a", b"b", b"c"])
        with cluster[1].client() as client:
            calls.await_coordinator(client)
            calls.commit(client, "orders", {0: 1, 1: 0}, group_id="g")
        expect(cluster[1], "group=g", ["Commits without members", "Lag incomplete"], "The lag is 2 records")
        check_equal(cluster[1].metric("gyre_group_lag_complete"), 0, "the completeness of the lag")
        check("Broker 1 coordinates" in page_of(cluster[2], "/why?group=g"), "broker 2 names no coordinator")
        check(json.loads(cluster[2].page("/overview"))["groups"]["complete"], "broker 2 misses groups")


def doctor(site, *flags):
    """The exit code and the text. This machine may have problems of its own."""
    ended = subprocess.run([site.gyred, "--doctor", *flags], capture_output=True, text=True, timeout=120)
    return ended.returncode, " ".join((ended.stdout + ended.stderr).split())


def check_says(result, words):
    check(words in result[1], f"the doctor does not say '{words}': {result[1]}")


def the_doctor_visits_the_controllers_and_counts_replicas(site):
    with ScriptedController() as controller, site.cluster("gyred", quorum=controller.address()) as cluster:
        broker = cluster[1]
        own = f"--config={broker.properties}"
        check_says(doctor(site, own), "WARNING cluster: the cluster has fewer than three controllers")
        check_says(doctor(site, own, f"--controller_quorum_bootstrap_servers={broker.address}"), "belongs to a broker")

        controller.add_broker(7, broker.port)
        controller.create_topic("orders", [[1, 7]])
        controller.fence(7)
        controller.await_applied(broker)
        check_says(doctor(site, f"--bootstrap={broker.address}"), "a replica out of sync: 1")

        broker.kill()
        meta = broker.properties.with_suffix("") / "meta.properties"
        lines = [line for line in meta.read_text().splitlines() if not line.startswith("cluster.id")]
        meta.write_text("\n".join([*lines, "cluster.id=QW5vdGhlckNsdXN0ZXIhIQ", ""]))
        check_says(doctor(site, own), "PROBLEM cluster: data directory")
        share_groups = {"name": "share.version", "min_version_level": 3, "max_version_level": 3}
        controller.intercept("ApiVersions", lambda _, serve: serve() | {"finalized_features": [share_groups]})
        check_says(doctor(site, own), "downgrade --feature share.version=2")
        controller.take_down()
        result = doctor(site, own)
        check_says(result, "PROBLEM cluster: no controller answers")
        check_equal(result[0], 2, "the exit code")


def register(suite):
    suite.add(why_explains_a_topics_missing_copies, quick=True)
    suite.add(why_knows_the_groups_and_partitions_of_other_brokers,
              the_doctor_visits_the_controllers_and_counts_replicas)
