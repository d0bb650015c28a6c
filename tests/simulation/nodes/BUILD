load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "node_client_test",
    deps = [
        "//engine/broker/nodes:node_client",
        "//proto:api_versions",
        "//proto:controller_api",
        "//proto:frame",
        "//tests/simulation:sim_ring",
        "//tests/simulation:sim_run",
        "//tests/simulation:sim_seeds",
        "//tests/simulation:sim_server",
        "//tools/third_party:absl",
    ],
)
