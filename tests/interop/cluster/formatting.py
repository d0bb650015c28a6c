"""Writes the files that `kafka-storage.sh format` writes, which saves a JVM for every node."""
import base64
import os
from pathlib import Path

import kafka_wire as wire
from messages import Codec

CLUSTER_ID = "R3lyZUJlc2lkZUthZmthIQ"
CONTROL_BATCH = 0x20
SNAPSHOT_HEADER, SNAPSHOT_FOOTER, KRAFT_VERSION, KRAFT_VOTERS = 3, 4, 5, 6  # types of control records

# The features that --release-version gives.
RELEASES = {"3.9": {"metadata.version": 21},
            "4.0": {"metadata.version": 25, "group.version": 1, "transaction.version": 2},
            "4.4": {"metadata.version": 33, "eligible.leader.replicas.version": 1, "group.version": 1,
                    "share.version": 2, "streams.version": 1, "transaction.version": 2}}


def new_directory_id():
    return b"\x40" + os.urandom(15)  # The first byte avoids the reserved ids, and a "-" at the start of the text.


def format_directory(directory, node_id, directory_id=None, cluster_id=CLUSTER_ID):
    Path(directory).mkdir(parents=True, exist_ok=True)
    text = base64.urlsafe_b64encode(directory_id or new_directory_id()).decode().rstrip("=")
    Path(directory, "meta.properties").write_text(
        f"version=1\ncluster.id={cluster_id}\nnode.id={node_id}\ndirectory.id={text}\n")


def _control(kind, name, **fields):
    return wire.int16(0) + wire.int16(kind), Codec(name, 0).encode(fields)


def _feature(name, level):
    codec = Codec("FeatureLevelRecord", 0)
    return None, bytes([1, codec.message.number, 0]) + codec.encode(dict(name=name, feature_level=level))


def _voter(controller):
    return dict(voter_id=controller.id, voter_directory_id=controller.directory_id,
                endpoints=[dict(name="CONTROLLER", host=controller.host, port=controller.port)],
                kraft_version_feature=dict(max_supported_version=1))


def format_controller(controller, features, voters):
    """`voters` is empty for a quorum with controller.quorum.voters."""
    format_directory(controller.directory, controller.id, controller.directory_id)
    header = [_control(SNAPSHOT_HEADER, "SnapshotHeaderRecord")]
    if voters:
        header += [_control(KRAFT_VERSION, "KraftVersionRecord", kraft_version=1),
                   _control(KRAFT_VOTERS, "VotersRecord", voters=[_voter(each) for each in voters])]
    levels = [_feature(name, level) for name, level in features.items() if level]
    footer = [_control(SNAPSHOT_FOOTER, "SnapshotFooterRecord")]
    snapshot = Path(controller.directory, "__cluster_metadata-0", f"{0:020}-{0:010}.checkpoint")
    snapshot.parent.mkdir()
    snapshot.write_bytes(
        wire.batch(header, attributes=CONTROL_BATCH, leader_epoch=0) +
        wire.batch(levels, base_offset=len(header), leader_epoch=0) +
        wire.batch(footer, attributes=CONTROL_BATCH, base_offset=len(header) + len(levels), leader_epoch=0))
