load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "data_format_test",
    size = "medium",
    srcs = [
        "cleaning_test.cc",
        "data_format_test.cc",
    ],
    data = glob(["*.tar.gz"]),
    deps = [
        "//engine/broker",
        "//engine/broker/controller:retention_upgrade",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//engine/concurrent:poll_until",
        "//engine/fs:file_system",
        "//engine/metrics:metric_registry",
        "//engine/record",
        "//engine/record:compression",
        "//engine/storage/cleaning:log_cleaner",
        "//proto:metadata_records",
        "//tests/integration:broker_harness",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "released_names_test",
    deps = [
        "//engine/network/accept:acceptor",
        "//engine/record:batch_builder",
        "//engine/record:validator",
    ],
)
