"""Holds a conversation with a broker and records the answers in a form that two brokers can share."""
import collections
import contextlib
import inspect
import time
from pathlib import Path

import calls
import kafka_wire as wire
from messages import Client
from raw_clients import TRANSACTIONAL

# `facts` is {path: value}, such as {"topics[orders].partitions[0].error_code": 0}.
Answer = collections.namedtuple("Answer", "place api version facts")

# Ids are numbered in the order of their appearance, so an answer that names the wrong one still differs.
ID_KINDS = {"member_id": "member", "leader": "member", "topic_id": "topic", "session_id": "session",
            "producer_id": "producer", "cluster_id": "cluster"}
MEASURED = {"total_bytes", "usable_bytes", "last_fetch_timestamp", "last_caught_up_timestamp",
            "last_timestamp", "transaction_start_time_ms"}
PROSE = {"error_message", "batch_index_error_message", "acknowledge_error_message", "documentation", "status_detail"}
UNORDERED = {"partitions", "subscribed_topic_names"}
# Kafka fills many arrays from hash maps, so elements are matched by these fields and not by position.
NAMING_FIELDS = ("resource_type", "resource_name", "name", "topic", "topic_name", "topic_id", "group_id", "key",
                 "member_id", "transactional_id", "producer_id", "feature", "partition_index",
                 "partition", "partition_id", "index")


def needed_aborts(partition):
    """Kafka's answer to a Fetch also lists transactions that begin after the records that it returns."""
    starts = [batch.base_offset for batch in wire.split_batches(partition["records"])]
    return [each for each in partition["aborted_transactions"] if each["first_offset"] <= max(starts, default=-1)]


class Conversation(contextlib.ExitStack):
    """Requests through `ask` and `begin` are recorded; those through `client` only prepare.

    Conversations share their broker, so the names of topics and groups start with `name`.
    """

    def __init__(self, name, broker, applies_metadata_late):
        super().__init__()
        self.name, self.broker, self.applies_metadata_late = name, broker, applies_metadata_late
        self.client = self.enter_context(Client(broker.port))
        self.answers = []
        self._ids = collections.defaultdict(dict)

    def topic(self, suffix="", partitions=1, configs=None):
        """Creates a topic; returns its name and its id."""
        name = f"{self.name}{suffix}"
        topic_id = calls.create_topic(self.client, name, partitions, configs)
        self._neutral("topic_id", topic_id)
        self.settle()
        return name, topic_id

    def ask(self, api, version, **fields):
        return self.note(api, version, self.client.call(api, version, **fields))

    def begin(self, api, version, **fields):
        """Sends a request that blocks its connection; returns a function that waits for the answer."""
        answer = self.enter_context(Client(self.broker.port)).begin(api, version, **fields)
        return lambda: self.note(api, version, answer())

    def change(self, api, version, **fields):
        """As `ask`, for a request that changes topics or configs."""
        answer = self.ask(api, version, **fields)
        self.settle()
        return answer

    def ask_for_own(self, api, version, array, key, **fields):
        """As `ask`, but drops from `array` the topics and groups of other conversations."""
        answer = self.client.call(api, version, **fields)
        answer[array] = [each for each in answer[array] if each[key].startswith(self.name)]
        return self.note(api, version, answer)

    def note(self, api, version, answer):
        frames = [f for f in inspect.stack(0) if Path(f.filename).parent.name == "answers" and f.filename != __file__]
        place = f"{Path(frames[-1].filename).name}:{frames[-1].lineno}"
        self.answers.append(Answer(place, api, version, dict(self._facts("", "", answer))))
        return answer

    def settle(self):
        """Kafka's controller answers before the broker applies a change. Once a second later change is
        visible, the broker has finished all changes up to the first."""
        resource = dict(resource_type=2, resource_name="barrier")

        def change_and_wait(value):
            change = [resource | dict(configs=[dict(name="flush.ms", value=value)])]
            self.client.call("AlterConfigs", 2, resources=change)
            query = [resource | dict(configuration_keys=["flush.ms"])]
            calls.wait_until(lambda: value in str(self.client.call("DescribeConfigs", 1, resources=query)),
                             "Kafka to apply a change", pause=0.002)
        if self.applies_metadata_late:
            for _ in range(2):
                change_and_wait(str(time.time_ns()))

    def _neutral(self, field, value):
        if value in (None, "", 0, -1, bytes(16)) and (field, value) != ("producer_id", 0):
            return None if field in PROSE else value
        if field in ID_KINDS:
            known = self._ids[ID_KINDS[field]]
            return known.setdefault(value, f"<{ID_KINDS[field]} {len(known)}>")
        if field in MEASURED or field in PROSE:
            return "<given>"
        if (field, value) in (("port", self.broker.port), ("log_dir", self.broker.directory)):
            return "<own>"
        if field == "records":
            return [(batch.base_offset, batch.leader_epoch, self._content(batch))
                    for batch in wire.split_batches(value)]
        return sorted(value) if field in UNORDERED and isinstance(value, list) else value

    def _content(self, batch):
        """The checksum of a transaction's batch covers a producer id, and that of a marker also a time."""
        if not batch.attributes & TRANSACTIONAL:
            return batch.crc
        return (batch.attributes, self._neutral("producer_id", batch.producer_id), batch.producer_epoch,
                batch.base_sequence, batch.crc_ok, batch.payload)

    def _facts(self, path, field, value):
        if isinstance(value, dict):
            yield path, "<present>"
            if value.get("aborted_transactions"):
                value = value | dict(aborted_transactions=needed_aborts(value))
            for name, member in value.items():
                yield from self._facts(f"{path}.{name}".lstrip("."), name, member)
        elif field == "synonyms":  # Their order is their precedence.
            yield path, [tuple(synonym.values()) for synonym in value]
        elif isinstance(value, list) and all(isinstance(element, dict) for element in value):
            yield path, []
            seen = collections.Counter()
            for element in value:
                key = " ".join(str(self._neutral(name, element[name])) for name in NAMING_FIELDS if name in element)
                yield from self._facts(f"{path}[{key}{'+' * seen[key]}]", field, element)
                seen[key] += 1
        else:
            yield path, self._neutral(field, value)
