load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "delay_choice_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/fetch_sessions:delay_choice",
        "//engine/network/request:receive_delay",
    ],
)

gyre_cc_test(
    name = "fetch_session_cache_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/fetch_sessions:fetch_session",
        "//engine/broker/fetch_sessions:fetch_session_cache",
        "//proto:fetch",
    ],
)

gyre_cc_test(
    name = "full_fetch_response_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/fetch_sessions:full_fetch_response",
        "//engine/broker/metrics:broker_metrics",
        "//proto:fetch",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "implicit_fetch_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//proto:admin_api",
        "//proto:delete_topics",
        "//proto:fetch",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "incremental_fetch_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/fetch_sessions:delay_choice",
        "//engine/broker/handlers/records:inline_fetches",
        "//engine/concurrent:inline_lane",
        "//engine/network/request:receive_delay",
        "//proto:admin_api",
        "//proto:delete_topics",
        "//proto:fetch",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)
