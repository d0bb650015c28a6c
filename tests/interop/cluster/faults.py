"""The fault run: three controllers, a Java broker and two gyred under the clients of workload.py.

Each fault lasts until the cluster has reacted to it. Then the cluster heals, and every broker
leads and coordinates again. The seed picks the order of the faults, their victims and their moments.
"""
import contextlib
import random
import time

from calls import succeeded, wait_until
from cluster.history import PARTITIONS
from cluster.network import Network
from cluster.nodes import OWN_SESSION
from cluster.workload import CLIENTS, Workload
from harness import Skip, check_equal
from installed import kafka_tools

SETTINGS = {"min.insync.replicas": 2, "offsets.commit.timeout.ms": 2000, "replica.socket.timeout.ms": 4000,
            "request.timeout.ms": 4000, "socket.connection.setup.timeout.ms": 2000,
            "socket.connection.setup.timeout.max.ms": 2000, "group.consumer.heartbeat.interval.ms": 500,
            "group.consumer.min.heartbeat.interval.ms": 500, "broker.heartbeat.interval.ms": 1000,
            # Each replica would compact at its own time, and the run compares their bytes.
            "log.cleaner.min.compaction.lag.ms": 24 * 3600_000}
# With Kafka's defaults, controllers on crowded cores hold one election after the other.
CONTROLLER_SETTINGS = {"min.insync.replicas": 2, "controller.quorum.fetch.timeout.ms": 4000,
                       "controller.quorum.election.timeout.ms": 2000, "controller.quorum.request.timeout.ms": 4000}


class Trial:
    """The cluster and the workload of the current case."""

    def __init__(self, cluster, options, no_network):
        self.cluster, self.options, self.no_network = cluster, options, no_network
        self.workload = None

    def partitions(self, viewer):
        topics = viewer.call("Metadata", 12, topics=[dict(name=name) for name in self.workload.topics],
                             allow_auto_topic_creation=False)["topics"]
        return [partition for topic in topics for partition in topic["partitions"]]

    def others(self, broker):
        return [each for each in self.cluster.brokers if each is not broker]

    def await_fail_over(self, broker):
        wait_until(lambda: all(broker.id not in each["isr_nodes"] for each in self.partitions(self.others(broker)[0])),
                   f"{broker} to leave every ISR", pause=0.2)

    def await_recovery(self):
        def is_whole():
            for node in self.cluster.nodes():
                node.check_alive()
            views = [each for broker in self.cluster.brokers for each in self.partitions(broker)]
            if not all(len(each["isr_nodes"]) == len(self.cluster.brokers) for each in views):
                return False
            if all(each["leader_id"] == each["replica_nodes"][0] for each in views):
                return True
            topics = [dict(topic=name, partitions=list(PARTITIONS)) for name in self.workload.topics]
            with contextlib.suppress(AssertionError):  # The controller may have changed.
                succeeded(self.cluster.ask_controller("ElectLeaders", 2, topic_partitions=topics))
        wait_until(is_whole, "full ISRs and preferred leaders", pause=0.2)
        self.workload.await_progress()

    def run(self, name, client, faults, victims=None):
        """Applies the faults once each, or as many as --faults asks for."""
        seed = self.options.seed
        chance, done = random.Random(f"{seed} {name}"), []
        faults = chance.sample(faults, len(faults))
        faults += chance.choices(faults, k=max(0, (self.options.faults or 0) - len(faults)))
        try:
            with Workload(self.cluster, name, client) as self.workload:
                self.await_recovery()
                for number, fault in enumerate(faults):
                    # The first round spares the Java broker, so that a short run tries each fault on a gyred.
                    # A Java coordinator that does not know of its successor gives Java's producer a fatal error.
                    spares_java = fault not in faults[:number] or (client == "java" and fault in (pause, isolate))
                    broker = self.cluster[victims[number % len(victims)] if victims else
                                          chance.choice([2, 3] if spares_java else [1, 2, 3])]
                    done.append(f"{fault.__name__} {broker.id}")
                    time.sleep(chance.random() / 2)
                    fault(self, broker)
                    self.await_recovery()
        except AssertionError as error:
            raise AssertionError(f"--seed {seed}, fault {len(done)}, after {done[-3:]}: {error}") from None
        return f"seed {seed}, {len(done)} faults, {self.workload.history.summary()}"


