load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "record_batch",
    srcs = ["record_batch.cc"],
    hdrs = ["record_batch.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "record",
    srcs = ["record.cc"],
    hdrs = ["record.h"],
    deps = [
        ":record_batch",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "lz4_frame",
    srcs = ["lz4_frame.cc"],
    hdrs = ["lz4_frame.h"],
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "zstd_frame",
    srcs = ["zstd_frame.cc"],
    hdrs = ["zstd_frame.h"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_library(
    name = "codec_error",
    hdrs = ["codec_error.h"],
    deps = [
        ":codec_memory",
        ":record_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "gzip_member",
    srcs = ["gzip_member.cc"],
    hdrs = ["gzip_member.h"],
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "gzip_stream",
    srcs = ["gzip_stream.cc"],
    hdrs = ["gzip_stream.h"],
    deps = [
        ":codec_error",
        ":codec_memory",
        ":gzip_member",
        ":record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:deflate",
        "//tools/third_party:zlib",
    ],
)

gyre_cc_library(
    name = "zstd_stream",
    srcs = ["zstd_stream.cc"],
    hdrs = ["zstd_stream.h"],
    deps = [
        ":codec_error",
        ":codec_memory",
        ":record_batch",
        ":zstd_frame",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_library(
    name = "compressor",
    srcs = ["compressor.cc"],
    hdrs = ["compressor.h"],
    deps = [
        ":codec_memory",
        "//tools/third_party:absl",
        "//tools/third_party:deflate",
        "//tools/third_party:glog",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_library(
    name = "compression",
    srcs = ["compression.cc"],
    hdrs = ["compression.h"],
    deps = [
        ":codec_error",
        ":codec_memory",
        ":compression_choice",
        ":compressor",
        ":gzip_stream",
        ":lz4_frame",
        ":record_batch",
        ":zstd_frame",
        ":zstd_stream",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:lz4",
        "//tools/third_party:snappy",
    ],
)

gyre_cc_library(
    name = "legacy_message",
    srcs = ["legacy_message.cc"],
    hdrs = ["legacy_message.h"],
    deps = [
        ":compression",
        ":record_batch",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:zlib",
    ],
)

gyre_cc_library(
    name = "batch_walker",
    srcs = ["batch_walker.cc"],
    hdrs = ["batch_walker.h"],
    deps = [
        ":legacy_message",
        ":record_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "record_scanner",
    srcs = ["record_scanner.cc"],
    hdrs = ["record_scanner.h"],
    deps = [
        ":compression",
        ":ordinary_records",
        ":record_batch",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "batch_builder",
    srcs = ["batch_builder.cc"],
    hdrs = ["batch_builder.h"],
    deps = [
        ":compression",
        ":record",
        ":record_batch",
        "//proto/wire:codec",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "batch_rewriter",
    srcs = ["batch_rewriter.cc"],
    hdrs = ["batch_rewriter.h"],
    deps = [
        ":batch_builder",
        ":compression",
        ":compression_choice",
        ":record",
        ":record_batch",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "validator",
    srcs = ["validator.cc"],
    hdrs = ["validator.h"],
    deps = [
        ":batch_rewriter",
        ":batch_walker",
        ":codec_memory",
        ":compression",
        ":compression_choice",
        ":default_limits",
        ":ordinary_records",
        ":record_batch",
        ":record_scanner",
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "default_limits",
    hdrs = ["default_limits.h"],
)

gyre_cc_library(
    name = "compression_choice",
    hdrs = ["compression_choice.h"],
    deps = [":record_batch"],
)

gyre_cc_library(
    name = "ordinary_records",
    srcs = ["ordinary_records.cc"],
    hdrs = ["ordinary_records.h"],
    deps = [
        ":record_batch",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "codec_memory",
    srcs = ["codec_memory.cc"],
    hdrs = ["codec_memory.h"],
    deps = [
        ":compression_choice",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_marker",
    hdrs = ["transaction_marker.h"],
)

gyre_cc_library(
    name = "marker_batch",
    srcs = ["marker_batch.cc"],
    hdrs = ["marker_batch.h"],
    deps = [
        ":batch_builder",
        ":record",
        ":record_batch",
        ":transaction_marker",
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)
