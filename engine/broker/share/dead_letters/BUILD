load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "record_finder",
    srcs = ["record_finder.cc"],
    hdrs = ["record_finder.h"],
    deps = [
        "//engine/record",
        "//engine/record:batch_walker",
        "//engine/record:codec_memory",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "dead_letter_batch",
    srcs = ["dead_letter_batch.cc"],
    hdrs = ["dead_letter_batch.h"],
    deps = [
        ":record_finder",
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/record",
        "//engine/record:batch_builder",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "batch_producer",
    srcs = ["batch_producer.cc"],
    hdrs = ["batch_producer.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/concurrent:mutex",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage/log:append_request",
        "//engine/storage/log:offset",
        "//proto:produce",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "dead_letter_sender",
    srcs = ["dead_letter_sender.cc"],
    hdrs = ["dead_letter_sender.h"],
    deps = [
        ":batch_producer",
        ":dead_letter_batch",
        "//engine/base:clock",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config",
        "//engine/broker/controller:provisioner",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/broker/share/state:share_state",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/record:codec_memory",
        "//engine/timer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