@contextlib.contextmanager
def new_trial(site):
    kafka_tools()
    for command in CLIENTS.values():
        command()  # Fetches the client while the network is still there.
    with contextlib.ExitStack() as stack:
        network = no_network = None
        try:
            network = stack.enter_context(Network())
        except Skip as reason:
            no_network = reason
        # Linux shares the cores among sessions, and one share is too little for six nodes.
        cluster = site.cluster("java gyred gyred", controllers=3, network=network, settings=SETTINGS,
                               controller_settings=CONTROLLER_SETTINGS, launcher=OWN_SESSION)
        yield Trial(stack.enter_context(cluster), site.options, no_network)


# -- faults --

def restart(trial, broker):
    broker.stop()
    trial.workload.await_progress()
    broker.start()


def kill(trial, broker):
    broker.kill()
    trial.await_fail_over(broker)
    trial.workload.await_progress()
    broker.start()


def kill_and_start_at_once(_, broker):
    broker.kill()
    broker.start()


def kill_all_brokers(trial, _):
    for broker in trial.cluster.brokers:
        broker.kill()
    trial.cluster.start()


def pause(trial, broker):
    broker.pause()
    trial.await_fail_over(broker)
    trial.workload.await_progress(["acked"])
    broker.resume()


def kill_the_controller(trial, _):
    controller = trial.cluster.active_controller()
    controller.kill()
    trial.cluster.active_controller()
    trial.workload.await_progress()
    controller.start()


def pause_the_controller_and_kill(trial, broker):
    controller = trial.cluster.active_controller()
    controller.pause()
    kill(trial, broker)
    controller.resume()


def isolate(trial, broker):
    """The clients still reach the broker, which does not learn that it was deposed."""
    peers = trial.others(broker) + trial.cluster.controllers
    trial.cluster.network.cut([broker], peers)
    trial.cluster.network.cut(peers, [broker])
    trial.await_fail_over(broker)
    trial.workload.await_progress(["acked"])
    trial.cluster.network.heal()


def cut_from_the_controllers(trial, broker):
    trial.cluster.network.cut([broker], trial.cluster.controllers)
    trial.await_fail_over(broker)
    trial.workload.await_progress(["acked"])
    trial.cluster.network.heal()


def cut_from_its_followers(trial, broker):
    """The broker still follows the others. Its own partitions fall below min.insync.replicas."""
    trial.cluster.network.cut(trial.others(broker), [broker])
    trial.cluster.await_isr(trial.workload.plain, {broker.id}, partition=broker.id - 1)
    trial.cluster.network.heal()


def cut_from_its_leaders(trial, broker):
    trial.cluster.network.cut([broker], trial.others(broker))
    trial.workload.await_progress(["acked"])
    for other in trial.others(broker):
        trial.cluster.await_partition(trial.workload.plain, lambda state: broker.id not in state["isr_nodes"],
                                      f"an ISR without {broker}", partition=other.id - 1)
    trial.cluster.network.heal()


CRASHES = [kill, pause, kill_the_controller]
CUTS = [isolate, cut_from_its_followers]
RARER_CRASHES = [kill_and_start_at_once, kill_all_brokers, pause_the_controller_and_kill]
RARER_CUTS = [cut_from_the_controllers, cut_from_its_leaders]


# -- cases --

def a_rolling_restart_causes_only_retriable_errors(trial):
    summary = trial.run("rolling", "confluent-kafka", [restart] * 3, victims=[2, 1, 3])
    check_equal(trial.workload.history.disturbances, [], "transactions that had to abort")
    return summary


def kills_and_pauses_lose_nothing(trial):
    return trial.run("crashes", "java", CRASHES + (RARER_CRASHES if trial.options.long else []))


def cuts_lose_nothing(trial):
    if trial.no_network:
        raise trial.no_network
    return trial.run("cuts", "confluent-kafka", CUTS + (RARER_CUTS if trial.options.long else []))


def each_client_also_survives_the_faults_of_the_other(trial):
    return "; ".join([trial.run("other-crashes", "confluent-kafka", CRASHES),
                      trial.run("other-cuts", "java", [restart, *([] if trial.no_network else CUTS)])])


def register(suite):
    long = [each_client_also_survives_the_faults_of_the_other]
    suite.share(new_trial, [a_rolling_restart_causes_only_retriable_errors, kills_and_pauses_lose_nothing,
                            cuts_lose_nothing, *long], long=long)
