load("//tools/bazel:defs.bzl", "gyre_cc_library")
load(
    "//tools/protogen:defs.bzl",
    "gyre_api_table",
    "gyre_message_descriptors",
    "gyre_message_library",
)

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# The libraries and the schema files each is made of. An API that brokers of this kind serve has
# one to itself; the others, and the kinds of record, are many and small and mostly used together:
# as one source they take half the time to compile.
_LIBRARIES = {
    "api_versions": ["api/api_versions"],
    "create_topics": ["api/create_topics"],
    "delete_topics": ["api/delete_topics"],
    "describe_cluster": ["api/describe_cluster"],
    "fetch": ["api/fetch"],
    "find_coordinator": ["api/find_coordinator"],
    "init_producer_id": ["api/init_producer_id"],
    "list_offsets": ["api/list_offsets"],
    "metadata": ["api/metadata"],
    "produce": ["api/produce"],
    "admin_api": [
        "api/alter_client_quotas",
        "api/alter_configs",
        "api/alter_partition_reassignments",
        "api/alter_replica_log_dirs",
        "api/alter_user_scram_credentials",
        "api/create_acls",
        "api/create_delegation_token",
        "api/create_partitions",
        "api/delete_acls",
        "api/delete_records",
        "api/describe_acls",
        "api/describe_client_quotas",
        "api/describe_configs",
        "api/describe_delegation_token",
        "api/describe_log_dirs",
        "api/describe_topic_partitions",
        "api/describe_user_scram_credentials",
        "api/elect_leaders",
        "api/expire_delegation_token",
        "api/get_telemetry_subscriptions",
        "api/incremental_alter_configs",
        "api/list_config_resources",
        "api/list_partition_reassignments",
        "api/offset_for_leader_epoch",
        "api/push_telemetry",
        "api/renew_delegation_token",
        "api/sasl_authenticate",
        "api/sasl_handshake",
    ],
    "controller_api": [
        "api/add_raft_voter",
        "api/allocate_producer_ids",
        "api/alter_partition",
        "api/assign_replicas_to_dirs",
        "api/begin_quorum_epoch",
        "api/broker_heartbeat",
        "api/broker_registration",
        "api/controller_registration",
        "api/describe_quorum",
        "api/end_quorum_epoch",
        "api/envelope",
        "api/fetch_snapshot",
        "api/remove_raft_voter",
        "api/unregister_broker",
        "api/unregister_controller",
        "api/update_features",
        "api/update_raft_voter",
        "api/vote",
    ],
    "group_api": [
        "api/consumer_group_describe",
        "api/consumer_group_heartbeat",
        "api/delete_groups",
        "api/describe_groups",
        "api/heartbeat",
        "api/join_group",
        "api/leave_group",
        "api/list_groups",
        "api/offset_commit",
        "api/offset_delete",
        "api/offset_fetch",
        "api/streams_group_describe",
        "api/streams_group_heartbeat",
        "api/streams_group_topology_description_update",
        "api/sync_group",
    ],
    "share_api": [
        "api/alter_share_group_offsets",
        "api/delete_share_group_offsets",
        "api/delete_share_group_state",
        "api/describe_share_group_offsets",
        "api/initialize_share_group_state",
        "api/read_share_group_state",
        "api/read_share_group_state_summary",
        "api/share_acknowledge",
        "api/share_fetch",
        "api/share_group_describe",
        "api/share_group_heartbeat",
        "api/write_share_group_state",
    ],
    "transaction_api": [
        "api/add_offsets_to_txn",
        "api/add_partitions_to_txn",
        "api/describe_producers",
        "api/describe_transactions",
        "api/end_txn",
        "api/list_transactions",
        "api/txn_offset_commit",
        "api/write_txn_markers",
    ],
    "coordinator_records": [
        "coordinator/consumer_group_current_member_assignment_record",
        "coordinator/consumer_group_member_metadata_record",
        "coordinator/consumer_group_metadata_record",
        "coordinator/consumer_group_partition_metadata_record",
        "coordinator/consumer_group_regular_expression_record",
        "coordinator/consumer_group_target_assignment_member_record",
        "coordinator/consumer_group_target_assignment_metadata_record",
        "coordinator/group_metadata_record",
        "coordinator/legacy_offset_commit_record",
        "coordinator/offset_commit_record",
        "coordinator/share_group_current_member_assignment_record",
        "coordinator/share_group_member_metadata_record",
        "coordinator/share_group_metadata_record",
        "coordinator/share_group_state_partition_metadata_record",
        "coordinator/share_group_target_assignment_member_record",
        "coordinator/share_group_target_assignment_metadata_record",
        "coordinator/share_snapshot_record",
        "coordinator/share_update_record",
        "coordinator/streams_group_current_member_assignment_record",
        "coordinator/streams_group_member_metadata_record",
        "coordinator/streams_group_metadata_record",
        "coordinator/streams_group_target_assignment_member_record",
        "coordinator/streams_group_target_assignment_metadata_record",
        "coordinator/streams_group_topology_record",
        "coordinator/transaction_log_record",
    ],
    "data_messages": [
        "data/aborted_txn",
        "data/consumer_protocol_assignment",
        "data/consumer_protocol_subscription",
        "data/control_record_type",
        "data/default_principal_data",
        "data/end_txn_marker",
        "data/kraft_version_record",
        "data/leader_change_message",
        "data/producer_snapshot",
        "data/quorum_state_data",
        "data/request_header",
        "data/response_header",
        "data/snapshot_footer_record",
        "data/snapshot_header_record",
        "data/subscription_info_data",
        "data/voters_record",
    ],
    "metadata_records": [
        "metadata/abort_transaction_record",
        "metadata/access_control_entry_record",
        "metadata/begin_transaction_record",
        "metadata/broker_registration_change_record",
        "metadata/clear_elr_record",
        "metadata/client_quota_record",
        "metadata/config_record",
        "metadata/delegation_token_record",
        "metadata/end_transaction_record",
        "metadata/feature_level_record",
        "metadata/fence_broker_record",
        "metadata/no_op_record",
        "metadata/partition_change_record",
        "metadata/partition_record",
        "metadata/producer_ids_record",
        "metadata/register_broker_record",
        "metadata/register_controller_record",
        "metadata/remove_access_control_entry_record",
        "metadata/remove_delegation_token_record",
        "metadata/remove_topic_record",
        "metadata/remove_user_scram_credential_record",
        "metadata/topic_record",
        "metadata/unfence_broker_record",
        "metadata/unregister_broker_record",
        "metadata/unregister_controller_record",
        "metadata/user_scram_credential_record",
        "metadata/zk_migration_state_record",
    ],
    "remote_log_records": [
        "remote_log/remote_log_segment_metadata_record",
        "remote_log/remote_log_segment_metadata_snapshot_record",
        "remote_log/remote_log_segment_metadata_update_record",
        "remote_log/remote_partition_delete_metadata_record",
    ],
}

