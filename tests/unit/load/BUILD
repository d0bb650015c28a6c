load("//tools/bazel:defs.bzl", "gyre_cc_test")

[gyre_cc_test(
    name = name + "_test",
    deps = [
        "//engine/base:random",
        "//tools/load:" + name,
    ],
) for name in [
    "checks",
    "histogram",
    "payload",
    "schedule",
]]

gyre_cc_test(
    name = "options_test",
    deps = [
        "//tools/load:help",
        "//tools/load:options",
        "//tools/load:scenario",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "partition_reader_test",
    deps = [
        "//engine/record:batch_builder",
        "//tools/load:payload",
        "//tools/load/kafka:partition_reader",
    ],
)

gyre_cc_test(
    name = "find_max_test",
    deps = [
        "//engine/base:random",
        "//tools/load:find_max",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "report_test",
    deps = [
        "//engine/base:random",
        "//tools/load:result",
        "//tools/load:stats",
        "//tools/load/report:chart",
        "//tools/load/report:compare",
        "//tools/load/report:metrics_page",
        "//tools/load/report:table",
        "//tools/load/report:units",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "group_check_test",
    deps = ["//tools/load:group_check"],
)
