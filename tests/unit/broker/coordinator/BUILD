load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "replayer_test",
    deps = [
        "//engine/broker/coordinator:java_string",
        "//engine/broker/coordinator:replayer",
        "//engine/record:batch_builder",
        "//tools/third_party:absl",
    ],
)
