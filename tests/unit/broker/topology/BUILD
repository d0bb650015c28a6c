load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "resolved_topology_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/controller:creation_attempts",
        "//engine/broker/groups/streams/topology",
        "//engine/broker/groups/streams/topology:resolved_topology",
        "//engine/broker/groups/streams/topology:task",
        "//tests/unit/broker/consumer_groups:test_topics",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "sticky_assignor_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/groups/streams/topology:sticky_assignor",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
    ],
)
