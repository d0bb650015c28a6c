load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "sasl_test",
    srcs = [
        "gate_test.cc",
        "mechanisms_test.cc",
        "session_test.cc",
        "settings_test.cc",
        "token_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":sasl_check",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/security/sasl:initial_users",
        "//engine/broker/security/sasl:oauth_exchange",
        "//engine/broker/security/sasl:plain_exchange",
        "//engine/broker/security/sasl:sasl_session",
        "//engine/broker/security/sasl:sasl_settings",
        "//engine/broker/security/sasl:scram_exchange",
        "//engine/broker/security/sasl/jwt:key_source",
        "//engine/broker/security/sasl/jwt:token_check",
        "//engine/network/stream",
        "//engine/sasl:jaas",
        "//proto:admin_api",
        "//proto:api_versions",
        "//proto:metadata",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
        "//tools/third_party:cjose",
    ],
)

gyre_cc_fuzz(
    name = "sasl_fuzz",
    srcs = ["sasl_fuzz.cc"],
    deps = [":sasl_check"],
)

gyre_cc_binary(
    name = "sasl_seeds",
    testonly = True,
    srcs = ["sasl_seeds.cc"],
    deps = [
        ":sasl_check",
        "//tests/fuzz:write_seeds",
    ],
)

gyre_cc_library(
    name = "sasl_check",
    testonly = True,
    srcs = ["sasl_check.cc"],
    hdrs = ["sasl_check.h"],
    deps = [
        "//engine/broker/security/sasl:initial_users",
        "//engine/broker/security/sasl:oauth_exchange",
        "//engine/broker/security/sasl:plain_exchange",
        "//engine/broker/security/sasl:scram_exchange",
        "//engine/broker/security/sasl/jwt:key_set",
        "//engine/broker/security/sasl/jwt:token_check",
        "//engine/sasl:jaas",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
