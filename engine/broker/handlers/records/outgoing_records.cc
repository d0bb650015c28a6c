#include "engine/broker/handlers/records/outgoing_records.h"

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "engine/base/limited_log.h"
#include "engine/concurrent/blocking.h"

namespace gyre {

bool OutgoingRecords::TryPinOrCopy(int64_t& recent_left_bytes) {
  if (slice.size_bytes <= recent_left_bytes) copy = recent.FindSmallRuns(slice);
  if (!copy.empty()) {
    recent_left_bytes -= slice.size_bytes;
    slice.file = FileRef();
    return true;
  }
  const FileRef file = std::exchange(slice.file, slice.file->Pin());
  if (slice.file) return true;
  AssertMayBlock("copies records from a file");
  copy = Buffer::Allocate(static_cast<uint32_t>(slice.size_bytes));
  const absl::Status read = file->ReadExactly(slice.position, copy.data(), copy.size_bytes());
  if (read.ok()) return true;
  GYRE_LOG_EVERY(ERROR, 10) << read;
  slice = FileSlice();
  return false;
}

void OutgoingRecords::MoveTo(std::vector<NetworkSend::Part>& parts) {
  if (!slice.file || slice.size_bytes == 0) return;
  const auto add = [&parts](auto part) { parts.emplace_back(std::move(part)); };
  recent.Split(std::move(slice), add, add);
}

}  // namespace gyre
