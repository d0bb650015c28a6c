load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "quota_calls",
    testonly = True,
    hdrs = ["quota_calls.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/broker/metadata:quota_record",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "quotas_test",
    srcs = [
        "client_quotas_test.cc",
        "quota_apis_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":quota_calls",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/quotas:client_quotas",
        "//proto:admin_api",
        "//proto:api_versions",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tests/unit/broker:topics_test_util",
        "//tools/third_party:absl",
    ],
)
