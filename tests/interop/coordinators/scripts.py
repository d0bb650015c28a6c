"""Apache Kafka's scripts for transactions, features, the groups of KIP-848 and share groups."""
import os
import re
import shutil
import time
from pathlib import Path

import calls
import kafka_wire as wire
import raw_clients
import share_clients
import streams_clients
from harness import check, check_equal, run_command
from messages import ROOT
from raw_clients import Member, Producer


def accept_lost_state(data):
    """gyred keeps a log offline that ends before its recovery point."""
    checkpoint = data / "recovery-point-offset-checkpoint"
    version, _, *lines = checkpoint.read_text().splitlines()
    kept = [line for line in lines if not line.startswith("__transaction_state ")]
    checkpoint.write_text("".join(f"{line}\n" for line in (version, len(kept), *kept)))


def a_hanging_transaction_is_found_and_aborted(site, scripts):
    def replace_state(source, target):
        check_equal(site.broker.stop(), 0, "the broker's exit code")
        for partition in source.glob("__transaction_state-*"):
            shutil.rmtree(target / partition.name, ignore_errors=True)
            shutil.copytree(partition, target / partition.name)
        accept_lost_state(data)
        site.start_again()
        calls.await_topic(site.client, "payments", 1)

    # The coordinator forgets a transaction when its log is restored from an older copy.
    data, copy = Path(site.broker.directory), Path(site.broker.directory + ".copy")
    calls.create_topic(site.client, "payments")
    replace_state(data, copy)
    producer = Producer(site.client, "teller").start()
    calls.succeeded(producer.produce("payments", "hangs", timestamp=int(time.time() - 3600) * 1000))
    site.client.produce("payments", 0, wire.batch([(None, b"behind")]))
    tool, partition = "kafka-transactions.sh", "--topic payments --partition 0"
    scripts.expect(f"{tool} list", f"teller 1 {producer.id} Ongoing")
    scripts.expect(f"{tool} describe --transactional-id teller",
                   f"1 teller {producer.id} 0 Ongoing 900000 .* payments-0")
    out = scripts.expect(f"{tool} find-hanging --topic payments")
    check("payments" not in out, "a transaction that its coordinator knows is said to hang: " + out)
    replace_state(copy, data)
    check_equal(site.stored_values("payments"), [], "the values behind the hanging transaction")
    scripts.expect(f"{tool} describe-producers {partition}", rf"{producer.id} 0 -1 0 \d+ 0")
    scripts.expect(f"{tool} find-hanging --broker-id 1", rf"payments 0 {producer.id} 0 -1 0 \d+ 6\d")
    scripts.expect(f"{tool} abort {partition} --start-offset 0")
    check_equal(site.stored_values("payments"), ["behind"], "the values after the abort")


def a_consumer_group_is_described_and_configured(site, scripts):
    calls.create_topic(site.client, "orders", 2)
    site.client.produce("orders", 0, wire.batch([(None, b"value")] * 10))
    member = Member(site.client, "billing", "clerk", subscribed_topic_names=["orders"])
    calls.succeeded(member.join())
    raw_clients.reconcile([member], 2)
    commit = calls.commit_fields("orders", {0: 4}, **member.membership())
    calls.succeeded(site.client.call("OffsetCommit", 9, **commit)["topics"][0]["partitions"][0])
    config = "kafka-configs.sh --entity-type groups --entity-name billing"
    scripts.expect(f"{config} --alter --add-config consumer.heartbeat.interval.ms=7000", "Completed")
    scripts.expect(f"{config} --describe", "DYNAMIC_GROUP_CONFIG:consumer.heartbeat.interval.ms=7000")
    check_equal(member.heartbeat()["heartbeat_interval_ms"], 7000, "the heartbeat interval")
    group = "kafka-consumer-groups.sh --group billing --describe"
    scripts.expect("kafka-consumer-groups.sh --list --type consumer", "billing Consumer")
    scripts.expect(group, "billing orders 0 4 10 6 clerk /127.0.0.1 gyre-test")
    scripts.expect(f"{group} --members --verbose", f"clerk .* 2 {member.epoch} orders:0,1 {member.epoch} orders:0,1")