# No program uses these libraries.
_UNUSED = [
    "remote_log_records",
]

_ALL = sorted([schema for schemas in _LIBRARIES.values() for schema in schemas])

_API = [schema for schema in _ALL if schema.startswith("api/")]

_RECORDS = [schema for schema in _ALL if not schema.startswith("api/")]

[gyre_message_library(
    name = name,
    testonly = name in _UNUSED,
    schemas = ["schemas/%s.schema" % schema for schema in schemas],
) for name, schemas in _LIBRARIES.items()]

gyre_api_table(
    name = "api_table",
    schemas = ["schemas/%s.schema" % schema for schema in _API + ["api/removed"]],
)

gyre_cc_library(
    name = "api_info",
    srcs = [
        "api_info.cc",
        "api_table.h",
    ],
    hdrs = ["api_info.h"],
    deps = [
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "frame",
    srcs = ["frame.cc"],
    hdrs = ["frame.h"],
    deps = [
        ":api_info",
        ":data_messages",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

# For tests: every message as data, with its codec behind one type.
_DESCRIPTORS = {
    "api_1": _API[:30],
    "api_2": _API[30:60],
    "api_3": _API[60:],
    "records": _RECORDS,
}

[gyre_message_descriptors(
    name = name,
    schemas = ["schemas/%s.schema" % schema for schema in schemas],
) for name, schemas in _DESCRIPTORS.items()]

gyre_cc_library(
    name = "all_messages",
    testonly = True,
    srcs = ["all_messages.cc"] + ["descriptors_%s.cc" % name for name in _DESCRIPTORS],
    hdrs = [
        "all_messages.h",
        "descriptor.h",
        "round_trip.h",
    ],
    deps = _LIBRARIES.keys() + [
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)
