load("//tools/bazel:defs.bzl", "gyre_cc_binary")

# The least programs that do the same job as the engine: benchmarks/README.md.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
    ] + more,
) for name, more in {
    "epoll_echo": [],
    "log_writer": [],
    "sendfile_server": [],
    "uring_echo": ["//tools/third_party:uring"],
}.items()]

# Needs Debian's libasio-dev (tools/dev/setup --bench); `manual` keeps it out of `//...`.
gyre_cc_binary(
    name = "asio_echo",
    srcs = ["asio_echo.cc"],
    copts = ["-fexceptions"],
    tags = ["manual"],
    deps = [
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
    ],
)
