load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "client_quotas",
    srcs = ["client_quotas.cc"],
    hdrs = ["client_quotas.h"],
    deps = [
        ":quota_budget",
        ":quota_rules",
        ":quota_ticket",
        "//engine/base:clock",
        "//engine/broker/config:broker_config",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto/wire:api_key",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "mutation_gate",
    hdrs = ["mutation_gate.h"],
)

gyre_cc_library(
    name = "quota_budget",
    srcs = ["quota_budget.cc"],
    hdrs = ["quota_budget.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "quota_rules",
    srcs = ["quota_rules.cc"],
    hdrs = ["quota_rules.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/network/connection:ip_limits",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "quota_ticket",
    srcs = ["quota_ticket.cc"],
    hdrs = ["quota_ticket.h"],
    deps = [
        ":quota_budget",
        ":quota_rules",
    ],
)
