load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/load:__subpackages__",
])

gyre_cc_library(
    name = "units",
    srcs = ["units.cc"],
    hdrs = ["units.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "metrics_page",
    srcs = ["metrics_page.cc"],
    hdrs = ["metrics_page.h"],
    deps = [
        "//engine/admin:http_download",
        "//engine/base:status_macros",
        "//tools/load:result",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "table",
    srcs = ["table.cc"],
    hdrs = ["table.h"],
    deps = [
        ":phrases",
        ":units",
        "//tools/load:result",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "json",
    srcs = ["json.cc"],
    hdrs = ["json.h"],
    deps = [
        ":metrics_page",
        ":table",
        "//tools/load:find_max",
        "//tools/load:result",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "compare",
    srcs = ["compare.cc"],
    hdrs = ["compare.h"],
    deps = [
        ":units",
        "//engine/base:random",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "chart",
    srcs = ["chart.cc"],
    hdrs = ["chart.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "html",
    srcs = ["html.cc"],
    hdrs = ["html.h"],
    deps = [
        ":chart",
        ":metrics_html",
        ":phrases",
        ":table",
        ":units",
        "//tools/load:result",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metrics_html",
    srcs = ["metrics_html.cc"],
    hdrs = ["metrics_html.h"],
    deps = [
        ":chart",
        ":metrics_page",
        ":units",
        "//tools/load:result",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "phrases",
    srcs = ["phrases.cc"],
    hdrs = ["phrases.h"],
    deps = [
        ":chart",
        "//tools/third_party:absl",
    ],
)
