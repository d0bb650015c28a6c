load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "share_fetch_test_util",
    testonly = True,
    hdrs = ["share_fetch_test_util.h"],
    deps = [
        "//engine/broker/share/channel:share_state_channel",
        "//engine/broker/share/leader:share_leader",
        "//engine/metrics:exposition",
        "//proto:admin_api",
        "//proto:share_api",
        "//tests/unit/broker:topics_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "share_fetch_model_test",
    tags = ["notsan"],
    deps = [
        ":share_fetch_test_util",
        "//engine/base:random",
    ],
)

gyre_cc_test(
    name = "share_fetch_test",
    tags = ["notsan"],
    deps = [
        ":share_fetch_test_util",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/security/acl",
        "//engine/record:marker_batch",
        "//proto:admin_api",
        "//proto:controller_api",
        "//tests/unit/broker/quotas:quota_calls",
    ],
)

gyre_cc_test(
    name = "share_sessions_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/share/leader:share_sessions",
    ],
)

gyre_cc_test(
    name = "share_watches_test",
    tags = ["notsan"],
    deps = [
        ":share_fetch_test_util",
        "//engine/base:random",
    ],
)
