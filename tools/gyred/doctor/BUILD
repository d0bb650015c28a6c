load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "facts",
    hdrs = ["facts.h"],
    deps = [
        "//engine/fs:mounts",
        "//engine/network:endpoint",
        "//engine/network/accept:address_holder",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "finding",
    srcs = ["finding.cc"],
    hdrs = ["finding.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "gathering",
    srcs = ["gathering.cc"],
    hdrs = ["gathering.h"],
    deps = [
        ":facts",
        "//engine/base:unique_fd",
        "//engine/client:host_names",
        "//engine/fs:file_system",
        "//engine/fs:mounts",
        "//engine/network:endpoint",
        "//engine/storage/directory:disk_reserve",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "judgement",
    srcs = ["judgement.cc"],
    hdrs = ["judgement.h"],
    deps = [
        ":facts",
        ":finding",
        "//engine/uring:setup_error",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "round_trip",
    srcs = ["round_trip.cc"],
    hdrs = ["round_trip.h"],
    deps = [
        ":finding",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/client:admin_calls",
        "//engine/client:cluster",
        "//engine/client:host_names",
        "//engine/client:sync_client",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/sasl:secrets",
        "//proto:fetch",
        "//proto:produce",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "controllers",
    srcs = ["controllers.cc"],
    hdrs = ["controllers.h"],
    deps = [
        ":finding",
        "//engine/base:status_macros",
        "//engine/base:version",
        "//engine/broker:broker_options",
        "//engine/broker/nodes:node_link",
        "//engine/broker/quorum:lacking_features",
        "//engine/client:host_names",
        "//engine/client:sync_client",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:directory_set",
        "//proto:api_versions",
        "//proto:describe_cluster",
        "//proto/wire:endpoint_type",
        "//tools/third_party:absl",
    ],
)
