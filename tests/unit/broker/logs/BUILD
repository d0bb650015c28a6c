load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "idempotent_produce_test",
    deps = [
        "//proto:produce",
        "//tests/unit/broker:broker_test_util",
        "//tests/unit/storage/producers:producer_batches",
    ],
)
