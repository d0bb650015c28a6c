load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/load:__subpackages__",
])

gyre_cc_library(
    name = "histogram",
    srcs = ["histogram.cc"],
    hdrs = ["histogram.h"],
    deps = ["//engine/metrics:histogram"],
)

gyre_cc_library(
    name = "schedule",
    srcs = ["schedule.cc"],
    hdrs = ["schedule.h"],
    deps = ["//engine/base:random"],
)

gyre_cc_library(
    name = "checks",
    srcs = ["checks.cc"],
    hdrs = ["checks.h"],
)

gyre_cc_library(
    name = "payload",
    srcs = ["payload.cc"],
    hdrs = ["payload.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/base:random",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "help",
    srcs = ["help.cc"],
    hdrs = ["help.h"],
)

gyre_cc_library(
    name = "options",
    srcs = ["options.cc"],
    hdrs = ["options.h"],
    deps = [
        ":help",
        ":payload",
        ":schedule",
        "//engine/base:status_macros",
        "//engine/config:flag_text",
        "//engine/config:nearest_name",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stats",
    srcs = ["stats.cc"],
    hdrs = ["stats.h"],
    deps = [
        ":histogram",
        ":schedule",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "result",
    srcs = ["verdict.cc"],
    hdrs = ["result.h"],
    deps = [
        ":checks",
        ":group_check",
        ":stats",
        "//engine/client:lost_connections",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "environment",
    srcs = ["environment.cc"],
    hdrs = ["environment.h"],
    deps = [
        ":result",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "load_ring",
    srcs = ["load_ring.cc"],
    hdrs = ["load_ring.h"],
    deps = [
        ":options",
        "//engine/base:status_macros",
        "//engine/uring:features",
        "//engine/uring:ring",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "workload",
    hdrs = ["workload.h"],
    deps = [
        ":options",
        ":result",
        ":stats",
        "//engine/base:clock",
        "//engine/client:client_options",
        "//engine/client:host_names",
        "//engine/network:connector",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "worker",
    srcs = ["worker.cc"],
    hdrs = ["worker.h"],
    deps = [
        ":workload",
        "//engine/base:status_macros",
        "//engine/client:answer_decoder",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "progress",
    srcs = ["progress.cc"],
    hdrs = ["progress.h"],
    deps = [
        ":schedule",
        ":stats",
        "//tools/load/report:units",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "scenario",
    srcs = ["scenario.cc"],
    hdrs = ["scenario.h"],
    deps = [
        ":options",
        "//engine/base:status_macros",
        "//engine/config:flag_text",
        "//engine/config:saved_text",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "find_max",
    srcs = ["find_max.cc"],
    hdrs = ["find_max.h"],
    deps = [
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "run",
    srcs = ["run.cc"],
    hdrs = ["run.h"],
    deps = [
        ":environment",
        ":load_ring",
        ":options",
        ":progress",
        ":result",
        ":worker",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/client:host_names",
        "//engine/client/security:client_config",
        "//engine/config:saved_text",
        "//tools/load/kafka:kafka_part",
        "//tools/load/report:metrics_page",
        "//tools/load/workloads:connect",
        "//tools/load/workloads:echo",
        "//tools/load/workloads:idle",
        "//tools/third_party:absl",
    ],
)

gyre_cc_binary(
    name = "gyre_load",
    srcs = ["main.cc"],
    visibility = ["//visibility:public"],
    deps = [
        ":find_max",
        ":help",
        ":made_topics",
        ":options",
        ":run",
        ":scenario",
        "//engine/base:status_macros",
        "//engine/base:version",
        "//tools/load/report:compare",
        "//tools/load/report:html",
        "//tools/load/report:json",
        "//tools/load/report:table",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "group_check",
    srcs = ["group_check.cc"],
    hdrs = ["group_check.h"],
)

gyre_cc_library(
    name = "made_topics",
    srcs = ["made_topics.cc"],
    hdrs = ["made_topics.h"],
    deps = [
        ":load_ring",
        ":options",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/client:admin_calls",
        "//engine/client:client_options",
        "//engine/client:host_names",
        "//engine/client:sync_client",
        "//tools/third_party:absl",
    ],
)
