load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "uring_test_util",
    testonly = True,
    hdrs = ["uring_test_util.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:unique_fd",
        "//engine/fs:file_system",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "completion_test",
    deps = ["//engine/uring:completion"],
)

gyre_cc_test(
    name = "features_test",
    deps = [
        ":uring_test_util",
        "//engine/base:unique_fd",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "setup_error_test",
    deps = [
        "//engine/uring:setup_error",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "uring_ring_test",
    srcs = [
        "busy_poll_test.cc",
        "epoll_ring_test.cc",
        "ring_edges_test.cc",
        "ring_fixture.h",
        "uring_ring_test.cc",
    ],
    deps = [
        ":uring_test_util",
        "//engine/uring:epoll_ring",
        "//engine/uring:kernel_abi",
        "//engine/uring:ring_metrics",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "kernel_shortage_test",
    deps = [
        ":uring_test_util",
        "//engine/uring:file_ring",
        "//engine/uring:uring_ring",
    ],
)

gyre_cc_test(
    name = "splice_pipe_test",
    deps = [
        ":uring_test_util",
        "//engine/uring:splice_pipe",
    ],
)

gyre_cc_test(
    name = "file_ring_test",
    deps = [
        ":uring_test_util",
        "//engine/base:clock",
        "//engine/concurrent:thread_runner",
        "//engine/uring:file_ring",
        "//engine/uring:ring_metrics",
    ],
)

gyre_cc_test(
    name = "durable_write_test",
    tags = ["notsan"],
    deps = [
        ":uring_test_util",
        "//engine/uring:durable_write",
        "//tests/unit/network:fake_ring",
    ],
)

gyre_cc_test(
    name = "inline_writer_test",
    deps = [
        ":uring_test_util",
        "//engine/concurrent:blocking",
        "//engine/uring:inline_writer",
    ],
)

gyre_cc_test(
    name = "wait_batching_test",
    deps = ["//engine/uring:wait_batching"],
)
