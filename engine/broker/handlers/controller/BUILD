load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "controller_apis",
    hdrs = ["controller_apis.h"],
    deps = [
        ":acls",
        ":alter_configs",
        ":client_quotas",
        ":create_partitions",
        ":create_topics",
        ":delete_topics",
        ":describe_configs",
        ":list_config_resources",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "create_topics",
    srcs = ["create_topics.cc"],
    hdrs = ["create_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/quotas:mutation_gate",
        "//engine/broker/security/acl",
        "//proto:create_topics",
    ],
)

gyre_cc_library(
    name = "delete_topics",
    srcs = ["delete_topics.cc"],
    hdrs = ["delete_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/quotas:mutation_gate",
        "//engine/broker/security/acl",
        "//proto:delete_topics",
    ],
)

gyre_cc_library(
    name = "alter_configs",
    srcs = ["alter_configs.cc"],
    hdrs = ["alter_configs.h"],
    deps = [
        ":certificate_reloads",
        ":cluster_configs",
        ":config_rights",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:server_flags",
        "//engine/broker/controller:config_planner",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/controller:requester",
        "//engine/broker/forwarding:envelope",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "create_partitions",
    srcs = ["create_partitions.cc"],
    hdrs = ["create_partitions.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/quotas:mutation_gate",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "describe_configs",
    srcs = ["describe_configs.cc"],
    hdrs = ["describe_configs.h"],
    deps = [
        ":config_rights",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config",
        "//engine/broker/metadata:config_describer",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "list_config_resources",
    srcs = ["list_config_resources.cc"],
    hdrs = ["list_config_resources.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "client_quotas",
    srcs = ["client_quotas.cc"],
    hdrs = ["client_quotas.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:quota_record",
        "//engine/broker/quotas:quota_rules",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "acls",
    srcs = ["acls.cc"],
    hdrs = ["acls.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//engine/broker/security/acl:acl_text",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "config_rights",
    hdrs = ["config_rights.h"],
    deps = [
        "//engine/broker/api:rights",
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/acl",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "certificate_reloads",
    srcs = ["certificate_reloads.cc"],
    hdrs = ["certificate_reloads.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/tls:certificate_reloader",
        "//engine/broker/security/tls:store_keys",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster_configs",
    srcs = ["cluster_configs.cc"],
    hdrs = ["cluster_configs.h"],
    deps = [
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/controller:config_planner",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/forwarding:envelope",
        "//engine/broker/forwarding:forwarder",
        "//engine/broker/handlers/forwarded:forwarding_failure",
        "//engine/broker/metadata:stored_configs",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)
