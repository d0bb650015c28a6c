load("//tools/bazel:defs.bzl", "gyre_cc_library")

gyre_cc_library(
    name = "run_target",
    testonly = True,
    srcs = ["run_target.cc"],
    hdrs = ["run_target.h"],
    visibility = ["//visibility:public"],
    deps = ["//tools/third_party:gtest"],
)
