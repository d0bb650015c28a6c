"""gyred finds other nodes by their host names."""
import socket

from cluster.following import cluster_with_held_calls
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


def follower_tries_each_address_of_its_leaders_name(site):
    launcher = launcher_with_name(site.scratch, "leader.test", "::1", "127.0.0.1", "127.0.0.3")
    with ScriptedController() as controller:
        cluster = site.cluster("gyred gyred", quorum=controller.address(), launcher=launcher)
        leader = cluster[1]
        leader.host = "127.0.0.3"
        leader.settings |= {"listeners": f"PLAINTEXT://{leader.host}:{leader.port}",
                            "advertised.listeners": f"PLAINTEXT://leader.test:{leader.port}"}
        with cluster:
            controller.create_topic("named", [[1, 2]])
            controller.await_applied(*cluster.brokers)
            cluster.produce("named", [b"value"])
            check(cluster.await_equal_replicas("named"), "the segments are empty")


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


def failed_look_up_is_reported_while_the_old_address_stays_in_use(site):
    with cluster_with_held_calls(site, 2, *THREAD_STARTS) as (controller, cluster, held):
        cluster[1].stop()
        cluster[1].settings["advertised.listeners"] = f"PLAINTEXT://localhost:{cluster[1].port}"
        cluster.start(cluster[1])
        controller.create_topic("named", [[1, 2]])
        controller.await_applied(*cluster.brokers)
        cluster.produce("named", [b"value"])
        held.refuse("fetcher")
        cluster[1].kill()
        cluster[2].await_log('Connection refused; "localhost": no thread for the look-up')


def register(suite):
    suite.add(look_up_that_gets_no_thread_is_reported_and_repeated, follower_tries_each_address_of_its_leaders_name,
              quick=True)
    suite.add(addresses_of_controllers_that_are_silent_or_never_answer_are_left,
              call_that_ends_before_its_connection_is_made_names_the_address,
              failed_look_up_is_reported_while_the_old_address_stays_in_use)
