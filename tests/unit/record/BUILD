load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "compression_test",
    deps = [
        "//engine/base:random",
        "//engine/record:compression",
        "//tools/third_party:absl",
        "//tools/third_party:lz4",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_test(
    name = "record_batch_test",
    deps = [
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "validator_test",
    deps = [
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:compression",
        "//engine/record:validator",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "legacy_message_test",
    deps = [
        "//engine/base:endian",
        "//engine/record:compression",
        "//engine/record:legacy_message",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "ordinary_records_test",
    deps = [
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//engine/record:batch_rewriter",
        "//engine/record:ordinary_records",
        "//engine/record:validator",
    ],
)

gyre_cc_test(
    name = "recompression_test",
    deps = [
        "//engine/record:batch_builder",
        "//engine/record:compression_choice",
        "//engine/record:validator",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "codec_memory_test",
    deps = [
        "//engine/record:batch_builder",
        "//engine/record:codec_memory",
        "//engine/record:compression",
        "//engine/record:validator",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "gzip_stream_test",
    deps = [
        "//engine/base:random",
        "//engine/record:codec_memory",
        "//engine/record:compression",
        "//engine/record:gzip_member",
        "//tests/fuzz:gzip_check",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "zstd_stream_test",
    deps = [
        "//engine/base:random",
        "//engine/record:codec_memory",
        "//engine/record:compression",
        "//tools/third_party:absl",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_test(
    name = "compressor_test",
    deps = [
        "//engine/base:random",
        "//engine/record:codec_memory",
        "//engine/record:compression",
        "//engine/record:compressor",
        "//tests/fuzz:gzip_check",
    ],
)
