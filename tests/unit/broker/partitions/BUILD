load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "partitions_test",
    srcs = [
        "followers_test.cc",
        "partition_watch_test.cc",
        "prefetch_test.cc",
        "replica_state_test.cc",
        "roles_test.cc",
        "roles_test_util.h",
    ],
    deps = [
        "//engine/base:limits",
        "//engine/base:random",
        "//engine/base:ref_ptr",
        "//engine/base:working_set",
        "//engine/broker/fetch_sessions:delay_choice",
        "//engine/broker/handlers/records:inline_fetches",
        "//engine/broker/leader:follower_lags",
        "//engine/broker/leader:isr_reporter",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:partition_watch",
        "//engine/broker/partitions:replica_state",
        "//engine/purgatory:delayed_operation_purgatory",
        "//proto:admin_api",
        "//proto:controller_api",
        "//proto:fetch",
        "//proto:list_offsets",
        "//proto:metadata_records",
        "//tests/unit/broker:broker_test_util",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tests/unit/storage/producers:producer_batches",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "last_stable_offset_test",
    deps = [
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_state",
        "//engine/record:marker_batch",
        "//tests/unit/storage:storage_test_util",
    ],
)
