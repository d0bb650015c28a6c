#!/usr/bin/python3 -B
"""chat_crowd_test.py [CLIENTS [SEED]]: a crowded chat through two resizes and a takeover.

Half of the clients have small windows and stop reading for long stretches; a tenth vanish by a reset.
Every other client must read every line in order, and then the goodbye. The exception is the slow half
of one flooded room: those read a prefix without a gap, and find their connections closed.
"""
import contextlib
import difflib
import random
import re
import resource
import select
import socket
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from program import TIMEOUT_S, Program, reset_on_close

CHAT = "tools/examples/chat_server"
ROOM_SIZE = 50
GREETING = b"* name and room?\n* welcome\n"
DEPARTURE = re.compile(rb"\* (\d+) left: (.*)\n")


class Member:
    def __init__(self, number, port):
        self.number = number
        self.is_slow = number % 2 == 1
        self.is_closed = False
        self.heard = bytearray()
        self.socket = socket.socket()
        self.socket.settimeout(TIMEOUT_S)
        reset_on_close(self.socket)
        if self.is_slow:  # Small segments keep the server's socket buffer small as well.
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)  # With less, TCP stalls for seconds.
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
        self.socket.connect(("127.0.0.1", port))
        self.socket.sendall(b"%d room%d\n" % (number, number // ROOM_SIZE))

    def read(self):
        data = b""
        with contextlib.suppress(ConnectionResetError):
            data = self.socket.recv(1 << 16)
        self.heard += data
        if not data:
            self.is_closed = True
            self.socket.close()


class Room:
    def __init__(self, members):
        self.members = members
        self.speaker = members[0]
        self.said = bytearray(GREETING)
        self.last_line = GREETING
        self.vanished = []

    def say(self, count, size):
        for _ in range(count):
            text = (b"%d" % len(self.said)).ljust(size, b".") + b"\n"
            self.speaker.socket.sendall(text)
            self.last_line = b"<%d> %b" % (self.speaker.number, text)
            self.said += self.last_line

    def lose_a_tenth(self, chance):
        self.vanished = chance.sample(self.members[1:], len(self.members) // 10)
        for member in self.vanished:
            self.members.remove(member)
            member.socket.close()

    def check(self, is_flooded):
        cut_off = [member for member in self.members if is_flooded and member.is_slow]
        departures = {int(name): bytes(why) for name, why in DEPARTURE.findall(self.speaker.heard)}
        assert set(departures) == {member.number for member in self.vanished + cut_off}, departures
        assert DEPARTURE.sub(b"", self.speaker.heard) == self.said + b"* goodbye\n"
        for member in self.members:
            if member in cut_off:
                assert departures[member.number] == b"too slow", departures
                assert self.speaker.heard.startswith(member.heard), f"client {member.number} read a gap"
            else:
                assert member.heard == self.speaker.heard, difference(self.speaker, member)


def short_lines(heard):
    """Each run of dots becomes its length."""
    return re.sub(rb"\.+", lambda dots: b"[%d]" % len(dots[0]), heard).decode("latin-1").splitlines(keepends=True)


def difference(speaker, member):
    lines = short_lines(speaker.heard), short_lines(member.heard)
    return "".join(difflib.unified_diff(*lines, "speaker", f"client {member.number}"))[:4000]


def read_until(members, is_done):
    waiting = {member.socket.fileno(): member for member in members if not member.is_closed and not is_done(member)}
    with select.epoll() as poll:
        for descriptor in waiting:
            poll.register(descriptor, select.EPOLLIN)
        while waiting:
            events = poll.poll(TIMEOUT_S)
            assert events, f"{len(waiting)} clients wait in vain"
            for descriptor, _ in events:
                member = waiting[descriptor]
                member.read()
                if member.is_closed:
                    del waiting[descriptor]
                elif is_done(member):
                    poll.unregister(descriptor)
                    del waiting[descriptor]


def catch_up(rooms, slow_too=False):
    lines = {member: room.last_line for room in rooms for member in room.members if slow_too or not member.is_slow}
    read_until(lines, lambda member: member.heard.rfind(lines[member][:32]) >= 0)


def talk(rooms):
    """Leaves every slow client behind. In two rooms the lines far exceed the slow windows."""
    for room in rooms:
        room.say(*((50, 4000) if room in rooms[:2] else (5, 800)))
    catch_up(rooms)


def flood_until(room, is_done):
    """The kernel decides how much a socket holds, so no fixed amount would do."""
    for _ in range(50):
        if is_done():
            return
        room.say(50, 4000)
        catch_up([room])
    raise AssertionError("10 MB of unread lines had no effect")


def resize(chat, count, rooms):
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(chat.admin, "PUT", "/flags/network_threads", str(count))
        talk(rooms)
        catch_up(rooms, slow_too=True)
        assert answer.result()[0] == 200, answer.result()


def metric(chat, name):
    return int(re.search(rf"^{name} (\d+)", chat.admin("GET", "/metrics")[1], re.M)[1])


def join(port, count):
    rooms = []
    for first in range(0, count, ROOM_SIZE):
        rooms.append(Room([Member(first + index, port) for index in range(ROOM_SIZE)]))
        catch_up(rooms[-1:], slow_too=True)
    return rooms


def live_through_resizes(chat, rooms, chance):
    def has_backlog():
        return metric(chat, "network_response_memory_bytes") > 0

    resize(chat, 4, rooms)
    talk(rooms)
    flood_until(rooms[0], has_backlog)
    for room in rooms:
        room.lose_a_tenth(chance)
    resize(chat, 2, rooms)
    assert metric(chat, "network_connections_migrated_total") > 0
    slow_count = sum(member.is_slow for member in rooms[-1].members)
    flood_until(rooms[-1], lambda: rooms[-1].speaker.heard.count(b"too slow") == slow_count)
    talk(rooms)
    flood_until(rooms[0], has_backlog)


def main(count=10_000, seed=1):
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert limit >= count * 3 // 2, f"raise `ulimit -Hn` to {count * 3 // 2}, or ask for fewer clients"
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    began = time.monotonic()
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:
        flags = [f"--takeover_socket={directory}/socket", "--admin_listen=127.0.0.1:0", "--network_threads=3",
                 "--drain_timeout_ms=200000", f"--memory_limit_bytes={2 << 30}"]
        with Program(CHAT, *flags) as old:
            rooms = join(old.port, count)
            live_through_resizes(old, rooms, random.Random(seed))
            with Program(CHAT, *flags):
                read_until([member for room in rooms for member in room.members], lambda member: False)
                old.await_exit()
                for room in rooms:
                    room.check(is_flooded=room is rooms[-1])
                for member in join(old.port, ROOM_SIZE)[0].members:
                    assert member.heard == GREETING
                    member.socket.close()
    lines = sum(member.heard.count(b"\n") for room in rooms for member in room.members)
    print(f"{count} clients, seed {seed}: {lines} lines in order in {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
