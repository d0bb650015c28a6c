#include "tests/fuzz/salvage_check.h"

#include <cstdint>
#include <iterator>
#include <ostream>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/storage/recovery/log_recovery.h"
#include "glog/logging.h"
#include "tools/log/console.h"
#include "tools/log/file_dump.h"
#include "tools/log/salvage.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

std::string CheckSalvage(absl::string_view bytes) {
  FaultInjectingFileSystem disk(1);
  const auto store = [&](const std::string& path, absl::string_view content) {
    CHECK(disk.WriteFileAtomically(path, content).ok());
    return disk.Open(path, OpenMode::kRead).value();
  };
  const std::vector<Stretch> stretches = Salvage(*store("/given", bytes), 0, INT64_MAX).value();
  std::string kept;
  int64_t position = 0;
  int64_t batch_count = 0;
  for (const Stretch& stretch : stretches) {
    CHECK_EQ(stretch.position, position);
    CHECK_GT(stretch.size_bytes(), 0);
    position = stretch.end_position;
    if (!stretch.is_whole()) continue;
    kept.append(bytes.data() + stretch.position, stretch.size_bytes());
    batch_count += stretch.batch_count;
  }
  CHECK_EQ(position, std::ssize(bytes));

  const auto count_down = [&](int64_t, const auto&) { --batch_count; };
  CHECK_EQ(ScanSegment(*store("/kept", kept), 0, count_down).value().valid_bytes, std::ssize(kept));
  CHECK_EQ(batch_count, 0);

  std::ostream nowhere(nullptr);
  const ManualClock clock;
  Console console(nowhere, nowhere, clock, false);
  const absl::Status dumped = DumpFile(disk, "/given", {FileKind::kLog}, Detail::kData, console);
  CHECK(dumped.ok() || absl::IsDataLoss(dumped)) << dumped;
  return kept;
}

}  // namespace gyre::log_tool
