load("//tools/bazel:defs.bzl", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "test_coordinator",
    testonly = True,
    hdrs = ["test_coordinator.h"],
    deps = [
        "//engine/broker/config:transaction_config",
        "//engine/broker/transactions:transaction_counts",
        "//engine/broker/transactions:transaction_table",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "transaction_apis_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/metadata:topic_name",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/fs:file_system",
        "//engine/record:transaction_marker",
        "//engine/storage/open_files:open_file_cache",
        "//proto:find_coordinator",
        "//proto:init_producer_id",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "transaction_model_test",
    tags = ["notsan"],
    deps = [
        ":test_coordinator",
        "//engine/base:random",
        "//engine/broker/transactions:transaction_messages",
        "//engine/broker/transactions:transaction_metadata",
        "//engine/broker/transactions:transaction_rules",
        "//engine/broker/transactions:transaction_table",
        "//proto/wire:error_code",
        "//tests/simulation:sim_seeds",
        "//tests/unit/broker/coordinator:fake_host",
    ],
)

gyre_cc_test(
    name = "transaction_table_test",
    tags = ["notsan"],
    deps = [
        ":test_coordinator",
        "//engine/broker/transactions:transaction_messages",
        "//engine/broker/transactions:transaction_metadata",
        "//engine/broker/transactions:transaction_rules",
        "//engine/broker/transactions:transaction_table",
        "//engine/metrics:exposition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_fuzz(
    name = "transaction_record_fuzz",
    srcs = ["transaction_record_fuzz.cc"],
    deps = [
        ":test_coordinator",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "cluster_channel_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/transactions/channel:channel_protocols",
        "//engine/broker/transactions/channel:cluster_transaction_channel",
        "//engine/broker/nodes:peer_queue",
        "//proto:metadata_records",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tools/third_party:absl",
    ],
)
