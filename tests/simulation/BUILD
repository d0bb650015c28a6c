load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "sim_network",
    testonly = True,
    srcs = ["sim_network.cc"],
    hdrs = ["sim_network.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":sim_host",
        "//engine/base:io_result",
        "//engine/base:random",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sim_ring",
    testonly = True,
    srcs = ["sim_ring.cc"],
    hdrs = ["sim_ring.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":sim_network",
        "//engine/base:random",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_scheduler",
    testonly = True,
    srcs = ["sim_scheduler.cc"],
    hdrs = ["sim_scheduler.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":sim_host",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/concurrent:thread_runner",
    ],
)

gyre_cc_test(
    name = "sim_network_test",
    deps = [":sim_network"],
)

gyre_cc_test(
    name = "sim_ring_test",
    deps = [
        ":sim_ring",
        ":sim_scheduler",
        "//engine/fs:fault_injecting_file_system",
        "//engine/fs:file_io",
        "//engine/uring:file_ring",
    ],
)

gyre_cc_library(
    name = "sim_server",
    testonly = True,
    srcs = ["sim_server.cc"],
    hdrs = ["sim_server.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":sim_network",
        ":sim_ring",
        ":sim_scheduler",
        "//engine/base:manual_clock",
        "//engine/memory:buffer_allocator",
        "//engine/memory:large_ranges",
        "//engine/memory:memory_pool",
        "//engine/memory:slab_pool",
        "//engine/metrics:metric_registry",
        "//engine/network:login_options",
        "//engine/network:network_metrics",
        "//engine/network/accept:acceptor",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:connection_info",
        "//engine/network/connection:connection_quotas",
        "//engine/network/processor",
        "//engine/network/processor:control_mailbox",
        "//engine/network/processor:processor_seat",
        "//engine/network/request",
        "//engine/network/request:request_handler_pool",
        "//engine/network/request:request_metrics",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_answers",
    testonly = True,
    hdrs = ["sim_answers.h"],
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_file",
    testonly = True,
    hdrs = ["sim_file.h"],
    deps = [
        "//engine/fs:fault_injecting_file_system",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_seeds",
    testonly = True,
    hdrs = ["sim_seeds.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//tests:sanitized",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_repeat",
    testonly = True,
    hdrs = ["sim_repeat.h"],
    deps = [
        ":sim_seeds",
        "//tools/third_party:gmock",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_run",
    testonly = True,
    hdrs = ["sim_run.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":sim_network",
        ":sim_scheduler",
        ":sim_server",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "echo_simulation_test",
    size = "large",
    deps = [
        ":sim_answers",
        ":sim_file",
        ":sim_pipeline",
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/base:endian",
        "//engine/fs:fault_injecting_file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "mixed_simulation_test",
    size = "large",
    deps = [
        ":sim_file",
        ":sim_pipeline",
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/base:endian",
        "//engine/fs:fault_injecting_file_system",
        "//tests/integration:clear_stream",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "requests_simulation_test",
    size = "large",
    deps = [
        ":sim_answers",
        ":sim_pipeline",
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/base:endian",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "zero_copy_simulation_test",
    size = "medium",
    deps = [
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/base:endian",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_broker",
    testonly = True,
    srcs = ["sim_broker.cc"],
    hdrs = ["sim_broker.h"],
    deps = [
        ":sim_host",
        ":sim_network",
        ":sim_platform",
        ":sim_scheduler",
        ":sim_server",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/assembly:assembly_options",
        "//engine/broker/assembly:broker_assembly",
        "//engine/broker/assembly:broker_lifecycle",
        "//engine/fs:fault_injecting_file_system",
        "//engine/metrics:metric_registry",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_client",
    testonly = True,
    hdrs = ["sim_client.h"],
    deps = [
        ":sim_network",
        "//engine/base:endian",
        "//proto:frame",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "broker_simulation_test",
    size = "large",
    deps = [
        ":sim_broker",
        ":sim_client",
        ":sim_seeds",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:create_topics",
        "//proto:fetch",
        "//proto:produce",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "quota_simulation_test",
    size = "medium",
    deps = [
        ":sim_network",
        ":sim_ring",
        ":sim_scheduler",
        ":sim_seeds",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/network:network_metrics",
        "//engine/network/accept:intake",
        "//engine/network/connection:connection_quotas",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "produce_pipelining_simulation_test",
    size = "large",
    deps = [
        ":sim_broker",
        ":sim_client",
        ":sim_seeds",
        "//engine/base:endian",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:create_topics",
        "//proto:fetch",
        "//proto:produce",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "push_simulation_test",
    size = "medium",
    deps = [
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/network/push:connection_handler",
        "//engine/network/push:connection_set",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "login_simulation_test",
    deps = [
        ":sim_answers",
        ":sim_network",
        ":sim_scheduler",
        ":sim_server",
        "//engine/base:limits",
        "//engine/base:manual_clock",
        "//engine/network/request:login",
        "//engine/network/request:request_handler",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sim_host",
    testonly = True,
    visibility = ["//tests:__subpackages__"],
    hdrs = ["sim_host.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "sim_platform",
    testonly = True,
    srcs = ["sim_platform.cc"],
    hdrs = ["sim_platform.h"],
    deps = [
        ":sim_network",
        ":sim_ring",
        ":sim_scheduler",
        ":sim_server",
        "//engine/base:random",
        "//engine/broker/assembly:broker_platform",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sim_pipeline",
    testonly = True,
    hdrs = ["sim_pipeline.h"],
    deps = [
        ":sim_answers",
        ":sim_network",
        "//engine/base:random",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "sim_scheduler_test",
    deps = [
        ":sim_scheduler",
        "//engine/base:manual_clock",
    ],
)

gyre_cc_test(
    name = "connector_simulation_test",
    deps = [
        ":sim_answers",
        ":sim_ring",
        ":sim_run",
        ":sim_seeds",
        ":sim_server",
        "//engine/network:connector",
        "//engine/network:endpoint",
        "//engine/network:host_addresses",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sim_workload",
    testonly = True,
    srcs = ["sim_workload.cc"],
    hdrs = ["sim_workload.h"],
    visibility = ["//tests/simulation:__subpackages__"],
    deps = [
        ":sim_client",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/concurrent:thread_runner",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:create_topics",
        "//proto:fetch",
        "//proto:find_coordinator",
        "//proto:group_api",
        "//proto:list_offsets",
        "//proto:produce",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "sim_cluster",
    testonly = True,
    srcs = ["sim_cluster.cc"],
    hdrs = ["sim_cluster.h"],
    visibility = ["//tests/simulation:__subpackages__"],
    deps = [
        ":sim_broker",
        ":sim_seeds",
        ":sim_workload",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/fs:fault_injecting_file_system",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "assembly_simulation_test",
    size = "medium",
    deps = [
        ":sim_broker",
        ":sim_cluster",
        ":sim_repeat",
        ":sim_seeds",
        ":sim_workload",
        "//engine/fs:fault_injecting_file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "transactions_simulation_test",
    size = "medium",
    deps = [
        ":sim_cluster",
        ":sim_repeat",
        ":sim_seeds",
        "//engine/broker/transactions:transaction_table",
        "//tests:sanitized",
        "//tests/simulation/transactions:run",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "groups_simulation_test",
    size = "medium",
    deps = [
        ":sim_cluster",
        ":sim_repeat",
        ":sim_seeds",
        "//engine/broker/config:config_resource",
        "//proto:admin_api",
        "//tests:sanitized",
        "//tests/simulation/groups:groups_workload",
        "//tests/simulation/groups:share_clients",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "cluster_simulation_test",
    size = "large",
    deps = [
        ":sim_repeat",
        ":sim_seeds",
        "//tests:sanitized",
        "//tests/simulation/cluster:cluster_run",
        "//tools/third_party:absl",
    ],
)
