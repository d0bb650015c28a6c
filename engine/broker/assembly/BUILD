load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "assembly_options",
    hdrs = ["assembly_options.h"],
    deps = [
        "//engine/broker:broker_options",
        "//engine/broker/config:server_defaults",
        "//engine/network:server_options",
        "//engine/storage/direct:write_config",
    ],
)

gyre_cc_library(
    name = "broker_lifecycle",
    srcs = ["broker_lifecycle.cc"],
    hdrs = ["broker_lifecycle.h"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "broker_platform",
    hdrs = ["broker_platform.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:continuation",
        "//engine/concurrent:thread_factory",
        "//engine/fs:file_io",
        "//engine/memory:buffer_allocator",
        "//engine/network:endpoint",
        "//engine/network:server_options",
        "//engine/network/connection:connection_quotas",
        "//engine/network/request:request_handler",
        "//engine/uring:file_ring",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "periodic_work",
    srcs = ["periodic_work.cc"],
    hdrs = ["periodic_work.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:continuation",
        "//engine/timer",
    ],
)

gyre_cc_library(
    name = "broker_assembly",
    srcs = ["broker_assembly.cc"],
    hdrs = ["broker_assembly.h"],
    deps = [
        ":assembly_options",
        ":broker_lifecycle",
        ":broker_platform",
        ":member_driver",
        ":periodic_work",
        "//engine/base:status_macros",
        "//engine/broker",
        "//engine/broker/api:broker_lanes",
        "//engine/broker/config:security_protocol",
        "//engine/broker/directories:replica_mover",
        "//engine/broker/handlers:apis",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/quotas:quota_rules",
        "//engine/broker/security/sasl:sasl_settings",
        "//engine/broker/sources:cluster_member",
        "//engine/concurrent:thread_factory",
        "//engine/concurrent:thread_priority",
        "//engine/fs:removed_file",
        "//engine/metrics:metric_registry",
        "//engine/network:memory_plan",
        "//engine/record:codec_memory",
        "//engine/storage/cleaning:cleaner_threads",
        "//engine/storage/directory:directory_set",
        "//engine/storage/log:write_path",
        "//engine/storage/open_files:block_reclaimer",
        "//engine/timer",
        "//engine/uring:file_ring",
        "//engine/uring:ring_metrics",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "kernel_platform",
    srcs = ["kernel_platform.cc"],
    hdrs = ["kernel_platform.h"],
    deps = [
        ":broker_platform",
        "//engine/base:status_macros",
        "//engine/network:socket_server",
        "//engine/network/accept:listen_socket",
        "//engine/storage/wal:lazy_syncs",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "node_threads",
    srcs = ["node_threads.cc"],
    hdrs = ["node_threads.h"],
    deps = [
        ":assembly_options",
        ":broker_platform",
        "//engine/base:status_macros",
        "//engine/broker/nodes:node_client",
        "//engine/broker/nodes:node_link",
        "//engine/broker/nodes:node_metrics",
        "//engine/concurrent:thread_factory",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster_id_probe",
    srcs = ["cluster_id_probe.cc"],
    hdrs = ["cluster_id_probe.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/config:broker_config",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:mutex",
        "//engine/storage/directory:data_directory",
        "//proto:describe_cluster",
        "//proto/wire:endpoint_type",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "member_driver",
    srcs = ["member_driver.cc"],
    hdrs = ["member_driver.h"],
    deps = [
        ":assembly_options",
        ":broker_lifecycle",
        ":broker_platform",
        ":cluster_id_probe",
        ":node_threads",
        "//engine/base:status_macros",
        "//engine/broker/nodes:node_metrics",
        "//engine/broker/quorum:quorum_status",
        "//engine/broker/sources:cluster_member",
        "//engine/broker/sources:member_health",
        "//engine/concurrent:thread_factory",
        "//engine/metrics:metric_registry",
        "//engine/storage/directory:directory_set",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
