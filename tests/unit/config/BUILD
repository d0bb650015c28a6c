load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "config_test",
    srcs = [
        "flag_text_test.cc",
        "properties_test.cc",
        "saved_text_test.cc",
    ],
    deps = [
        "//engine/config:flag_text",
        "//engine/config:properties",
        "//engine/config:saved_text",
        "//tools/third_party:absl",
    ],
)
