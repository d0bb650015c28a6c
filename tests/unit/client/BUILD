load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "host_names_test",
    deps = [
        "//engine/client:cluster",
        "//engine/client:host_names",
        "//engine/concurrent:mutex",
        "//proto:metadata",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "group_client_test",
    deps = [
        "//engine/base:random",
        "//engine/client:consumer_protocol",
        "//engine/client:group_client",
        "//tools/third_party:absl",
    ],
)
