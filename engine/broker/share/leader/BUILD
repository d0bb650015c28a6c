load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "batch_run",
    srcs = ["batch_run.cc"],
    hdrs = ["batch_run.h"],
    deps = [
        "//engine/base:limited_log",
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/concurrent:blocking",
        "//engine/fs:file",
        "//engine/fs:file_slice",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/direct:tail_window",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:partition_log",
        "//engine/storage/segment:batch_cursor",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "loaded_share_partition",
    srcs = [
        "loaded_share_partition.cc",
        "loaded_share_partition_state.cc",
    ],
    hdrs = ["loaded_share_partition.h"],
    deps = [
        ":batch_run",
        ":share_leader_counts",
        "//engine/base:clock",
        "//engine/base:intrusive_list",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/partitions:partition",
        "//engine/broker/share/channel:share_state_channel",
        "//engine/broker/share/dead_letters:dead_letter_sender",
        "//engine/broker/share/partition:share_partition",
        "//engine/concurrent:counted_continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:file_slice",
        "//engine/storage/direct:tail_window",
        "//engine/storage/log:partition_log",
        "//engine/timer",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "share_leader",
    srcs = ["share_leader.cc"],
    hdrs = ["share_leader.h"],
    deps = [
        ":loaded_share_partition",
        ":share_leader_counts",
        ":share_sessions",
        ":share_watches",
        "//engine/base:clock",
        "//engine/base:ref_ptr",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:partition",
        "//engine/broker/share/channel:share_state_channel",
        "//engine/broker/share/dead_letters:dead_letter_sender",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//engine/timer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "share_leader_counts",
    srcs = ["share_leader_counts.cc"],
    hdrs = ["share_leader_counts.h"],
    deps = [
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_sessions",
    srcs = ["share_sessions.cc"],
    hdrs = ["share_sessions.h"],
    deps = [
        "//engine/base:intrusive_list",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:quoted_for_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "share_watches",
    srcs = ["share_watches.cc"],
    hdrs = ["share_watches.h"],
    deps = [
        ":loaded_share_partition",
        ":share_sessions",
        "//engine/base:ref_ptr",
        "//engine/base:uuid",
        "//engine/concurrent:mutex",
        "//engine/purgatory:delayed_operation_purgatory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
