"""Compares the answers of two brokers, and lists every intended difference with its reason.

conversation.py has already made ids, times, free disk space and the wording of messages alike.
"""
import collections
import re

ABSENT = "<absent>"

# `pattern` must match the whole line of a difference: "Api vN path: Kafka's value, gyred's value".
# `conversation` confines a pattern that could hide a fault elsewhere.
Intended = collections.namedtuple("Intended", "pattern reason conversation", defaults=[None])

INTENDED = [
    Intended(r"\w+ v\d+ .*error_message: None, <given>",
             "gyred explains an error wherever the answer has room for a message."),
    Intended(r"DescribeGroups v\d groups\[\S+\+\]: <present>, <absent>",
             "A group that is named twice is described once, so a short request cannot ask for a huge answer."),
    Intended(r"DescribeQuorum v\d \S+\.(high_watermark|log_end_offset): [1-9]\d*, [1-9]\d*",
             "The metadata logs differ in length: Kafka's also grows while nothing happens."),
    Intended(r"DescribeQuorum v2 \S+\.port: \d+, <own>",
             "gyred has no listener for a controller, so it names the listener that was asked."),
    Intended(r"DescribeConfigs v4 .*\[min.insync.replicas\]\.(config_source: 3, 5|synonyms: .*, \[\(\S+ '1', 5\)\])",
             "Kafka stores min.insync.replicas=1 as a cluster default for its eligible leader replicas, which "
             "gyred does not keep. The value is the same."),
    Intended(r"IncrementalAlterConfigs v0 responses\[2 \w+\]\.error_code: -1, 42",
             "An unknown operation is the client's mistake (INVALID_REQUEST); Kafka reports a server error."),
    Intended(r"IncrementalAlterConfigs v1 responses\[4 1\]\.error_code: 0, 42",
             "gyred refuses an unknown broker config, which would do nothing; Kafka stores it.",
             conversation="an_unknown_broker_config"),
    Intended(r"InitProducerId v5 (error_code: 51, 0|producer_id: -1, <producer 0>|producer_epoch: -1, 2)",
             "gyred answers once the predecessor's transaction is aborted; Kafka tells the client to ask again.",
             conversation="the_first_request_of_a_successor"),
    *(Intended(r"(Consumer|Share)GroupHeartbeat v1 assignment: None, <present>",
               "gyred repeats the assignment to a member that shows its previous epoch, since an answer was lost.",
               conversation)
      for conversation in ("partitions_move_between_members", "a_share_group_lives_and_is_deleted")),
    *(Intended(rf"DescribeShareGroupOffsets v1 \S+ \S+ \S+\.start_offset: {offsets}",
               "Kafka stores the start offset from before an acknowledgement, and gyred the one after it.",
               conversation)
      for conversation, offsets in (("share_offsets_and_lag", "0, 2"), ("suspects_travel_in_smaller_company", "7, 8"),
                                    ("the_log_start_passes_a_share_group", "8, 12"))),
    Intended(r"StreamsGroupHeartbeat v1 (active|standby|warmup)_tasks: None, \d",
             "gyred repeats the tasks to a member that reports other tasks, since an answer may have been lost.",
             conversation="tasks_move_between_members"),
    *(Intended(r"Produce v\d+ \S+\.log_start_offset: (-1, 0|0, -1)",
               "A refused batch may or may not be answered with the log's start, depending on the step that refuses "
               "it. Clients read the field only with UNKNOWN_PRODUCER_ID.", conversation)
      for conversation in ("writes_outside_a_transaction", "a_successor_fences_an_open_transaction",
                           "transactions_time_out")),
]


def between(kafka, gyred):
    """The differences of two answers, a line each. An element that one side lacks is one difference."""
    lacking = ()
    for path in kafka.facts | gyred.facts:
        theirs, ours = kafka.facts.get(path, ABSENT), gyred.facts.get(path, ABSENT)
        if theirs != ours and not path.startswith(lacking):
            yield f"{kafka.api} v{kafka.version} {path}: {theirs}, {ours}"
            if "<present>" in (theirs, ours):
                lacking += (path + ".",)


def intention_of(difference, conversation):
    return next((each for each in INTENDED
                 if each.conversation in (None, conversation) and re.fullmatch(each.pattern, difference)), None)
