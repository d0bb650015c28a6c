// The property that the fuzzer and its seeded stand-in check.
#ifndef GYRE_TESTS_UNIT_BROKER_METADATA_SNAPSHOTS_SNAPSHOT_CHECK_H_
#define GYRE_TESTS_UNIT_BROKER_METADATA_SNAPSHOTS_SNAPSHOT_CHECK_H_

#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "glog/logging.h"

namespace gyre {

// Any bytes are refused or give an image, and that image survives a snapshot unchanged. The replay
// ignores the check's verdict, so that changed bytes get past the checksums.
inline void CheckSnapshotBytes(absl::string_view bytes) {
  CheckMetadataSnapshot(bytes).IgnoreError();
  MetadataReplayer first;
  if (!first.Apply(bytes).ok()) return;
  first.Finish()->CheckInvariants();
  const std::string snapshot = EncodeMetadataSnapshot(*first.Finish(), first.quorum_records(), 0);
  CHECK(CheckMetadataSnapshot(snapshot).ok());
  MetadataReplayer second;
  CHECK_EQ(second.Apply(snapshot), absl::OkStatus());
  CHECK(EncodeMetadataSnapshot(*second.Finish(), second.quorum_records(), 0) == snapshot);
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_METADATA_SNAPSHOTS_SNAPSHOT_CHECK_H_
