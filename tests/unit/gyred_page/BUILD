load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "diagnosis_test",
    deps = [
        "//tools/gyred/page:diagnosis",
        "//tools/third_party:absl",
    ],
)
