load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "load_group_test",
    size = "medium",
    deps = [
        "//tests/integration:broker_harness",
        "//tests/integration:load_harness",
        "//tools/load/report:table",
        "//tools/third_party:absl",
    ],
)
