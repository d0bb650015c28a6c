load("//tools/bazel:defs.bzl", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "pruned_table",
    testonly = True,
    hdrs = ["pruned_table.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/share/state:share_state_table",
        "//proto/wire:error_code",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "share_state_test",
    srcs = [
        "share_coordinator_test.cc",
        "share_peers_test.cc",
        "share_state_table_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":pruned_table",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/share/channel:broker_share_channel",
        "//engine/broker/share/channel:share_peers",
        "//engine/broker/share/state:share_records",
        "//engine/broker/share/state:share_state_messages",
        "//engine/broker/share/state:share_state_table",
        "//engine/broker/share/state:state_fields",
        "//engine/broker/share/state:state_merge",
        "//engine/storage/cleaning:log_cleaner",
        "//proto:delete_topics",
        "//proto:find_coordinator",
        "//proto:list_offsets",
        "//proto:metadata_records",
        "//proto:share_api",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tools/third_party:absl",
    ],
)

gyre_cc_fuzz(
    name = "share_records_fuzz",
    srcs = ["share_records_fuzz.cc"],
    deps = [
        ":pruned_table",
        "//engine/broker/share/state:share_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
