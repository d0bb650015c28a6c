load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "broker_metrics",
    srcs = ["broker_metrics.cc"],
    hdrs = ["broker_metrics.h"],
    deps = [
        "//engine/broker/partitions:partition_counts",
        "//engine/concurrent:mutex",
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "broker_collector",
    srcs = ["broker_collector.cc"],
    hdrs = ["broker_collector.h"],
    deps = [
        ":broker_metrics",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config",
        "//engine/broker/controller:metadata_store",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/partitions:storage_health",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)
