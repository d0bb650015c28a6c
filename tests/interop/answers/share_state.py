"""Conversations with the share coordinator, in the role of another broker."""
import calls

SHARE_KEY = 2
ANY_KEY = "group:AAAAAAAAAAAAAAAAAAAAAQ:0"
AVAILABLE, ACKNOWLEDGED, ARCHIVED = 0, 2, 4
LOADING = {14, 15, 16}


class Caller:
    """Calls the share coordinator for a new topic with two partitions."""

    def __init__(self, talk):
        self.talk = talk
        _, self.topic_id = talk.topic(partitions=2)
        calls.wait_until(self._is_served, "the share coordinator")

    def _is_served(self):
        self.talk.client.call("FindCoordinator", 6, key_type=SHARE_KEY, coordinator_keys=[ANY_KEY])
        asked = self._fields([dict(partition=index) for index in (-1, 0, 1, 2)])
        results = self.talk.client.call("ReadShareGroupStateSummary", 1, **asked)["results"]
        return not LOADING & {each["error_code"] for each in results[0]["partitions"]}

    def _fields(self, partitions, group=None):
        return dict(group_id=self.talk.name if group is None else group,
                    topics=[dict(topic_id=self.topic_id, partitions=partitions)])

    def ask(self, api, version, *partitions, group=None):
        self.talk.ask(api, version, **self._fields(list(partitions), group))

    def initialize(self, state_epoch, start_offset, partition=0):
        self.ask("InitializeShareGroupState", 0,
                 dict(partition=partition, state_epoch=state_epoch, start_offset=start_offset))

    def read(self, leader_epoch, partition=0):
        self.ask("ReadShareGroupState", 0, dict(partition=partition, leader_epoch=leader_epoch))

    def write(self, start_offset, *ranges, complete=0, epochs=(1, 0), partition=0, version=1):
        """A range is (first offset, last offset, state, delivery count); `epochs` are the state's and the leader's."""
        names = ("first_offset", "last_offset", "delivery_state", "delivery_count")
        self.ask("WriteShareGroupState", version, dict(
            partition=partition, state_epoch=epochs[0], leader_epoch=epochs[1], start_offset=start_offset,
            state_batches=[dict(zip(names, each, strict=True)) for each in ranges],
            **(dict(delivery_complete_count=complete) if version else {})))

    def summarize(self, *partitions, version=1):
        self.ask("ReadShareGroupStateSummary", version, *(dict(partition=each) for each in partitions or [0]))

    def delete(self, partition=0):
        self.ask("DeleteShareGroupState", 0, dict(partition=partition))


def share_state_is_merged(talk):
    caller = Caller(talk)
    talk.ask("FindCoordinator", 6, key_type=SHARE_KEY, coordinator_keys=[ANY_KEY, "malformed"])
    caller.initialize(1, -1)
    caller.summarize(0, 1)
    for start, complete, ranges in (
            (0, 5, [(5, 9, ACKNOWLEDGED, 1)]),
            (0, 3, [(20, 24, AVAILABLE, 2), (10, 12, ACKNOWLEDGED, 1), (8, 21, AVAILABLE, 1)]),
            (0, 9, [(18, 22, ARCHIVED, 1), (24, 30, ACKNOWLEDGED, 2)]),
            (7, 4, []),
            (2, 8, [(0, 7, ARCHIVED, 3)]),
            (-1, 9, [(40, 40, ARCHIVED, 1)]),
            (50, 0, [])):
        caller.write(start, *ranges, complete=complete)
        caller.read(0)
        caller.summarize()
    caller.write(51, (52, 53, ACKNOWLEDGED, 1), version=0)
    caller.summarize(version=0)
    caller.summarize()
    caller.initialize(1, 3)
    caller.read(0)
    caller.summarize()
    for _ in range(2):
        caller.delete()
        caller.read(0)
        caller.summarize()


def share_state_is_fenced(talk):
    caller = Caller(talk)
    caller.write(0)
    caller.initialize(3, 0)
    caller.initialize(2, 9)
    caller.read(5)
    caller.read(4)
    for epochs in ((3, 4), (2, 5), (2, 4), (-1, 5), (3, -1), (4, 6), (3, 5)):
        caller.write(1, epochs=epochs)
        caller.summarize()
    caller.initialize(4, 7)
    caller.read(4)
    caller.read(-1)
    caller.initialize(-1, 0)
    for partition in (-1, 2):
        caller.initialize(1, 0, partition)
        caller.read(0, partition)
        caller.write(0, partition=partition)
        caller.summarize(partition)
        caller.delete(partition)
    for api in ("Initialize", "Read", "Write", "Delete"):
        caller.ask(f"{api}ShareGroupState", 0)
        caller.ask(f"{api}ShareGroupState", 0, dict(partition=0), group="")


ALL = [share_state_is_merged, share_state_is_fenced]
