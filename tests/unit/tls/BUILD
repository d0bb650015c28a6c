load("//tools/bazel:defs.bzl", "gyre_cc_library")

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
