load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//tests/simulation:__pkg__"])

gyre_cc_library(
    name = "clients",
    testonly = True,
    srcs = ["clients.cc"],
    hdrs = ["clients.h"],
    deps = [
        ":ledger",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:fetch",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto:produce",
        "//tests/simulation:sim_seeds",
        "//tests/simulation:sim_workload",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "cluster_run",
    testonly = True,
    srcs = ["cluster_run.cc"],
    hdrs = ["cluster_run.h"],
    deps = [
        ":clients",
        ":faults",
        ":kraft_cluster",
        ":ledger",
        ":routed_client",
        "//engine/broker/config:cluster_config",
        "//tests/simulation:sim_seeds",
        "//tests/simulation/groups:groups_workload",
        "//tests/simulation/groups:share_clients",
        "//tests/simulation/transactions:producer",
        "//tests/simulation/transactions:readers",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "faults",
    testonly = True,
    srcs = ["faults.cc"],
    hdrs = ["faults.h"],
    deps = [
        ":kraft_cluster",
        "//engine/base:random",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "kraft_cluster",
    testonly = True,
    srcs = ["kraft_cluster.cc"],
    hdrs = ["kraft_cluster.h"],
    deps = [
        ":ledger",
        ":sim_quorum",
        "//engine/broker/config:cluster_config",
        "//tests/simulation:sim_cluster",
        "//tests/simulation/groups:groups_workload",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "ledger",
    testonly = True,
    srcs = ["ledger.cc"],
    hdrs = ["ledger.h"],
    deps = [
        "//engine/record:record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "partition_rules",
    testonly = True,
    srcs = ["partition_rules.cc"],
    hdrs = ["partition_rules.h"],
    deps = [
        "//engine/broker/metadata:metadata_image",
    ],
)

gyre_cc_library(
    name = "quorum_log",
    testonly = True,
    srcs = ["quorum_log.cc"],
    hdrs = ["quorum_log.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/controller:snapshot_format",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:metadata_image",
        "//engine/record:batch_builder",
        "//proto:data_messages",
        "//proto:fetch",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "routed_client",
    testonly = True,
    srcs = ["routed_client.cc"],
    hdrs = ["routed_client.h"],
    deps = [
        ":quorum_log",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/broker/metadata:topic_name",
        "//proto:fetch",
        "//proto:frame",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto:produce",
        "//proto:share_api",
        "//proto/wire:codec",
        "//tests/simulation:sim_host",
        "//tests/simulation:sim_workload",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_controller",
    testonly = True,
    srcs = ["sim_controller.cc"],
    hdrs = ["sim_controller.h"],
    deps = [
        ":partition_rules",
        ":quorum_log",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_record",
        "//proto:controller_api",
        "//proto:create_topics",
        "//proto:metadata_records",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_quorum",
    testonly = True,
    srcs = ["sim_quorum.cc"],
    hdrs = ["sim_quorum.h"],
    deps = [
        ":quorum_log",
        ":sim_controller",
        "//engine/base:clock",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/broker/metadata:metadata_record",
        "//engine/concurrent:thread_runner",
        "//proto:api_info",
        "//proto:api_versions",
        "//proto:controller_api",
        "//proto:data_messages",
        "//proto:fetch",
        "//proto:frame",
        "//proto:metadata_records",
        "//proto/wire:codec",
        "//tests/simulation:sim_host",
        "//tests/simulation:sim_network",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)