def page_follower(site, scripts, page):
    """Returns `follow(label, *patterns)`, which runs a block of the page, and the blocks that have not run yet."""
    def follow(label, *patterns):
        commands = blocks.pop(label).replace("127.0.0.1:9092", site.bootstrap)
        _, out, err = run_command(["env", f"PATH={scripts.tools}:{os.environ['PATH']}", "bash", "-ec", commands], 400)
        text = " ".join((err + out).split())
        for pattern in patterns:
            check(re.search(pattern, text) and "Exception" not in text, f"'{label}' lacks '{pattern}': {text[-600:]}")

    blocks = dict(re.findall(r"(?s)```sh (\S+)\n(.*?)```", (ROOT / "engine/docs" / page).read_text()))
    return follow, blocks


def the_page_of_share_groups_is_followed(site, scripts):
    follow, blocks = page_follower(site, scripts, "share-groups.md")
    follow("first", "resize encode upload")
    share_clients.append(site.client, "jobs", 2)
    follow("describe", r"workers jobs 0 \d 2")
    member = share_clients.ShareMember(site.client, "workers", "clerk", "jobs", None).enter()
    scripts.expect("kafka-share-groups.sh --describe --group workers --members --verbose --timeout 120000",
                   f"workers clerk /127.0.0.1 gyre-test 1 {member.epoch} jobs:0")
    calls.succeeded(member.leave())
    follow("reset", "workers jobs 0 0")
    follow("dead-letters", r"upload __dlq.errors.topic=jobs,\S+offset=2,__dlq.errors.group=workers")
    follow("delete", "was successful")
    check_equal((site.client.call("ListGroups", 5)["groups"], blocks), ([], {}), "the remaining groups and blocks")


def the_page_of_streams_groups_is_followed(site, scripts):
    follow, blocks = page_follower(site, scripts, "streams-groups.md")
    follow("standbys", "Completed")
    calls.create_topic(site.client, "counter-lines")
    topology = streams_clients.counting_topology("counter-lines")
    members = [streams_clients.StreamsMember(site.client, "counter", name, topology) for name in "abc"]
    for member in members:
        calls.succeeded(member.join())
    streams_clients.reconcile(members, 2)
    check_equal(sum(len(member.tasks["standby_tasks"]) for member in members), 2, "the standbys")
    site.client.produce("counter-lines", 0, wire.batch([(None, b"line")] * 3))
    members[0].commit("counter-lines", {0: 1})
    follow("describe", "counter counter-lines 0 2", "ACTIVE: 1:.0.", "STANDBY: 1:.0.")
    for member in members:
        calls.succeeded(member.heartbeat(member_epoch=-1))
    follow("delete", "was successful")
    topics = {each["name"] for each in site.client.call("Metadata", 12, topics=None)["topics"]}
    check_equal({name for name in topics if name.startswith("counter")}, {"counter-lines"}, "the remaining topics")
    check_equal((site.client.call("ListGroups", 5)["groups"], blocks), ([], {}), "the remaining groups and blocks")


def features_of_an_earlier_release_are_raised(site, scripts):
    member = Member(site.client, "billing", "clerk", subscribed_topic_names=["orders"])
    check_equal(member.join()["error_code"], wire.UNSUPPORTED_VERSION, "a heartbeat before the upgrade")
    scripts.expect("kafka-features.sh describe",
                   "group.version SupportedMinVersion: 0 SupportedMaxVersion: 1 FinalizedVersionLevel: 0",
                   "transaction.version SupportedMinVersion: 0 SupportedMaxVersion: 2 FinalizedVersionLevel: 0")
    scripts.expect("kafka-features.sh upgrade --feature transaction.version=2 --feature group.version=1",
                   "group.version was upgraded to 1", "transaction.version was upgraded to 2")
    site.kill_and_restart()
    levels = raw_clients.feature_levels(site.client)
    check_equal((levels["transaction.version"], levels["group.version"]), (2, 1), "the levels after a kill")
    member.client = site.client
    calls.succeeded(member.join())
