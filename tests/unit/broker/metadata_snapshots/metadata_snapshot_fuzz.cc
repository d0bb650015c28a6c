// Fuzzes the reading of metadata snapshots and of the records in them. The input counts as a
// snapshot, as one record, and as a series of drawn records.
//
//   tools/dev/fuzz 60 //tests/unit/broker/metadata_snapshots:metadata_snapshot_fuzz
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/record/batch_builder.h"
#include "glog/logging.h"
#include "tests/fuzz/drawn_records.h"
#include "tests/unit/broker/metadata_snapshots/snapshot_check.h"

namespace gyre {
namespace {

std::string BatchOf(absl::string_view record) {
  return BatchBuilder().Add(0, std::nullopt, record).Build();
}

// Leaves out the records that would end the replay.
std::string DrawLog(absl::string_view input) {
  static const RecordDrawer drawer("Record");
  std::string log;
  for (const DrawnRecord& record : drawer.Draw(input)) {
    const std::string frame = {kMetadataFrameVersion, static_cast<char>(record.type),
                               static_cast<char>(record.version)};
    const std::string batch = BatchOf(frame + record.value);
    if (MetadataReplayer().Apply(log + batch).ok()) log += batch;
  }
  return log;
}

}  // namespace
}  // namespace gyre

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  const absl::string_view input(reinterpret_cast<const char*>(data), size_bytes);
  gyre::CheckSnapshotBytes(input);
  gyre::CheckSnapshotBytes(gyre::BatchOf(input));
  if (const std::string log = gyre::DrawLog(input); !log.empty()) gyre::CheckSnapshotBytes(log);
  return 0;
}
