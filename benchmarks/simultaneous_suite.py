"""Two builds under the everyday load at the same time. A host's speed changes from second to second, which hides a
difference of a few percent between builds that take turns."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

from before_suite import AT_MOST
from contenders import PROMPT_GROUPS, Broker, ours, own_gyred
from everyday_suite import CPU_PER_RECORD, lead_in_seconds, round_count, turn_seconds
from figures import Result, Rounds, add_rows, median
from group_load import cpu_seconds
from harness import Suite, Unavailable
from java_clients import JavaClients, new_java_clients


def load_all(suite: Suite, topics: list[tuple[Broker, str]], jvms: list[JavaClients], seconds: float) -> list[Result]:
    """One run on each topic, by the JVM in the same place of its list."""
    def connect(broker: Broker, topic: str, clients: JavaClients) -> None:
        clients.open(broker.port, topic, lead_in_seconds(suite))

    def load(broker: Broker, clients: JavaClients) -> Result:
        cpu = cpu_seconds(broker.pid)
        result = clients.run(seconds)
        broker.await_quiet()
        if (cpu := cpu_seconds(broker.pid) - cpu) <= 0:
            raise Unavailable("no CPU time was accounted to a broker; longer runs may help")
        return {**result, "server_cpu_us": cpu * 1e6}

    brokers, names = zip(*topics, strict=True)
    pool = ThreadPoolExecutor(len(topics))
    try:
        list(pool.map(connect, brokers, names, jvms))
        return list(pool.map(load, brokers, jvms))
    finally:
        pool.shutdown(wait=False)  # After an interrupt the threads end with their JVMs.


def run_rounds(suite: Suite, builds: dict[str, Broker], jvms: list[JavaClients], partitions: int) -> Rounds:
    # Each build gets each JVM equally often, because a faster JVM sends smaller batches.
    orders = [jvms, jvms[::-1]] * ((round_count(suite) + 1) // 2)
    with contextlib.ExitStack() as made:
        topics = [(broker, made.enter_context(broker.topic(partitions))) for broker in builds.values()]
        if not suite.options.smoke:
            load_all(suite, topics, jvms, 20)
        rounds = [load_all(suite, topics, order, turn_seconds(suite)) for order in orders]
    return {name: [results[place] for results in rounds] for place, name in enumerate(builds)}


def before_everyday(suite: Suite) -> None:
    """Does the everyday load cost more CPU than in an earlier build (--before DIR) that runs at the same time?"""
    if ours(suite) == "before":
        raise Unavailable("the first of --brokers is the earlier build itself")
    with (own_gyred(suite, "before", PROMPT_GROUPS) as before, own_gyred(suite, ours(suite), PROMPT_GROUPS) as now,
          new_java_clients(suite) as first, new_java_clients(suite) as second):
        for partitions in 4, 32:
            got = run_rounds(suite, {ours(suite): now, "before": before}, [first, second], partitions)
            busy = sum(median(results, "client_busy") for results in got.values())
            add_rows(suite, f"{partitions} partitions, simultaneous CPU", CPU_PER_RECORD, got,
                     f"the clients use {busy:.0%} of their core", before=AT_MOST)


BENCHMARKS = {"before_everyday": before_everyday}
