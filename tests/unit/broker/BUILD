load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "broker_test_util",
    testonly = True,
    hdrs = ["broker_test_util.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/broker",
        "//engine/concurrent:inline_lane",
        "//engine/fs:fault_injecting_file_system",
        "//engine/memory:memory_pool",
        "//engine/network/request",
        "//engine/network/request:request_handler_pool",
        "//engine/timer",
        "//proto:create_topics",
        "//proto:frame",
        "//proto:produce",
        "//proto/wire:codec",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "topic_name_test",
    tags = ["notsan"],
    deps = ["//engine/broker/metadata:topic_name"],
)

gyre_cc_test(
    name = "topic_config_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "metadata_image_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/record:batch_builder",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "topic_planner_test",
    tags = ["notsan"],
    deps = ["//engine/broker/controller:topic_planner"],
)

gyre_cc_test(
    name = "apis_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//engine/broker/api:broker_lanes",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/handlers/cluster:api_versions",
        "//proto:api_versions",
        "//proto:describe_cluster",
        "//proto:find_coordinator",
        "//proto:metadata",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topics_test_util",
    testonly = True,
    hdrs = ["topics_test_util.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":broker_test_util",
        "//engine/broker/metadata:metadata_record",
        "//engine/record:batch_builder",
        "//proto:create_topics",
        "//proto:delete_topics",
        "//proto:metadata",
        "//proto:metadata_records",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "topics_test",
    srcs = [
        "topics_disk_faults_test.cc",
        "topics_restart_test.cc",
        "topics_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":topics_test_util",
        "//engine/broker/controller:snapshot_format",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:topic_name",
        "//engine/record:batch_builder",
        "//proto:create_topics",
        "//proto:delete_topics",
        "//proto:metadata",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "produce_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//proto:fetch",
        "//proto:produce",
    ],
)

gyre_cc_test(
    name = "fetch_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//proto:fetch",
        "//proto:list_offsets",
    ],
)

gyre_cc_test(
    name = "broker_collector_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//engine/broker/metrics:broker_collector",
        "//engine/metrics:metric_registry",
        "//proto:delete_topics",
        "//proto:fetch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "broker_metrics_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//engine/broker/metrics:broker_metrics",
        "//engine/metrics:metric_registry",
        "//proto:fetch",
        "//proto:metadata",
        "//proto:produce",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "journal_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/journal",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/partitions:partition",
        "//engine/concurrent:blocking",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "inline_produces_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//engine/base:random",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/handlers/records:inline_produces",
        "//engine/concurrent:stall_guard",
        "//engine/record:batch_builder",
        "//engine/record:codec_memory",
    ],
)

gyre_cc_test(
    name = "item_memory_test",
    tags = ["notsan"],
    deps = [
        ":broker_test_util",
        "//engine/broker/api:request_context",
        "//engine/record:batch_builder",
        "//proto:fetch",
        "//proto:metadata",
    ],
)
