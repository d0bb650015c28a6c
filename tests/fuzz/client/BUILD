load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_fuzz")

gyre_cc_fuzz(
    name = "sasl_client_fuzz",
    srcs = ["sasl_client_fuzz.cc"],
    deps = [
        "//engine/client/security:sasl_exchange",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "sasl_client_seeds",
    testonly = True,
    srcs = ["sasl_client_seeds.cc"],
    deps = ["//tests/fuzz:write_seeds"],
)
