load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "gyred_flags_test",
    joined = False,  # It defines flags.
    deps = [
        "//tools/gyred:broker_server",
        "//tools/gyred:gyred_flags",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_test(
    name = "command_line_test",
    joined = False,  # It defines flags.
    deps = [
        "//engine/config:nearest_name",
        "//tools/gyred/flags:command_line",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_test(
    name = "memory_fit_test",
    deps = [
        "//engine/memory:memory_limit",
        "//engine/network:memory_plan",
        "//engine/network:server_options",
        "//tools/gyred:memory_fit",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "settings_test",
    deps = [
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_settings",
        "//tools/gyred:broker_server",
        "//tools/gyred/flags:flag_bindings",
        "//tools/gyred/flags:flag_groups",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

sh_test(
    name = "flags_page_test",
    size = "small",
    srcs = ["flags_page_test.sh"],
    args = [
        "$(location //tools/gyred:flags_page)",
        "$(location //engine/docs:flags.md)",
    ],
    data = [
        "//engine/docs:flags.md",
        "//tools/gyred:flags_page",
    ],
)
