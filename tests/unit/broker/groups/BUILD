load("//tools/bazel:defs.bzl", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "groups_test",
    srcs = [
        "group_types_test.cc",
        "membership_test.cc",
        "moving_coordinators_test.cc",
        "offsets_test.cc",
        "offsets_topic_test.cc",
        "transactional_offsets_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":group_test_broker",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/coordinator:shard_writer",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_records",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//engine/record:batch_builder",
        "//proto:admin_api",
        "//proto:controller_api",
        "//proto:coordinator_records",
        "//proto:data_messages",
        "//proto:find_coordinator",
        "//proto:group_api",
        "//proto:init_producer_id",
        "//proto:metadata_records",
        "//proto:share_api",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_fuzz(
    name = "group_record_fuzz",
    srcs = ["group_record_fuzz.cc"],
    deps = [
        ":record_check",
        "//tests/fuzz:drawn_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "group_model_test",
    tags = ["notsan"],
    deps = [
        ":record_check",
        ":table_host",
        "//engine/base:random",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups:group_records",
        "//proto:data_messages",
        "//proto:group_api",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "group_simulation_test",
    tags = ["notsan"],
    deps = [
        ":group_test_broker",
        "//engine/base:random",
        "//engine/broker/groups:group_coordinator",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_test_broker",
    testonly = True,
    hdrs = ["group_test_broker.h"],
    visibility = ["//tests/unit/broker:__subpackages__"],
    deps = [
        "//proto:delete_topics",
        "//proto:find_coordinator",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "record_check",
    testonly = True,
    hdrs = ["record_check.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":table_host",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "table_host",
    testonly = True,
    hdrs = ["table_host.h"],
    deps = [
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/groups:group_table",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_record",
        "//proto:metadata_records",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "group_memory_test",
    tags = ["notsan"],
    deps = [
        ":table_host",
        "//engine/broker/coordinator:coordinator_memory",
        "//proto:group_api",
        "//proto:transaction_api",
    ],
)

gyre_cc_library(
    name = "share_host",
    testonly = True,
    hdrs = ["share_host.h"],
    deps = [
        "//engine/base:random",
        "//engine/broker/groups:group_table",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/share/channel:share_state_channel",
        "//proto:share_api",
        "//proto/wire:error_code",
        "//tests/unit/broker/consumer_groups:test_topics",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "share_membership_test",
    srcs = [
        "share_group_test.cc",
        "share_model_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":record_check",
        ":share_host",
        "//engine/base:random",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups:group_records",
        "//engine/broker/groups/share:share_group",
        "//engine/broker/groups/share:simple_assignor",
        "//proto:coordinator_records",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
    ],
)
