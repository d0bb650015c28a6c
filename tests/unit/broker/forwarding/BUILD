load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "forwarding_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/controller:internal_topics",
        "//engine/broker/forwarding:cluster_provisioner",
        "//engine/broker/forwarding:forwarder",
        "//engine/broker/handlers:apis",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/metadata:topic_name",
        "//engine/metrics:exposition",
        "//proto:admin_api",
        "//proto:api_versions",
        "//proto:controller_api",
        "//proto:delete_topics",
        "//proto:metadata",
        "//tests/unit/broker:broker_test_util",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tests/unit/broker/publisher:records",
        "//tools/third_party:absl",
    ],
)
