load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "broker_lifecycle_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/assembly:broker_lifecycle",
        "//engine/broker/sources:member_health",
    ],
)

gyre_cc_test(
    name = "periodic_work_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/broker/assembly:periodic_work",
    ],
)
