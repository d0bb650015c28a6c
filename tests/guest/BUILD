load("//tools/bazel:defs.bzl", "gyre_cc_binary")

# The scripts here need QEMU and run outside Bazel; see tools/dev/guest.
gyre_cc_binary(
    name = "pattern_server",
    testonly = True,
    srcs = ["pattern_server.cc"],
    deps = ["//:gyre"],
)
