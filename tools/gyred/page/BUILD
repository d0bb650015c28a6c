load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/gyred:__pkg__",
])

genrule(
    name = "embed_assets",
    srcs = [
        "page.css",
        "page.html",
        "page.js",
    ],
    outs = ["assets.cc"],
    cmd = """
        embed() { printf 'const char gyre::%s[] = R"asset(%s\\n)asset";\\n' "$$1" "$$(cat "$$2")"; }
        {
          echo '#include "tools/gyred/page/assets.h"'
          embed kPageCss $(location page.css)
          embed kPageHtml $(location page.html)
          embed kPageJs $(location page.js)
        } >$@
    """,
)

gyre_cc_library(
    name = "assets",
    srcs = [":embed_assets"],
    hdrs = ["assets.h"],
)

gyre_cc_library(
    name = "broker_pages",
    srcs = ["broker_pages.cc"],
    hdrs = ["broker_pages.h"],
    deps = [
        ":assets",
        ":diagnosis",
        ":group_survey",
        ":live_changes",
        ":topic_diagnosis",
        ":topic_facts",
        ":views",
        "//engine/admin:admin_source",
        "//engine/admin:http_request",
        "//engine/admin:http_response",
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/quorum:quorum_status",
        "//engine/metrics:metric_registry",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "diagnosis",
    srcs = ["diagnosis.cc"],
    hdrs = ["diagnosis.h"],
    deps = [
        ":finding",
        ":group_facts",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_facts",
    hdrs = ["group_facts.h"],
    deps = ["//engine/broker/groups:group_messages"],
)

gyre_cc_library(
    name = "group_survey",
    srcs = ["group_survey.cc"],
    hdrs = ["group_survey.h"],
    deps = [
        ":diagnosis",
        ":group_facts",
        ":group_reader",
        ":lag_metrics",
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_table",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "views",
    srcs = ["views.cc"],
    hdrs = ["views.h"],
    deps = [
        ":diagnosis",
        ":group_facts",
        ":group_survey",
        ":topic_diagnosis",
        ":topic_facts",
        "//engine/broker/api:broker_services",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/quorum:quorum_status",
        "//engine/metrics:exposition",
        "//engine/metrics:histogram",
        "//engine/metrics:metric_registry",
        "//engine/network/connection:connection_info",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "live_changes",
    srcs = ["live_changes.cc"],
    hdrs = ["live_changes.h"],
    deps = [
        "//engine/admin:admin_source",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_reader",
    srcs = ["group_reader.cc"],
    hdrs = ["group_reader.h"],
    deps = [
        ":group_facts",
        ":topic_facts",
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/groups:group_table",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/partitions:replica_manager",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "lag_metrics",
    srcs = ["lag_metrics.cc"],
    hdrs = ["lag_metrics.h"],
    deps = [
        ":group_facts",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "finding",
    srcs = ["finding.cc"],
    hdrs = ["finding.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "topic_facts",
    srcs = ["topic_facts.cc"],
    hdrs = ["topic_facts.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/config:topic_config",
        "//engine/broker/leader:follower_lags",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/partitions:replica_manager",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_diagnosis",
    srcs = ["topic_diagnosis.cc"],
    hdrs = ["topic_diagnosis.h"],
    deps = [
        ":finding",
        ":topic_facts",
        "//tools/third_party:absl",
    ],
)
