// A log with a write path whose sizes suit small tests.
#ifndef GYRE_TESTS_UNIT_STORAGE_WRITES_WRITE_FIXTURE_H_
#define GYRE_TESTS_UNIT_STORAGE_WRITES_WRITE_FIXTURE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/storage/log/write_path.h"
#include "engine/timer/timer.h"
#include "tests/unit/storage/storage_test_util.h"
#include "tests/unit/storage/writes/queued_lane.h"

namespace gyre {

// The window has 16 blocks for direct writes, and the room of one more for small runs.
inline constexpr WriteConfig kSmallWrites = {.direct_min_bytes = 2000,
                                             .window_bytes = 136 << 10,
                                             .window_block_bytes = 8192,
                                             .gather_bytes = 50'000,
                                             .prepared_segment_min_bytes = 0};

class WriteFixture : public LogFixture {
 public:
  explicit WriteFixture(const LogConfig& config = {}, const WriteConfig& writes = kSmallWrites,
                        FlushMode mode = FlushMode::kGroup, uint64_t seed = 1)
      : LogFixture(mode, seed), path(writes, timer, clock) {
    options.config = config;
    options.write_path = &path;
    options.lane = &lane;
    Create();
  }
  ~WriteFixture() { lane.RunAll(); }

  int64_t AddRecord(size_t value_bytes) { return Add(MakeBatch("r", 1, value_bytes)); }
  void AdvanceMs(int64_t ms) {
    clock.AdvanceMs(ms);
    timer.RunOnce(clock.NowNs());
  }
  bool Has(const std::string& name) { return disk.Exists(absl::StrCat(kPath, "/", name)).value(); }
  std::string FirstFile() {
    return disk.ReadFile(absl::StrCat(kPath, "/", LogSegment::FileName(0, ".log"))).value();
  }
  // The bytes that a fetch would send.
  std::string Sent(const ReadResult& read) {
    std::string bytes;
    read.recent.Split(
        read.slice, [&](const Buffer& block) { absl::StrAppend(&bytes, block.view()); },
        [&](const FileSlice& slice) { bytes += BytesOf(slice); });
    return bytes;
  }

  Timer timer{clock};
  QueuedLane lane;
  WritePath path;
  DirectIo& io = path.direct_io();
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_STORAGE_WRITES_WRITE_FIXTURE_H_
