load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_test_program")
load(":programs.bzl", "PROGRAMS")

[gyre_test_program(
    name = name + "_tests",
    folders = folders,
) for name, folders in PROGRAMS.items()]

gyre_cc_library(
    name = "run_target",
    testonly = True,
    srcs = ["run_target.cc"],
    hdrs = ["run_target.h"],
    visibility = ["//visibility:public"],
    deps = ["//tools/third_party:gtest"],
)
