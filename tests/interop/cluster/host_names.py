"""gyred finds other nodes by their host names."""
from cluster.scripted_controller import ScriptedController
from held_calls import THREAD_STARTS, HeldCalls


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


def register(suite):
    suite.add(look_up_that_gets_no_thread_is_reported_and_repeated, quick=True)
