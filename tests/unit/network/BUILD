load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "fake_ring",
    testonly = True,
    hdrs = ["fake_ring.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "connection_quotas_test",
    deps = [
        "//engine/network/connection:connection_quotas",
        "//engine/network:endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "connection_test",
    tags = ["notsan"],
    deps = [
        "//engine/network/connection:connection",
        "//engine/network/connection:mute_state",
    ],
)

gyre_cc_test(
    name = "connection_table_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:limits",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
    ],
)

gyre_cc_test(
    name = "endpoint_test",
    tags = ["notsan"],
    deps = ["//engine/network:endpoint"],
)

gyre_cc_test(
    name = "frame_decoder_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:endian",
        "//engine/network:frame_decoder",
    ],
)

gyre_cc_test(
    name = "connect_attempts_test",
    deps = ["//engine/network:connector"],
)

gyre_cc_test(
    name = "connector_input_test",
    deps = [
        "//engine/network:connector",
        "//engine/network:frame_decoder",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "connector_test",
    tags = ["notsan"],
    deps = [
        ":fake_ring",
        "//engine/base:clock",
        "//engine/network:connector",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "intake_test",
    tags = ["notsan"],
    deps = [
        ":fake_ring",
        "//engine/metrics:metric_registry",
        "//engine/network/accept:intake",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "listen_socket_test",
    deps = [
        "//engine/network/accept:listen_socket",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "mute_state_test",
    tags = ["notsan"],
    deps = ["//engine/network/connection:mute_state"],
)

gyre_cc_test(
    name = "network_receive_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:endian",
        "//engine/base:limits",
        "//engine/base:round_up",
        "//engine/memory:buffer",
        "//engine/network:frame_decoder",
        "//engine/network/connection:network_receive",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "output_queue_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:clock",
        "//engine/fs:file_system",
        "//engine/memory:memory_pool",
        "//engine/network/connection:output_queue",
        "//engine/network/request:request",
    ],
)

gyre_cc_test(
    name = "received_pieces_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/network/connection:network_receive",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "request_channel_test",
    deps = [
        "//engine/base:clock",
        "//engine/fs:file_system",
        "//engine/network/request:request",
        "//engine/network/request:request_handler_pool",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "request_handler_pool_test",
    deps = [
        "//tests/unit/concurrent:no_more_threads",
        "//engine/base:clock",
        "//engine/network/request:request",
        "//engine/network/request:request_handler_pool",
    ],
)

gyre_cc_test(
    name = "processor_set_test",
    deps = [
        "//engine/network/connection:new_connection",
        "//engine/network/accept:processor_set",
    ],
)

gyre_cc_test(
    name = "listener_overrides_test",
    tags = ["notsan"],
    deps = ["//engine/network:listener_overrides"],
)

gyre_cc_test(
    name = "response_sender_test",
    srcs = [
        "receive_marks_test.cc",
        "resident_ranges_test.cc",
        "response_sender_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":fake_ring",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/concurrent:thread_runner",
        "//engine/fs:fault_injecting_file_system",
        "//engine/memory:memory_pool",
        "//engine/memory:slab_pool",
        "//engine/metrics:metric_registry",
        "//engine/network/request:request",
        "//engine/network/connection:resident_ranges",
        "//engine/network/connection:response_sender",
        "//engine/network/processor:receive_marks",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "memory_victims_test",
    tags = ["notsan"],
    deps = [
        "//engine/network/connection:pace",
        "//engine/network/processor:memory_victims",
        "//engine/network/processor:response_budget",
    ],
)

gyre_cc_test(
    name = "memory_plan_test",
    tags = ["notsan"],
    deps = [
        "//engine/memory:memory_pool",
        "//engine/network:memory_plan",
        "//engine/network/processor:response_budget",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "server_options_test",
    tags = ["notsan"],
    deps = [
        "//engine/network:endpoint",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//engine/network/request:request_handler",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "requester_text_test",
    tags = ["notsan"],
    deps = [
        "//engine/network/request:request",
        "//engine/network/request:requester_text",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "released_network_names_test",
    tags = ["notsan"],
    deps = [
        "//engine/fs:file",
        "//engine/network/connection:push_sender",
        "//engine/network/connection:transport",
        "//engine/network/processor:connection_driver",
        "//engine/network/processor:response_memory",
        "//engine/network/push:push_router",
    ],
)
