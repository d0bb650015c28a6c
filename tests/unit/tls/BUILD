load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "test_certificates",
    testonly = True,
    srcs = ["test_certificates.cc"],
    hdrs = ["test_certificates.h"],
    deps = [
        "//engine/tls:openssl_ptr",
        "//engine/tls:tls_options",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "test_jks",
    testonly = True,
    srcs = ["test_jks.cc"],
    hdrs = ["test_jks.h"],
    deps = [
        ":test_certificates",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_test(
    name = "tls_test",
    srcs = [
        "names_test.cc",
        "stores_test.cc",
        "tls_context_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":test_certificates",
        ":test_jks",
        "//engine/metrics:metric_registry",
        "//engine/tls:certificate",
        "//engine/tls:certificate_keeper",
        "//engine/tls:openssl_ptr",
        "//engine/tls:principal_mapper",
        "//engine/tls:stores",
        "//engine/tls:tls_context",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gmock",
        "//tools/third_party:openssl",
    ],
)
