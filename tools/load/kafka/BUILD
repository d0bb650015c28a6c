load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/load:__subpackages__",
])

gyre_cc_library(
    name = "client",
    srcs = ["client.cc"],
    hdrs = ["client.h"],
    deps = [
        ":incidents",
        ":partition_reader",
        "//engine/client:channel",
        "//engine/client:cluster",
        "//engine/concurrent:atomic_max",
        "//engine/concurrent:mutex",
        "//engine/record:record_batch",
        "//tools/load:group_check",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "incidents",
    srcs = ["incidents.cc"],
    hdrs = ["incidents.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "producer",
    srcs = ["producer.cc"],
    hdrs = ["producer.h"],
    deps = [
        ":client",
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//proto:produce",
        "//proto/wire:error_code",
        "//tools/load:checks",
        "//tools/load:payload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "partition_reader",
    srcs = ["partition_reader.cc"],
    hdrs = ["partition_reader.h"],
    deps = [
        "//engine/record",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//proto:fetch",
        "//tools/load:checks",
        "//tools/load:payload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "consumer",
    srcs = ["consumer.cc"],
    hdrs = ["consumer.h"],
    deps = [
        ":client",
        ":partition_reader",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "read_progress",
    hdrs = ["read_progress.h"],
    deps = ["//tools/load:options"],
)

gyre_cc_library(
    name = "kafka_load",
    srcs = ["kafka_load.cc"],
    hdrs = ["kafka_load.h"],
    deps = [
        ":client",
        ":consumer",
        ":membership",
        ":producer",
        ":read_progress",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "setup",
    srcs = ["setup.cc"],
    hdrs = ["setup.h"],
    deps = [
        ":client",
        "//engine/base:status_macros",
        "//engine/client:admin_calls",
        "//engine/client:group_channel",
        "//engine/client:group_client",
        "//engine/client:sync_client",
        "//proto:api_versions",
        "//proto:find_coordinator",
        "//proto:group_api",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto/wire:error_code",
        "//tools/load:load_ring",
        "//tools/load:made_topics",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "kafka_part",
    srcs = ["kafka_part.cc"],
    hdrs = ["kafka_part.h"],
    deps = [
        ":client",
        ":kafka_load",
        ":read_progress",
        ":setup",
        ":transaction_load",
        "//engine/base:status_macros",
        "//tools/load:load_ring",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "membership",
    srcs = ["membership.cc"],
    hdrs = ["membership.h"],
    deps = [
        ":client",
        ":consumer",
        "//engine/client:group_channel",
        "//engine/client:group_client",
        "//engine/concurrent:mutex",
        "//tools/load:options",
        "//tools/load:result",
        "//tools/load:schedule",
    ],
)

gyre_cc_library(
    name = "transformer",
    srcs = ["transformer.cc"],
    hdrs = ["transformer.h"],
    deps = [
        ":client",
        "//engine/client:channel",
        "//engine/client:group_client",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:fetch",
        "//proto:find_coordinator",
        "//proto:group_api",
        "//proto:init_producer_id",
        "//proto:metadata",
        "//proto:produce",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/load:checks",
        "//tools/load:group_check",
        "//tools/load:payload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_load",
    srcs = ["transaction_load.cc"],
    hdrs = ["transaction_load.h"],
    deps = [
        ":client",
        ":transformer",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)
