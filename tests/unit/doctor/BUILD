load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "doctor_test",
    deps = [
        "//engine/client:host_names",
        "//engine/uring:io_backend",
        "//engine/uring:setup_error",
        "//tools/gyred/doctor:facts",
        "//tools/gyred/doctor:finding",
        "//tools/gyred/doctor:gathering",
        "//tools/gyred/doctor:judgement",
        "//tools/third_party:absl",
    ],
)
