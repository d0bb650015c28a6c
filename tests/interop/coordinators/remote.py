"""Drives the producers and consumers of a real client, so that one test serves every client.

`PROGRAM obey BOOTSTRAP` reads a command a line, and answers each with a line `ok [WORD...]` or `error TEXT`:
  start NAME TRANSACTIONAL_ID TIMEOUT_MS    makes a producer, which fetches its producer id
  begin NAME, commit NAME, abort NAME, close NAME
  send NAME TOPIC VALUE...                  waits for the answers; a value is also its record's key
  copy PROTOCOL GROUP FROM TO COUNT commit|abort
                                            joins, copies COUNT records in one transaction with their offsets, leaves
  join NAME PROTOCOL GROUP TOPIC|^PATTERN [INSTANCE]
                                            makes a consumer that polls and commits in the background
  received NAME                             answers with all values of the consumer
  leave NAME
All consumers read committed records only, and begin at the start of a topic.

Clients with a share consumer also obey these commands:
  work NAME GROUP TOPIC                     makes a worker. It rejects values that begin with `reject`, releases
                                            those with `release` at their first delivery, and accepts the others
  events NAME                               answers with the new events, whose times are of CLOCK_MONOTONIC:
                                            polled,NS (the start of a poll with records), got,VALUE,DELIVERY_COUNT,
                                            finished,VALUE,NS (the broker has answered), holds,VALUE
  stall NAME                                has the worker hold its next records for ever
  retire NAME
"""
import contextlib
import select
import subprocess
from pathlib import Path

import calls
import raw_clients
from harness import check
from installed import client_home, kafka_tools
from messages import Client

PROGRAMS = Path(__file__).resolve().parents[1] / "programs"


def java_command(main_class, *options):
    # This class path replaces the script's own.
    libraries = kafka_tools().parent / "libs"
    return [kafka_tools() / "kafka-run-class.sh", *options, "-cp", f"{libraries}/*:{client_home('java')}", main_class]


COMMANDS = {
    "java": lambda: java_command("Remote"),
    "confluent-kafka": lambda: [client_home("confluent-kafka") / "bin/python", PROGRAMS / "confluent_remote.py"],
    "franz-go": lambda: [client_home("franz-go") / "program"],
}


class Site(contextlib.ExitStack):
    """A running broker, and a connection that is replaced at a restart."""

    def __init__(self, broker):
        super().__init__()
        self.broker = self.enter_context(broker)
        self.bootstrap = f"127.0.0.1:{broker.port}"
        self._connect()

    def _connect(self):
        self.client = self.enter_context(Client(self.broker.port))
        raw_clients.await_coordinators(self.client)

    def start_again(self):
        self.broker.start()
        self._connect()

    def kill_and_restart(self):
        self.broker.process.kill()
        self.broker.process.wait()
        self.start_again()

    def run(self, command, name, **streams):
        """Starts a program that ends with the site; returns the process and the file of its errors."""
        errors = Path(f"{self.broker.directory}.{name}.err")
        with errors.open("wb") as file:
            process = self.enter_context(subprocess.Popen(command, stderr=file, text=True, **streams))
        self.callback(process.kill)
        return process, errors

    def stored_values(self, topic):
        """The committed values of all partitions, sorted."""
        return sorted(value for values in calls.stored_values(self.broker.port, topic).values() for value in values)


class Remote:
    def __init__(self, site, name, title=None):
        """`title` tells the files of several processes of one client apart."""
        self.name = name
        self._process, self._errors = site.run([*COMMANDS[name](), "obey", site.bootstrap], title or name,
                                               stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def kill(self):
        self._process.kill()
        self._process.wait()

    def _answer(self, words):
        print(*words, file=self._process.stdin, flush=True)
        if not select.select([self._process.stdout], [], [], 180)[0]:
            self._process.kill()  # A late answer would be taken for that of the next command.
        verdict, _, text = self._process.stdout.readline().partition(" ")
        check(verdict, f"{self.name} did not answer {words[:2]}: {self._errors.read_text()[-500:]}")
        return verdict, text

    def do(self, *words):
        verdict, text = self._answer(words)
        check(verdict == "ok", f"{self.name} failed at {words[:2]}: {text}")
        return text.split()

    def refusal(self, *words):
        verdict, text = self._answer(words)
        check(verdict == "error", f"{self.name} succeeded at {words[:2]}")
        return text
