load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "task_scheduler_test",
    deps = [
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/service:task_scheduler",
        "//tools/third_party:absl",
    ],
)
