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
        "//engine/client:channel",
        "//engine/client:cluster",
        "//engine/record:record_batch",
        "//proto:metadata",
        "//tools/load:workload",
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
        "//engine/record:compression",
        "//engine/record:record",
        "//engine/record:record_batch",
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
    name = "kafka_load",
    srcs = ["kafka_load.cc"],
    hdrs = ["kafka_load.h"],
    deps = [
        ":client",
        ":consumer",
        ":producer",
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
        "//engine/client:sync_client",
        "//proto:create_topics",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto/wire:error_code",
        "//tools/load:load_ring",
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
        ":consumer",
        ":kafka_load",
        ":setup",
        "//engine/base:status_macros",
        "//engine/network:connector",
        "//engine/network:frame_decoder",
        "//tools/load:load_ring",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)
