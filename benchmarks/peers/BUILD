load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

gyre_cc_library(
    name = "files",
    hdrs = ["files.h"],
    deps = [
        "//benchmarks:sockets",
        "//engine/base:round_up",
        "//engine/fs:page_cache",
        "//engine/storage/direct:padding",
    ],
)

gyre_cc_library(
    name = "ring_parts",
    hdrs = [
        "buffer_ring.h",
        "newer_abi.h",
    ],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:uring",
    ],
)

gyre_cc_library(
    name = "tls_server",
    hdrs = ["tls_server.h"],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:openssl",
    ],
)

# The least programs that do the same job as the engine: benchmarks/README.md.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
    ] + more,
) for name, more in {
    "commit_loop": [
        ":files",
        ":ring_parts",
        "//tools/third_party:uring",
    ],
    "epoll_echo": [],
    "everyday_loop": [
        ":files",
        "//benchmarks/macro:measurement",
        "//engine/base:crc32c",
        "//engine/record:record_batch",
        "//engine/storage/direct:growth_meter",
    ],
    "log_writer": [
        ":files",
        ":tls_server",
        "//engine/base:crc32c",
        "//tools/third_party:openssl",
    ],
    "produce_loop": [
        ":files",
        "//engine/record:record_batch",
        "//proto:api_versions",
        "//proto:frame",
        "//proto:init_producer_id",
        "//proto:metadata",
        "//proto:produce",
        "//tools/third_party:absl",
        "//tools/third_party:deflate",
        "//tools/third_party:zstd",
    ],
    "sendfile_server": [],
    "tls_holder": [
        ":tls_server",
        "//tools/third_party:openssl",
    ],
    "uring_echo": [
        ":ring_parts",
        "//engine/uring:kernel_abi",
        "//engine/uring:wait_batching",
        "//tools/third_party:uring",
    ],
    "zero_copy_probe": [
        ":ring_parts",
        "//tools/third_party:uring",
    ],
}.items()]

# These need Debian's libasio-dev (tools/dev/setup --bench); `manual` keeps them out of `//...`.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    copts = ["-fexceptions"],
    tags = ["manual"],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
    ],
) for name in [
    "asio_broadcast",
    "asio_echo",
]]
