#!/usr/bin/python3
"""gyred beside an Apache Kafka that this script starts: equal answers, and files that both can read.

  beside_kafka.py GYRED [--only TEXT]

Both brokers get the conversations of answers/, good requests and bad ones. Their answers must be
equal but for ids, times, wording and the list in answers/differences.py. Then data directories
change hands (changing_hands.py, handed_acls.py). Skipped where Maven is not reached.
"""
import argparse
import sys

import calls
import changing_hands
import handed_acls
import raw_clients
import share_clients
from answers import (configs, consumer_groups, differences, groups, offsets, quotas, records, share_groups,
                     share_records, share_state, streams_groups, topics, transactions)
from answers.conversation import Conversation
from brokers import ApacheKafka, as_flags
from harness import Gyred, Runner, Skip, check, check_equal
from installed import kafka_tools
from messages import Client

SETTINGS = (changing_hands.SETTINGS | changing_hands.CONSUMER_GROUPS | share_clients.SETTINGS |
            {"group.max.size": 3, "group.consumer.max.size": 3, "group.share.max.size": 3,
             "group.streams.max.size": 3})
CONVERSATIONS = (groups.ALL + offsets.ALL + records.ALL + topics.ALL + configs.ALL + transactions.ALL +
                 consumer_groups.ALL + share_groups.ALL + share_records.ALL + share_state.ALL + streams_groups.ALL +
                 quotas.ALL)


def prepare(broker):
    with Client(broker.port) as client:
        calls.create_topic(client, "barrier")  # See Conversation.settle.
        raw_clients.await_coordinators(client)
        share_clients.await_share_coordinator(client)


def answers_of(broker, conversation):
    with Conversation(conversation.__name__, broker, isinstance(broker, ApacheKafka)) as talk:
        conversation(talk)
        return talk.answers


def answers_are_equal(conversation, kafka, gyred, intentions_seen):
    pairs = list(zip(answers_of(kafka, conversation), answers_of(gyred, conversation), strict=True))
    unintended = []
    for theirs, ours in pairs:
        for difference in differences.between(theirs, ours):
            if intention := differences.intention_of(difference, conversation.__name__):
                intentions_seen.add(intention)
            else:
                unintended.append(f"{theirs.place}: {difference}")
                print("  " + unintended[-1][:400])
    check(not unintended, f"{len(unintended)} differences (Kafka's value, gyred's value): {unintended[:1]}")
    return f"{len(pairs)} answers"


def compare_answers(runner, binary, tools, scratch):
    if not any(runner.wants("answers/" + conversation.__name__) for conversation in CONVERSATIONS):
        return
    intentions_seen = set()
    with (ApacheKafka(tools, f"{scratch}/kafka", SETTINGS) as kafka,
          Gyred(binary, f"{scratch}/gyred", as_flags(SETTINGS)) as gyred):
        prepare(kafka)
        prepare(gyred)
        for conversation in CONVERSATIONS:
            runner.run("answers/" + conversation.__name__, answers_are_equal, conversation, kafka, gyred,
                       intentions_seen)
        check_equal(gyred.stop(), 0, "gyred's exit code")
    if runner.passed == len(CONVERSATIONS):
        stale = [each.pattern for each in differences.INTENDED if each not in intentions_seen]
        check(not stale, f"these differences no longer occur; remove them from answers/differences.py: {stale}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred")
    parser.add_argument("--only")
    options = parser.parse_args()
    runner = Runner("beside_kafka")
    runner.only = options.only
    try:
        tools = kafka_tools()
    except Skip as reason:
        print(f"SKIP beside_kafka: {reason}")
        return 0
    runner.start_series(compare_answers, options.gyred, tools)
    for test in changing_hands.ALL + handed_acls.ALL:
        runner.start("changing_hands/" + test.__name__,
                     lambda case, scratch: case(options.gyred, tools, scratch + "/data"), test)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
