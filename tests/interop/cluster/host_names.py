"""gyred finds other nodes by their host names."""
import socket

from cluster.scripted_controller import ScriptedController
from cluster.scripted_quorum import FIRST_ID
from harness import check
from held_calls import THREAD_STARTS, HeldCalls
from hosts_file import launcher_with_name


def look_up_that_gets_no_thread_is_reported_and_repeated(site):
    with HeldCalls(*THREAD_STARTS) as held, ScriptedController() as controller:
        cluster = site.cluster("gyred", quorum=controller.address().replace("127.0.0.1", "localhost"))
        cluster.format()
        held.refuse("nodes")
        held.spawn(cluster[1].launch)
        try:
            cluster[1].await_log('"localhost": no thread for the look-up: .* TasksMax')
            held.refuse(None)
            cluster[1].await_serving()
        finally:
            cluster[1].kill()


def bind_named_leader(leader, host):
    leader.host = host
    leader.settings |= {"listeners": f"PLAINTEXT://{host}:{leader.port}",
                        "advertised.listeners": f"PLAINTEXT://leader.test:{leader.port}"}


def replicate_a_record(controller, cluster, topic):
    controller.create_topic(topic, [[1, 2]])
    controller.await_applied(*cluster.brokers)
    cluster.produce(topic, [b"value"])
    check(cluster.await_equal_replicas(topic), "the segments are empty")


def follower_tries_each_address_of_its_leaders_name(site):
    launcher = launcher_with_name(site.scratch, "leader.test", "::1", "127.0.0.1", "127.0.0.3")
    with ScriptedController() as controller:
        cluster = site.cluster("gyred gyred", quorum=controller.address(), launcher=launcher)
        bind_named_leader(cluster[1], "127.0.0.3")
        with cluster:
            replicate_a_record(controller, cluster, "named")


def addresses_of_controllers_that_are_silent_or_never_answer_are_left(site):
    silent, stopped, working = "127.0.0.2", "127.0.0.4", "127.0.0.8"  # in the order of getaddrinfo
    launcher = launcher_with_name(site.scratch, "a.test b.test", silent, stopped, working)
    with ScriptedController() as controller, controller.shared_address(lambda: FIRST_ID, working) as address:
        port = int(address.partition(":")[2])
        with (socket.create_server((silent, port), backlog=0), socket.create_connection((silent, port)),
              socket.create_server((stopped, port)),
              site.cluster("gyred", quorum=f"a.test:{port},b.test:{port}", launcher=launcher) as cluster):
            check(cluster[1].id in controller.brokers, "the broker is not registered")


def call_that_ends_before_its_connection_is_made_names_the_address(site):
    with socket.create_server(("127.0.0.1", 0), backlog=0) as silent, socket.create_connection(silent.getsockname()):
        cluster = site.cluster("gyred", quorum=f"localhost:{silent.getsockname()[1]}",
                               launcher=launcher_with_name(site.scratch, "localhost", "127.0.0.1"))
        cluster.format()
        cluster[1].launch()
        try:
            cluster[1].await_log("since the connection to 127.0.0.1 is not established")
        finally:
            cluster[1].kill()


def moved_leader_is_found_once_a_look_up_succeeds_again(site):
    launcher = launcher_with_name(site.scratch, "leader.test", "127.0.0.3")
    with HeldCalls(*THREAD_STARTS) as held, ScriptedController() as controller:
        cluster = site.cluster("gyred gyred", quorum=controller.address(), launcher=launcher)
        leader, follower = cluster.brokers
        bind_named_leader(leader, "127.0.0.3")
        cluster.format()
        held.spawn(follower.launch)
        with cluster:
            follower.await_serving()
            replicate_a_record(controller, cluster, "before")
            held.refuse("fetcher")
            leader.kill()
            # The next look-up is due when the address is 30 s old.
            follower.await_log('Connection refused; "leader.test": no thread for the look-up')
            launcher_with_name(site.scratch, "leader.test", "127.0.0.4")
            bind_named_leader(leader, "127.0.0.4")
            held.refuse(None)
            cluster.start(leader)
            replicate_a_record(controller, cluster, "after")


def register(suite):
    suite.add(look_up_that_gets_no_thread_is_reported_and_repeated, follower_tries_each_address_of_its_leaders_name,
              quick=True)
    suite.add(addresses_of_controllers_that_are_silent_or_never_answer_are_left,
              call_that_ends_before_its_connection_is_made_names_the_address,
              moved_leader_is_found_once_a_look_up_succeeds_again)
