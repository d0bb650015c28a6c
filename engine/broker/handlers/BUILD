load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "apis",
    srcs = ["apis.cc"],
    hdrs = ["apis.h"],
    deps = [
        ":served_apis",
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/handlers/cluster:api_versions",
        "//engine/broker/handlers/records:inline_fetches",
        "//engine/broker/handlers/records:inline_produces",
        "//engine/broker/handlers/sasl:login_gate",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/quotas:client_quotas",
        "//engine/broker/quotas:quota_ticket",
        "//engine/broker/share/leader:share_leader",
        "//engine/concurrent:blocking",
        "//engine/network:server_options",
        "//engine/network/request:request_handler",
        "//engine/record:codec_memory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "served_apis",
    srcs = ["served_apis.cc"],
    hdrs = ["served_apis.h"],
    deps = [
        "//engine/broker/api:served_api",
        "//engine/broker/handlers/cluster:cluster_apis",
        "//engine/broker/handlers/controller:controller_apis",
        "//engine/broker/handlers/forwarded:forwarded_apis",
        "//engine/broker/handlers/groups:group_apis",
        "//engine/broker/handlers/logs:log_apis",
        "//engine/broker/handlers/records:record_apis",
        "//engine/broker/handlers/sasl:sasl_apis",
        "//engine/broker/handlers/share:share_apis",
        "//engine/broker/handlers/share_state:share_state_apis",
        "//engine/broker/handlers/transactions:transaction_apis",
        "//tools/third_party:absl",
    ],
)
