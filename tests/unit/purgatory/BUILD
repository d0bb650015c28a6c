load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "delayed_operation_purgatory_test",
    deps = [
        "//engine/base:manual_clock",
        "//engine/concurrent:blocking",
        "//engine/concurrent:inline_lane",
        "//engine/purgatory:delayed_operation_purgatory",
    ],
)

gyre_cc_test(
    name = "purgatory_model_test",
    deps = [
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/purgatory:delayed_operation_purgatory",
    ],
)
