load("//tools/bazel:defs.bzl", "gyre_cc_library")

# The thread that serves connections, by subject, and the pool of them.

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "control_mailbox",
    srcs = ["control_mailbox.cc"],
    hdrs = ["control_mailbox.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//engine/network:server_options",
        "//engine/network/connection:connection_info",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "processor_intakes",
    srcs = ["processor_intakes.cc"],
    hdrs = ["processor_intakes.h"],
    deps = [
        ":processor_seat",
        "//engine/network:network_metrics",
        "//engine/network/accept:intake",
        "//engine/network/accept:listen_socket_handover",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:new_connection",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "receive_buffers",
    srcs = ["receive_buffers.cc"],
    hdrs = ["receive_buffers.h"],
    deps = [
        "//engine/memory:buffer",
        "//engine/network/push:scarce_buffer_owner",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "response_budget",
    hdrs = ["response_budget.h"],
)

gyre_cc_library(
    name = "memory_victims",
    srcs = ["memory_victims.cc"],
    hdrs = ["memory_victims.h"],
    deps = [
        ":response_budget",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "processor_seat",
    srcs = ["processor_seat.cc"],
    hdrs = ["processor_seat.h"],
    deps = [
        ":receive_buffers",
        "//engine/base:limits",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:mpsc_queue",
        "//engine/concurrent:notify_batch",
        "//engine/metrics:counter",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/accept:listen_socket_handover",
        "//engine/network/connection:new_connection",
        "//engine/network/request",
        "//engine/uring:ring",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "processor_pool",
    srcs = ["processor_pool.cc"],
    hdrs = ["processor_pool.h"],
    deps = [
        ":control_mailbox",
        ":processor",
        ":processor_intakes",
        ":processor_seat",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:poll_until",
        "//engine/concurrent:thread_runner",
        "//engine/memory:headroom",
        "//engine/network:server_options",
        "//engine/network/accept:processor_set",
        "//engine/network/request:resize_rule",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "processor",
    srcs = ["processor.cc"],
    hdrs = ["processor.h"],
    deps = [
        ":close_log",
        ":closer",
        ":connection_driver",
        ":connection_lister",
        ":control_mailbox",
        ":deadlines",
        ":dispatcher",
        ":drain",
        ":memory_shortage",
        ":migrator",
        ":processor_intakes",
        ":processor_seat",
        ":receiver",
        ":request_memory",
        ":responder",
        ":response_memory",
        ":run_handover",
        ":stream_receiver",
        ":turn",
        "//engine/base:thread_owner",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_closer",
        "//engine/fs:write_plug",
        "//engine/memory:large_ranges",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:new_connection",
        "//engine/network/connection:push_sender",
        "//engine/network/connection:response_sender",
        "//engine/network/request",
        "//engine/network/request:login",
        "//engine/network/request:request_handler",
        "//engine/network/request:request_metrics",
        "//engine/uring:completion",
        "//engine/uring:inline_writer",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "shared_pushes",
    srcs = ["shared_pushes.cc"],
    hdrs = ["shared_pushes.h"],
    deps = [
        ":memory_victims",
        "//engine/memory:buffer",
        "//engine/network/connection:connection_table",
        "//engine/network/request",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stream_states",
    srcs = ["stream_states.cc"],
    hdrs = ["stream_states.h"],
    deps = [
        ":login_limits",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:slot_stream",
    ],
)

gyre_cc_library(
    name = "response_memory",
    srcs = ["response_memory.cc"],
    hdrs = [
        "answer_memory.h",
        "response_memory.h",
    ],
    deps = [
        ":close_log",
        ":connection_driver",
        ":login_limits",
        ":memory_shortage",
        ":memory_victims",
        ":response_budget",
        ":shared_pushes",
        ":slot_steps",
        ":stream_states",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/concurrent:thread_runner",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:slot_stream",
        "//engine/network/request",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "close_log",
    srcs = ["close_log.cc"],
    hdrs = ["close_log.h"],
    deps = [
        ":turn",
        "//engine/base:log_every",
        "//engine/network/connection:connection_table",
        "//engine/network/request",
        "//engine/network/request:request_metrics",
        "//engine/network/request:requester_text",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "closer",
    srcs = ["closer.cc"],
    hdrs = ["closer.h"],
    deps = [
        ":close_log",
        ":connection_driver",
        ":deadlines",
        ":dispatcher",
        ":processor_seat",
        ":receiver",
        ":request_memory",
        ":responder",
        ":response_memory",
        ":run_handover",
        ":slot_steps",
        ":turn",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:new_connection",
        "//engine/network/connection:push_sender",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "connection_lister",
    srcs = ["connection_lister.cc"],
    hdrs = ["connection_lister.h"],
    deps = [
        ":control_mailbox",
        ":login_limits",
        ":turn",
        "//engine/network/connection:connection_table",
    ],
)

gyre_cc_library(
    name = "deadlines",
    srcs = ["deadlines.cc"],
    hdrs = ["deadlines.h"],
    deps = [
        ":close_log",
        ":connection_driver",
        ":login_limits",
        ":receiver",
        ":slot_steps",
        ":turn",
        "//engine/concurrent:thread_runner",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/request",
        "//engine/timer:timing_wheel",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "dispatcher",
    srcs = ["dispatcher.cc"],
    hdrs = ["dispatcher.h"],
    deps = [
        ":close_log",
        ":connection_driver",
        ":frame_cursor",
        ":login_limits",
        ":processor_seat",
        ":receiver",
        ":request_memory",
        ":responder",
        ":response_memory",
        ":run_clock",
        ":run_handover",
        ":slot_steps",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/network:frame_decoder",
        "//engine/network:frame_parse",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:network_receive",
        "//engine/network/request",
        "//engine/network/request:request_handler",
        "//engine/network/request:send_buffer",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "drain",
    srcs = ["drain.cc"],
    hdrs = ["drain.h"],
    deps = [
        ":connection_driver",
        ":deadlines",
        ":dispatcher",
        ":slot_steps",
        ":turn",
        "//engine/concurrent:thread_runner",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_table",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "frame_cursor",
    hdrs = ["frame_cursor.h"],
    deps = [
        "//engine/memory:buffer",
        "//engine/memory:large_ranges",
        "//engine/network:checked_verdict",
        "//engine/network:frame_decoder",
        "//engine/network:frame_parse",
        "//engine/network:stateful_decoder",
        "//engine/network/connection:connection_table",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "login_limits",
    hdrs = ["login_limits.h"],
    deps = [
        "//engine/concurrent:thread_runner",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
    ],
)

gyre_cc_library(
    name = "memory_shortage",
    hdrs = ["memory_shortage.h"],
    deps = [
        ":turn",
        "//engine/concurrent:thread_runner",
        "//engine/network/request:heap_trim",
    ],
)

gyre_cc_library(
    name = "migrator",
    srcs = ["migrator.cc"],
    hdrs = ["migrator.h"],
    deps = [
        ":closer",
        ":connection_driver",
        ":deadlines",
        ":dispatcher",
        ":processor_seat",
        ":request_memory",
        ":responder",
        ":response_memory",
        ":turn",
        "//engine/network:network_metrics",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:new_connection",
        "//engine/network/connection:push_sender",
        "//engine/network/request",
    ],
)

gyre_cc_library(
    name = "quick_acks",
    srcs = ["quick_acks.cc"],
    hdrs = ["quick_acks.h"],
    deps = [
        ":receive_marks",
        ":turn",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_table",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "receive_delays",
    srcs = ["receive_delays.cc"],
    hdrs = ["receive_delays.h"],
    deps = [
        ":receive_marks",
        "//engine/base:ref_ptr",
        "//engine/concurrent:inline_lane",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:slot_stream",
        "//engine/network/request:receive_delay",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "receive_gate",
    srcs = ["receive_gate.cc"],
    hdrs = ["receive_gate.h"],
    deps = [
        ":connection_driver",
        ":request_memory",
        ":response_memory",
        ":slot_steps",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/concurrent:thread_runner",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/stream",
    ],
)

gyre_cc_library(
    name = "receive_marks",
    srcs = ["receive_marks.cc"],
    hdrs = ["receive_marks.h"],
    deps = [
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/concurrent:thread_runner",
        "//engine/network/connection:slot_stream",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "receiver",
    srcs = ["receiver.cc"],
    hdrs = ["receiver.h"],
    deps = [
        ":connection_driver",
        ":login_limits",
        ":quick_acks",
        ":receive_buffers",
        ":receive_delays",
        ":receive_gate",
        ":receive_marks",
        ":request_memory",
        ":response_budget",
        ":response_memory",
        ":slot_steps",
        ":stream_receiver",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/memory:buffer",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:network_receive",
        "//engine/uring:completion",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "request_memory",
    srcs = ["request_memory.cc"],
    hdrs = ["request_memory.h"],
    deps = [
        ":close_log",
        ":connection_driver",
        ":login_limits",
        ":memory_shortage",
        ":memory_victims",
        ":processor_seat",
        ":slot_steps",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/base:limits",
        "//engine/base:object_pool",
        "//engine/concurrent:thread_runner",
        "//engine/memory:buffer",
        "//engine/memory:large_ranges",
        "//engine/memory:memory_pool",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:network_receive",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "responder",
    srcs = ["responder.cc"],
    hdrs = ["responder.h"],
    deps = [
        ":close_log",
        ":connection_driver",
        ":receive_delays",
        ":response_memory",
        ":slot_steps",
        ":turn",
        "//engine/base:intrusive_list",
        "//engine/base:object_pool",
        "//engine/memory:buffer_allocator",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:push_sender",
        "//engine/network/connection:response_sender",
        "//engine/network/request",
        "//engine/network/request:request_metrics",
        "//engine/network/request:send_buffer",
        "//engine/network/request:slow_request_log",
        "//engine/uring:completion",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "run_clock",
    hdrs = ["run_clock.h"],
    deps = ["//engine/base:clock"],
)

gyre_cc_library(
    name = "run_handover",
    srcs = ["run_handover.cc"],
    hdrs = ["run_handover.h"],
    deps = [
        ":connection_driver",
        ":processor_seat",
        "//engine/base:intrusive_list",
        "//engine/network:network_metrics",
        "//engine/network:request_lane",
        "//engine/network/connection:connection_table",
        "//engine/network/request",
    ],
)

gyre_cc_library(
    name = "connection_driver",
    hdrs = [
        "connection_driver.h",
        "settler.h",
    ],
    deps = ["//engine/network/connection:connection_table"],
)

gyre_cc_library(
    name = "slot_steps",
    hdrs = ["slot_steps.h"],
    deps = [
        "//engine/base:intrusive_list",
        "//engine/network/connection:connection_table",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "turn",
    hdrs = ["turn.h"],
)

gyre_cc_library(
    name = "stream_receiver",
    srcs = ["stream_receiver.cc"],
    hdrs = ["stream_receiver.h"],
    deps = [
        ":close_log",
        ":receive_buffers",
        ":request_memory",
        ":response_budget",
        "//engine/base:limits",
        "//engine/concurrent:mpsc_queue",
        "//engine/memory:buffer",
        "//engine/memory:slab_pool",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:network_receive",
        "//engine/network/connection:slot_stream",
        "//engine/network/request:login",
        "//engine/network/stream",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
