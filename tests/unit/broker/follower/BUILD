load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "model_leader",
    testonly = True,
    srcs = ["model_leader.cc"],
    hdrs = ["model_leader.h"],
    deps = [
        "//engine/base:endian",
        "//engine/record:batch_builder",
        "//proto:fetch",
        "//proto:list_offsets",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "follower_fixture",
    testonly = True,
    srcs = ["follower_fixture.cc"],
    hdrs = ["follower_fixture.h"],
    deps = [
        ":model_leader",
        "//engine/broker/config:broker_config",
        "//engine/broker/follower:replica_fetchers",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/partitions:partition",
        "//engine/metrics:exposition",
        "//proto:fetch",
        "//proto:list_offsets",
        "//proto:metadata_records",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tests/unit/storage/wal:wal_fixture",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "replica_fetchers_test",
    tags = ["notsan"],
    deps = [
        ":follower_fixture",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/broker/follower:follower_session",
        "//engine/broker/follower:replica_fetchers",
        "//engine/storage/log:offset",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)
