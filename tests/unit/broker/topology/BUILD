load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "resolved_topology_test",
    tags = ["notsan"],
)

gyre_cc_test(
    name = "sticky_assignor_test",
    tags = ["notsan"],
)
