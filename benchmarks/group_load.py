"""The load of the group benchmarks: many members, each with a connection and one request under way."""
import contextlib
import ctypes
import itertools
import sys
import time
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests" / "interop"))
import calls  # noqa: E402
from messages import Client  # noqa: E402

Fields = dict[str, Any]
TOPIC, MEMBERS = "grouped", 100
_group_numbers = itertools.count()


def new_group() -> str:
    return f"group-{next(_group_numbers)}"


def cpu_seconds(pid: int) -> float:
    """Of all threads of a process, io_uring's workers included."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, f"process {pid} has no CPU clock")
    return time.clock_gettime(clock.value)


class Crowd(contextlib.ExitStack):
    """MEMBERS connections to a broker that has TOPIC with a partition for each."""

    def __init__(self, port: int) -> None:
        super().__init__()
        self.clients = [self.enter_context(Client(port)) for _ in range(MEMBERS)]
        self.waited_seconds = 0.0  # From the first request to the last answer of every exchange.

    def exchange(self, api: str, version: int, requests: list[Fields]) -> list[Fields]:
        """Sends each request on its own connection. Encoding and decoding are not timed."""
        clients = self.clients[:len(requests)]
        frames = [client.frame(api, version, **fields) for client, fields in zip(clients, requests, strict=True)]
        start = time.perf_counter()
        for client, frame in zip(clients, frames, strict=True):
            client.send_raw(frame)
        readers = [client.receive()[1] for client in clients]
        self.waited_seconds += time.perf_counter() - start
        return [Client.decode(api, version, reader) for reader in readers]

    def newcomers(self, groups: list[str]) -> list[Fields]:
        """Fetches a member id in each of the groups."""
        answers = self.exchange("JoinGroup", 9, [calls.join_fields(group, TOPIC) for group in groups])
        return [calls.membership(group, answer) for group, answer in zip(groups, answers, strict=True)]

    def join_and_sync(self, members: list[Fields]) -> list[Fields]:
        """Returns the memberships in the next generation."""
        joined = self.exchange("JoinGroup", 9, [calls.join_fields(member["group_id"], TOPIC,
                                                                  member_id=member["member_id"]) for member in members])
        renewed, syncs = [], []
        for member, answer in zip(members, joined, strict=True):
            renewed.append(calls.membership(member["group_id"], calls.succeeded(answer)))
            shares = [dict(member_id=each["member_id"], assignment=calls.assignment(TOPIC, [partition]))
                      for partition, each in enumerate(answer["members"])]
            syncs.append(renewed[-1] | dict(assignments=shares))
        if not all(calls.succeeded(answer)["assignment"] for answer in self.exchange("SyncGroup", 4, syncs)):
            raise RuntimeError("a member got no assignment")
        return renewed

    def form_one_group(self) -> list[Fields]:
        """The first member comes alone. The next generation then waits for everyone who has a member id."""
        group = new_group()
        first = self.join_and_sync(self.newcomers([group]))
        return self.join_and_sync(first + self.newcomers([group] * (MEMBERS - 1)))

    def form_a_group_of_one(self) -> list[Fields]:
        return self.join_and_sync(self.newcomers([new_group()]))

    def form_a_group_each(self) -> list[Fields]:
        return self.join_and_sync(self.newcomers([new_group() for _ in range(MEMBERS)]))

    def form_and_rebalance(self) -> int:
        """A group forms, a member leaves, the others learn of that by heartbeat. Returns the count of groups."""
        *staying, leaving = self.form_one_group()
        self.exchange("LeaveGroup", 2, [dict(group_id=leaving["group_id"], member_id=leaving["member_id"])])
        self.exchange("Heartbeat", 4, staying)
        self.join_and_sync(staying)
        return 1

    def commit(self, members: list[Fields], times: int) -> int:
        """Each member commits a partition's offset again as soon as it has its answer. Returns the count."""
        clients = self.clients[:len(members)]
        streams = [(client, client.frame("OffsetCommit", 7, **calls.commit_fields(TOPIC, {partition: 0}, **member)))
                   for partition, (client, member) in enumerate(zip(clients, members, strict=True))]
        for offset in range(times + 1):
            for client, frame in streams:
                # The answer ends with the error code. The request ends with the offset, the leader
                # epoch and the length of the metadata.
                if offset > 0 and (error := int.from_bytes(client.receive()[1].buffer[-2:], "big")):
                    raise RuntimeError(f"OffsetCommit: error {error}")
                if offset < times:
                    client.send_raw(frame[:-14] + offset.to_bytes(8, "big") + frame[-6:])
        return times * len(streams)
