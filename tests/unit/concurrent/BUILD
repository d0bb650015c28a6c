load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "no_more_threads",
    testonly = True,
    hdrs = ["no_more_threads.h"],
    visibility = ["//tests:__subpackages__"],
)

gyre_cc_test(
    name = "blocking_test",
    deps = ["//engine/concurrent:blocking"],
)

gyre_cc_test(
    name = "event_count_test",
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:event_count",
        "//engine/concurrent:notify_batch",
    ],
)

gyre_cc_test(
    name = "mpmc_queue_test",
    deps = [
        "//engine/base:random",
        "//engine/concurrent:mpmc_queue",
    ],
)

gyre_cc_test(
    name = "mpsc_queue_test",
    deps = ["//engine/concurrent:mpsc_queue"],
)

gyre_cc_test(
    name = "mutex_test",
    deps = ["//engine/concurrent:mutex"],
)

gyre_cc_test(
    name = "poll_until_test",
    deps = ["//engine/concurrent:poll_until"],
)

gyre_cc_test(
    name = "thread_runner_test",
    deps = [
        ":no_more_threads",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "stall_guard_test",
    tags = ["notsan"],
    deps = ["//engine/concurrent:stall_guard"],
)
