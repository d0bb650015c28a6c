load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "network_harness",
    testonly = True,
    srcs = ["network_harness.cc"],
    hdrs = ["network_harness.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:endian",
        "//engine/base:unique_fd",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/metrics:metric_registry",
        "//engine/network/request:request_handler",
        "//engine/network:socket_server",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "open_descriptors",
    testonly = True,
    hdrs = ["open_descriptors.h"],
    visibility = ["//tests:__subpackages__"],
)

gyre_cc_library(
    name = "network_modes",
    testonly = True,
    hdrs = ["network_modes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":network_harness",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "counting_allocator",
    testonly = True,
    srcs = ["counting_allocator.cc"],
    hdrs = ["counting_allocator.h"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_test(
    name = "fairness_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "pipelining_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "pipelined_run_test",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/base:clock",
        "//engine/network:frame_decoder",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "inline_write_test",
    deps = [
        ":network_harness",
        "//engine/fs:write_plug",
        "//engine/uring:file_ring",
        "//tests/unit/uring:uring_test_util",
    ],
)

gyre_cc_test(
    name = "large_frame_test",
    deps = [
        ":network_harness",
        "//engine/concurrent:poll_until",
    ],
)

gyre_cc_test(
    name = "quick_ack_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/base:manual_clock",
        "//engine/network:socket_server",
        "//engine/network/processor:quick_acks",
    ],
)

gyre_cc_test(
    name = "receive_delay_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/base:manual_clock",
        "//engine/base:ref_ptr",
        "//engine/network:socket_server",
        "//engine/network/processor:quick_acks",
        "//engine/network/request:receive_delay",
        "//tests/integration/push:push_harness",
    ],
)

gyre_cc_test(
    name = "throttle_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "network_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        ":open_descriptors",
        "//engine/base:endian",
        "//engine/network:socket_server",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "memory_contract_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/memory:buffer_allocator",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "memory_attack_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/base:unique_fd",
        "//engine/network:socket_server",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "request_times_test",
    deps = [
        ":network_harness",
        "//engine/base:manual_clock",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "network_close_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/network:socket_server",
        "//tests/unit/uring:uring_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "network_limits_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":network_modes",
        "//engine/base:manual_clock",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "connection_quota_test",
    size = "medium",
    deps = [
        ":network_harness",
        ":open_descriptors",
        "//engine/base:unique_fd",
        "//engine/concurrent:mutex",
        "//engine/network/connection:connection_quotas",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "listener_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "allocation_test",
    size = "medium",
    joined = False,  # It replaces the allocator.
    deps = [
        ":counting_allocator",
        ":network_harness",
        "//engine/base:endian",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer_allocator",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "append_allocation_test",
    joined = False,  # It replaces the allocator.
    deps = [
        ":counting_allocator",
        "//engine/fs:file_system",
        "//tests/unit/storage:storage_test_util",
        "//tests/unit/storage/producers:producer_batches",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "broker_allocation_test",
    size = "medium",
    joined = False,  # It replaces the allocator.
    deps = [
        ":counting_allocator",
        ":broker_harness",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "connector_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:clock",
        "//engine/base:unique_fd",
        "//engine/network:connector",
        "//engine/network:frame_decoder",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "admin_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/admin:admin_server",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "network_control_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:manual_clock",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "live_options_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/network:frame_decoder",
        "//engine/network:memory_plan",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "network_resize_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:manual_clock",
        "//engine/concurrent:mutex",
        "//engine/network:socket_server",
        "//tests:sanitized",
        "//tests/unit/concurrent:no_more_threads",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "file_transfer_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "clear_stream",
    testonly = True,
    hdrs = ["clear_stream.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/network/stream",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "shared_probes_test",
    deps = [
        ":clear_stream",
        ":network_harness",
        "//engine/network/stream",
    ],
)

gyre_cc_test(
    name = "examples_test",
    data = [
        "//tools/examples:echo_server",
        "//tools/examples:http_file_server",
        "//tools/examples:kv_server",
    ],
    deps = [
        ":network_harness",
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "broker_harness",
    testonly = True,
    hdrs = ["broker_harness.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:unique_fd",
        "//engine/fs:file_system",
        "//engine/record:batch_builder",
        "//proto:create_topics",
        "//proto:fetch",
        "//proto:frame",
        "//proto:produce",
        "//proto/wire:codec",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "damage_test",
    size = "medium",
    deps = [
        ":broker_harness",
        "//engine/broker",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//proto:produce",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "broker_test",
    size = "medium",
    deps = [
        ":broker_harness",
        "//engine/broker",
        "//engine/record:record",
        "//engine/record:record_batch",
        "//proto:api_versions",
        "//proto:delete_topics",
        "//proto:list_offsets",
        "//proto:metadata",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "load_harness",
    testonly = True,
    srcs = ["load_harness.cc"],
    hdrs = [
        "load_coordinator.h",
        "load_harness.h",
    ],
    visibility = ["//tests/integration:__subpackages__"],
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//engine/concurrent:mutex",
        "//engine/record:record_batch",
        "//proto:api_versions",
        "//proto:create_topics",
        "//proto:fetch",
        "//proto:find_coordinator",
        "//proto:frame",
        "//proto:group_api",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto:metadata",
        "//proto:produce",
        "//proto/wire:error_code",
        "//tools/load:options",
        "//tools/load:result",
        "//tools/load:run",
        "//tools/load:scenario",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "load_echo_test",
    size = "medium",
    deps = [
        ":load_harness",
        ":network_harness",
        "//tools/load/report:table",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "load_kafka_test",
    size = "medium",
    deps = [
        ":load_harness",
        "//engine/base:random",
        "//tools/load/report:html",
        "//tools/load/report:json",
        "//tools/load/report:table",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "zero_copy_test",
    size = "medium",
    deps = [
        ":network_harness",
        "//engine/base:endian",
        "//engine/network:endpoint",
        "//engine/network:socket_server",
        "//engine/network/connection:zero_copy",
        "//engine/uring:features",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "small_window_test",
    size = "medium",
    joined = False,  # It needs the kernel's tcp_info, which clashes with the C library's.
    deps = [
        ":network_harness",
        "//engine/base:clock",
        "//engine/network:connector",
        "//engine/network:endpoint",
        "//engine/network/accept:listen_socket",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)
