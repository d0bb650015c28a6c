"""Two builds under the everyday load at the same time. A host's speed changes from second to second, which hides a
difference of a few percent between builds that take turns."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

from before_suite import AT_MOST
from contenders import PROMPT_GROUPS, Broker, ours, own_gyred
from everyday_suite import CPU_PER_RECORD, turn_seconds
from figures import Result, Rounds, add_rows, size
from group_load import cpu_seconds
from harness import Suite, Unavailable, accounted
from java_clients import JavaClients, java_clients


def load_all(suite: Suite, topics: list[tuple[Broker, str]], jvms: list[JavaClients], seconds: float) -> list[Result]:
    """One run on each topic, by the JVM in the same place of its list."""
    def load(target: tuple[Broker, str], clients: JavaClients) -> Result:
        broker, topic = target

        def run() -> Result:
            clients.open(broker.port, topic, size(suite, 0.01, 0.3, 1))
            cpu = cpu_seconds(broker.pid)
            result = clients.run(seconds)
            return {**result, "server_cpu_us": (cpu_seconds(broker.pid) - cpu) * 1e6}

        return accounted(run)

    with ThreadPoolExecutor(len(topics)) as pool:
        return list(pool.map(load, topics, jvms))


def run_rounds(suite: Suite, builds: dict[str, Broker], jvms: list[JavaClients], partitions: int) -> Rounds:
    with contextlib.ExitStack() as made:
        topics = [(broker, made.enter_context(broker.topic(partitions))) for broker in builds.values()]
        if not suite.options.smoke:
            load_all(suite, topics, jvms, 20)
        # The builds swap their JVMs, because a faster JVM sends smaller batches.
        rounds = [load_all(suite, topics, jvms[::-1] if number % 2 else jvms, turn_seconds(suite))
                  for number in range(suite.options.rounds)]
    return {name: [results[place] for results in rounds] for place, name in enumerate(builds)}


def before_everyday(suite: Suite) -> None:
    """Does the everyday load cost more CPU than in an earlier build (--before DIR) that runs at the same time?"""
    if ours(suite) == "before":
        raise Unavailable("the first of --brokers is the earlier build itself")
    first = java_clients(suite)
    with (own_gyred(suite, "before", PROMPT_GROUPS) as before, own_gyred(suite, ours(suite), PROMPT_GROUPS) as now,
          JavaClients(first.libraries, first.options) as second):
        for partitions in 4, 32:
            got = run_rounds(suite, {ours(suite): now, "before": before}, [first, second], partitions)
            add_rows(suite, f"{partitions} partitions, simultaneous CPU", CPU_PER_RECORD, got, before=AT_MOST)


BENCHMARKS = {"before_everyday": before_everyday}
