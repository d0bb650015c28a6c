load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "kafka_config_test",
    srcs = [
        "configuring.h",
        "import_test.cc",
        "security_flags_test.cc",
    ],
    deps = [
        "//engine/base:status_macros",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:group_config",
        "//engine/broker/config:security_protocol",
        "//engine/broker/config:security_settings",
        "//tools/gyred:broker_server",
        "//tools/gyred:exposure",
        "//tools/gyred:gyred_flags",
        "//tools/gyred:node_security",
        "//tools/gyred/flags:command_line",
        "//tools/gyred/flags:flag_groups",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/kafka_config:import",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)
