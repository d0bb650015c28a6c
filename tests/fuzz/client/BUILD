load("//tools/bazel:defs.bzl", "gyre_cc_fuzz")

gyre_cc_fuzz(
    name = "sasl_client_fuzz",
    srcs = ["sasl_client_fuzz.cc"],
    deps = [
        "//engine/client/security:sasl_exchange",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
