load("//tools/bazel:defs.bzl", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "consumer_groups_test",
    srcs = [
        "classic_member_test.cc",
        "consumer_heartbeat_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":classic_bytes_check",
        ":consumer_bytes",
        ":consumer_group_fixture",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups/consumer:regex_scan",
        "//engine/broker/metadata:metadata_record",
        "//proto:metadata_records",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "consumer_model_test",
    tags = ["notsan"],
    deps = [
        ":model_consumers",
        "//engine/broker/groups:group_table",
        "//tests/simulation:sim_seeds",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "classic_bytes_fuzz",
    srcs = ["classic_bytes_fuzz.cc"],
    deps = [
        ":classic_bytes_check",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "classic_bytes_check",
    testonly = True,
    hdrs = ["classic_bytes_check.h"],
    deps = [
        ":consumer_bytes",
        ":test_topics",
        "//engine/broker/groups/consumer:consumer_group",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "consumer_bytes",
    testonly = True,
    hdrs = ["consumer_bytes.h"],
    deps = [
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups:group_messages",
        "//proto:data_messages",
    ],
)

gyre_cc_library(
    name = "consumer_group_fixture",
    testonly = True,
    hdrs = ["consumer_group_fixture.h"],
    deps = [
        ":test_topics",
        "//engine/broker/groups/consumer:consumer_group",
        "//proto:group_api",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "model_consumers",
    testonly = True,
    hdrs = ["model_consumers.h"],
    deps = [
        ":consumer_bytes",
        ":test_topics",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups:group_table",
        "//engine/broker/groups/consumer:consumer_group",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "test_topics",
    testonly = True,
    hdrs = ["test_topics.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_record",
        "//proto:metadata_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
