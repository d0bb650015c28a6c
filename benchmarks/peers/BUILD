load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

gyre_cc_library(
    name = "bare_fetch_session",
    hdrs = ["bare_fetch_session.h"],
    deps = [
        "//proto:fetch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "bare_store",
    hdrs = ["bare_store.h"],
    deps = [
        ":bare_wal",
        ":files",
        "//benchmarks:sockets",
        "//engine/base:endian",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:deflate",
        "//tools/third_party:zstd",
    ],
)

gyre_cc_library(
    name = "bare_wal",
    hdrs = ["bare_wal.h"],
    deps = [
        ":files",
        "//benchmarks:sockets",
        "//tools/third_party:uring",
    ],
)

gyre_cc_library(
    name = "files",
    hdrs = ["files.h"],
    deps = [
        "//benchmarks:sockets",
        "//engine/base:round_up",
        "//engine/fs:page_cache",
        "//engine/storage/direct:growth_meter",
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
    "broker_loop": [
        ":bare_fetch_session",
        ":bare_store",
        ":files",
        "//engine/network/accept:listen_socket",
        "//proto:api_versions",
        "//proto:fetch",
        "//proto:frame",
        "//proto:init_producer_id",
        "//proto:list_offsets",
        "//proto:metadata",
        "//proto:produce",
        "//tools/third_party:absl",
    ],
    "cluster_loop": [
        ":bare_wal",
        ":files",
        "//benchmarks/macro:measurement",
        "//engine/base:crc32c",
        "//engine/network/accept:listen_socket",
        "//engine/record:record_batch",
    ],
    "commit_loop": [
        ":bare_wal",
        ":files",
        ":ring_parts",
        "//tools/third_party:uring",
    ],
    "epoll_echo": [],
    "log_writer": [
        ":files",
        ":tls_server",
        "//engine/base:crc32c",
        "//tools/third_party:openssl",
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
