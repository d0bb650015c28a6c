"""Scripted peers whose messages are lost in one direction. faults.py cuts a real network."""
from calls import wait_until
from cluster.joining import status_of
from cluster.leading import REPLICA_MANAGER
from cluster.scripted_controller import scripted_cluster
from harness import check, check_equal

TIMED_OUT_CALLS = 'gyre_node_calls_total{purpose="%s",result="timed_out"}'


def controller_hears_heartbeats_whose_answers_are_lost(site):
    def lose_answer(_request, serve):
        serve()
    with scripted_cluster(site, "gyred", settings={"broker.heartbeat.interval.ms": 200}) as (controller, cluster):
        broker = cluster[1]
        controller.create_topic("orders", [[1]])
        controller.intercept("BrokerHeartbeat", lose_answer)
        broker.await_log("no answer to BrokerHeartbeat .*check the load of the controller and the network")
        wait_until(lambda: status_of(broker, "/health")[0] == 503, "the health check to fail")
        check(broker.metric(TIMED_OUT_CALLS % "heartbeat"), "no heartbeat counts as timed out")
        check_equal(cluster.produce("orders", [b"value"]), 0, "the offset")
        controller.intercept("BrokerHeartbeat", None)
        wait_until(lambda: status_of(broker, "/health")[0] == 200, "the health check to pass")


def broker_hears_nothing_from_a_peer_that_the_controller_hears(site):
    settings = {"replica.lag.time.max.ms": 400, "replica.fetch.wait.max.ms": 100, "replica.socket.timeout.ms": 300}
    with scripted_cluster(site, "gyred", settings=settings) as (controller, cluster):
        broker = cluster[1]
        controller.add_broker(2)
        controller.create_topic("followed", [[2, 1]])
        controller.create_topic("led", [[1, 2]])
        cluster.produce("led", [b"acknowledged without the follower"])
        broker.await_log(r"led-0.*ISR from \[1,2\] to \[1\] is stored.*check that its broker runs and reaches this")
        check_equal(broker.metric(REPLICA_MANAGER + "isrshrinks_total"), 1, "the shrinks")
        broker.await_log("replica-fetcher.*no answer to .*check the load of the broker and the network")
        wait_until(lambda: broker.metric(TIMED_OUT_CALLS % "replica-fetcher"), "a fetch to count as timed out")


def register(suite):
    suite.add(controller_hears_heartbeats_whose_answers_are_lost,
              broker_hears_nothing_from_a_peer_that_the_controller_hears)
