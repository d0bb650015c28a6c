load("//tools/bazel:defs.bzl", "gyre_cc_test")
load(":headers.bzl", "headers_of")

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

filegroup(
    name = "records",
    srcs = glob(["releases/*"]) + [
        "given_up.txt",
        "library.py",
        "releases.py",
    ],
)

headers_of(
    name = "packaged_headers",
    deps = [
        "//:gyre",
        "//:tls",
    ],
)

# A released header that no program includes needs its library here.
headers_of(
    name = "other_headers",
    testonly = True,
    deps = [
        "//engine/base:manual_clock",
        "//engine/fs:fault_injecting_file_system",
        "//proto:all_messages",
        "//tools/gyred",
        "//tools/load:gyre_load",
        "//tools/log:gyre_log",
    ],
)

sh_test(
    name = "library_test",
    size = "medium",
    timeout = "long",
    srcs = ["library_test.py"],
    data = [
        ":other_headers",
        ":packaged_headers",
        ":records",
        "//:README.md",
        "//engine/docs:pages",
        "//tools/examples:sources",
    ],
    tags = ["nosan"],
)

sh_test(
    name = "programs_test",
    size = "medium",
    srcs = ["programs_test.py"],
    data = glob(["*.tar.gz"]) + [
        "programs.py",
        ":records",
        "//engine/base:version.h",
        "//engine/docs:pages",
        "//tests/interop:harness.py",
        "//tests/interop:kafka_wire.py",
        "//tools/gyred",
        "//tools/load:gyre_load",
        "//tools/log:gyre_log",
        "//tools/package:from_help.py",
    ],
    tags = ["nosan"],
)
