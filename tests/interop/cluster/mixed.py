"""A Java broker and a gyred copy each other's partitions, at the feature levels of several releases."""
from cluster.formatting import RELEASES
from cluster.leading import NEVER_LAGS
from harness import check, check_equal

# No node fails here, but on crowded cores a new JVM falls silent for seconds.
NEVER_FENCES = {"broker.session.timeout.ms": 3_600_000}


def copy_both_ways(site, **options):
    with site.cluster("java gyred", settings=NEVER_LAGS, controller_settings=NEVER_FENCES, **options) as cluster:
        cluster.create_topic("orders", [[1, 2]], {"min.insync.replicas": 2})
        values = []
        for leader in (1, 2, 1):
            cluster.move_leader("orders", leader)
            values.append(b"to broker %d" % leader)
            check_equal(cluster.produce("orders", values[-1:]), len(values) - 1, "the offset")
            check_equal(cluster.values("orders"), values, f"the records of broker {leader}")
        check(cluster.await_equal_replicas("orders"), "the segments are empty")
        cluster[2].stop()
        cluster.await_isr("orders", {1})


def brokers_copy_each_other_at_the_level_of_4_4(site):
    copy_both_ways(site)


def brokers_copy_each_other_at_the_level_of_4_0(site):
    copy_both_ways(site, features=RELEASES["4.0"])


def brokers_copy_each_other_at_the_level_of_3_9_with_static_voters(site):
    copy_both_ways(site, features=RELEASES["3.9"], static_voters=True)


def register(suite):
    suite.add(brokers_copy_each_other_at_the_level_of_4_4, quick=True)
    suite.add(brokers_copy_each_other_at_the_level_of_4_0,
              brokers_copy_each_other_at_the_level_of_3_9_with_static_voters, long=True)
