#!/usr/bin/python3
"""Transactions, the consumer groups of KIP-848 and share groups, with real clients, Kafka Streams and Kafka's scripts.

  run_coordinators.py GYRED [--only TEXT] [gyred flags...]
  run_coordinators.py --kafka [--only TEXT]      against Apache Kafka, to know that the tests are right

A case with `upgraded` in its name runs on a data directory of an earlier release, whose features are off.
"""
import argparse
import functools
import sys

import released_state
import streams_clients
from brokers import ApacheKafka, as_flags, fixed_listener
from coordinators import consumers, producers, scripts, shares, word_count
from coordinators.remote import COMMANDS, Remote, Site
from harness import Gyred, Runner
from installed import kafka_tools
from kafka_scripts import Scripts

# Groups settle quickly, and the brokers make few partitions.
SETTINGS = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
            "group.initial.rebalance.delay.ms": 0, "group.consumer.heartbeat.interval.ms": 200,
            "group.consumer.min.heartbeat.interval.ms": 200,
            # A member that sends single requests is silent while Kafka's scripts run.
            "group.consumer.session.timeout.ms": 600_000, "group.consumer.max.session.timeout.ms": 600_000}
NEW, UPGRADED = "new", "upgraded"
RELEASED_DIRECTORY = "gyre-2-clean.tar.gz"


def new_site(options, flags, age, scratch):
    if age == UPGRADED:
        released_state.unpack(RELEASED_DIRECTORY, scratch)
    settings = SETTINGS | shares.SETTINGS | streams_clients.SETTINGS
    settings |= released_state.SETTINGS if age == UPGRADED else {}
    if options.kafka:
        return Site(ApacheKafka(kafka_tools(), f"{scratch}/data", settings))
    return Site(Gyred(options.gyred, f"{scratch}/data", [fixed_listener(), *as_flags(settings), *flags]))


def run_client(runner, make_site, client, age, scratch):
    """The cases share a broker and the client's process, because a JVM starts slowly."""
    tests = producers.ALL + (consumers.ALL if age == NEW else [])
    tests += shares.ALL if age == NEW and client in shares.CLIENTS else []
    names = {test: f"{client}/{age}/{test.__name__}" for test in tests}
    if not any(map(runner.wants, names.values())):
        return
    with make_site(age, scratch) as site:
        remote = functools.cache(lambda: Remote(site, client))  # A client that cannot be fetched skips its cases.
        for test, name in names.items():
            runner.run(name, lambda case: case(site, remote(), case.__name__), test)


def run_streams(test, make_site, scratch):
    with make_site(NEW, scratch) as site:
        return test(site)


def run_script(test, make_site, age, scratch):
    with make_site(age, scratch) as site:
        test(site, Scripts(kafka_tools(), site.broker))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("gyred", nargs="?")
    subject.add_argument("--kafka", action="store_true")
    parser.add_argument("--only")
    options, flags = parser.parse_known_args()
    runner = Runner("coordinators")
    runner.only = options.only
    make_site = functools.partial(new_site, options, flags)

    for test in (word_count.counts_stay_exact_through_kills_of_the_broker_and_an_instance,
                 word_count.a_standby_takes_over_with_the_streams_protocol):
        runner.start(f"streams/{test.__name__}", run_streams, test, make_site)
    for age in (NEW, UPGRADED):
        for client in COMMANDS:
            runner.start_series(run_client, make_site, client, age)
    for age, test in ((NEW, scripts.a_hanging_transaction_is_found_and_aborted),
                      (NEW, scripts.a_consumer_group_is_described_and_configured),
                      (NEW, scripts.the_page_of_share_groups_is_followed),
                      (NEW, scripts.the_page_of_streams_groups_is_followed),
                      (UPGRADED, scripts.features_of_an_earlier_release_are_raised)):
        runner.start(f"scripts/{age}/{test.__name__}", run_script, test, make_site, age)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
