load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "batch_filter_check",
    testonly = True,
    srcs = ["batch_filter_check.cc"],
    hdrs = ["batch_filter_check.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/record:record_batch",
        "//engine/storage/cleaning:batch_filter",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "batch_filter_fuzz",
    srcs = ["batch_filter_fuzz.cc"],
    deps = [":batch_filter_check"],
)

gyre_cc_library(
    name = "decode_check",
    testonly = True,
    srcs = ["decode_check.cc"],
    hdrs = ["decode_check.h"],
    deps = [
        "//proto:all_messages",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "decode_fuzz",
    srcs = ["decode_fuzz.cc"],
    deps = [":decode_check"],
)

# Writes the seeds of decode_fuzz into a directory.
gyre_cc_binary(
    name = "decode_seeds",
    testonly = True,
    srcs = ["decode_seeds.cc"],
    deps = [
        ":decode_check",
        "//proto:all_messages",
        "//tests/unit/proto:random_message",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "decode_replay_test",
    srcs = ["decode_replay_test.cc"],
    deps = [
        ":decode_check",
        "//proto:all_messages",
        "//tests/unit/proto:random_message",
    ],
)

gyre_cc_library(
    name = "http_check",
    testonly = True,
    srcs = ["http_check.cc"],
    hdrs = [
        "http_check.h",
        "http_seeds.h",
    ],
    deps = [
        "//engine/admin:admin_handler",
        "//engine/admin:http_decoder",
        "//engine/admin:http_response",
        "//engine/base:clock",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "http_fuzz",
    srcs = ["http_fuzz.cc"],
    deps = [":http_check"],
)

# Writes the seeds of http_fuzz into a directory.
gyre_cc_binary(
    name = "http_seeds",
    testonly = True,
    srcs = ["http_seeds.cc"],
    deps = [
        ":http_check",
        ":write_seeds",
    ],
)

gyre_cc_test(
    name = "http_replay_test",
    srcs = ["http_replay_test.cc"],
    deps = [":http_check"],
)

gyre_cc_library(
    name = "record_check",
    testonly = True,
    srcs = ["record_check.cc"],
    hdrs = ["record_check.h"],
    deps = [
        "//engine/base:endian",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:batch_walker",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/record:validator",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "record_fuzz",
    srcs = ["record_fuzz.cc"],
    deps = [":record_check"],
)

# Writes the seeds of record_fuzz into a directory.
gyre_cc_binary(
    name = "record_seeds",
    testonly = True,
    srcs = ["record_seeds.cc"],
    deps = [
        ":record_check",
        ":write_seeds",
    ],
)

gyre_cc_test(
    name = "record_replay_test",
    srcs = ["record_replay_test.cc"],
    deps = [":record_check"],
)

gyre_cc_library(
    name = "salvage_check",
    testonly = True,
    srcs = ["salvage_check.cc"],
    hdrs = ["salvage_check.h"],
    visibility = ["//tests/unit/log:__pkg__"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage/recovery:log_recovery",
        "//tools/log:console",
        "//tools/log:file_dump",
        "//tools/log:salvage",
        "//tools/log:target",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "salvage_fuzz",
    srcs = ["salvage_fuzz.cc"],
    deps = [
        ":salvage_check",
        "//engine/record:batch_builder",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "snapshot_check",
    testonly = True,
    srcs = ["snapshot_check.cc"],
    hdrs = ["snapshot_check.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/storage/producers:snapshot_format",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "properties_fuzz",
    srcs = ["properties_fuzz.cc"],
    deps = [
        "//engine/config:properties",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "log_summary_fuzz",
    srcs = ["log_summary_fuzz.cc"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/storage/recovery:log_summary",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "snapshot_fuzz",
    srcs = ["snapshot_fuzz.cc"],
    deps = [
        ":snapshot_check",
        ":transaction_check",
    ],
)

gyre_cc_test(
    name = "snapshot_replay_test",
    deps = [
        ":snapshot_check",
        ":transaction_check",
        "//engine/base:random",
        "//engine/record:marker_batch",
        "//engine/storage/index:aborted_transactions",
    ],
)

gyre_cc_fuzz(
    name = "tls_stream_fuzz",
    srcs = ["tls_stream_fuzz.cc"],
    deps = [
        "//tests/integration/tls_stream:tls_peer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "framing_check",
    testonly = True,
    srcs = ["framing_check.cc"],
    hdrs = [
        "command_decoder.h",
        "framing_check.h",
    ],
    visibility = ["//tests/integration/framing:__pkg__"],
    deps = [
        "//engine/network:connector",
        "//engine/network:frame_decoder",
        "//engine/network:stateful_decoder",
        "//engine/network/connection:network_receive",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "framing_fuzz",
    srcs = ["framing_fuzz.cc"],
    deps = [
        ":framing_check",
        "//tools/examples:redis_server_source",
    ],
)

gyre_cc_fuzz(
    name = "wal_fuzz",
    srcs = ["wal_fuzz.cc"],
    deps = [
        "//engine/base:crc32c",
        "//engine/fs:fault_injecting_file_system",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//engine/storage/wal:wal_reader",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "inline_produces_fuzz",
    srcs = ["inline_produces_fuzz.cc"],
    deps = [
        "//engine/broker/handlers/records:inline_fetches",
        "//engine/broker/handlers/records:inline_produces",
        "//engine/network/request:session",
        "//engine/record:record_batch",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "transaction_check",
    testonly = True,
    srcs = ["transaction_check.cc"],
    hdrs = ["transaction_check.h"],
    deps = [
        "//engine/base:endian",
        "//engine/record:marker_batch",
        "//engine/storage/index:aborted_transactions",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_fuzz(
    name = "observer_fuzz",
    srcs = ["observer_fuzz.cc"],
    deps = [
        "//engine/broker/metadata:metadata_log",
        "//engine/broker/quorum:observer_state",
        "//engine/record:batch_builder",
        "//engine/record:batch_walker",
        "//engine/storage/log:offset",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "write_seeds",
    testonly = True,
    hdrs = ["write_seeds.h"],
    visibility = ["//tests:__subpackages__"],
)

gyre_cc_binary(
    name = "batch_filter_seeds",
    testonly = True,
    srcs = ["batch_filter_seeds.cc"],
    deps = [
        ":batch_filter_check",
        ":record_check",
        ":write_seeds",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "inline_produces_seeds",
    testonly = True,
    srcs = ["inline_produces_seeds.cc"],
    deps = [
        ":record_check",
        ":write_seeds",
        "//engine/broker/handlers/records:inline_produces",
        "//proto:frame",
        "//proto:produce",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "drawn_records",
    testonly = True,
    srcs = ["drawn_records.cc"],
    hdrs = ["drawn_records.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//proto:all_messages",
        "//tests/unit/proto:random_message",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "gzip_check",
    testonly = True,
    srcs = ["gzip_check.cc"],
    hdrs = ["gzip_check.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/record:compression",
        "//engine/record:gzip_member",
        "//engine/record:gzip_stream",
        "//tools/third_party:absl",
        "//tools/third_party:deflate",
        "//tools/third_party:glog",
        "//tools/third_party:zlib",
    ],
)

gyre_cc_fuzz(
    name = "gzip_fuzz",
    srcs = ["gzip_fuzz.cc"],
    deps = [":gzip_check"],
)

gyre_cc_binary(
    name = "gzip_seeds",
    testonly = True,
    srcs = ["gzip_seeds.cc"],
    deps = [
        ":gzip_check",
        ":write_seeds",
    ],
)
