// Any record of `__consumer_offsets` is skipped, or gives a group that can live and expire. The
// input is a byte with the size of the key, the key, and the value. The input also counts as a
// series of drawn records.
//
//   tools/dev/fuzz 60 //tests/unit/broker/groups:group_record_fuzz
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "glog/logging.h"
#include "tests/fuzz/drawn_records.h"
#include "tests/unit/broker/groups/record_check.h"

namespace gyre {
namespace {

void CheckDrawnRecords(absl::string_view input) {
  static const RecordDrawer drawer("Value");
  const auto prefix = [](int16_t number) { return std::string{0, static_cast<char>(number)}; };
  TableHost host;
  for (const DrawnRecord& record : drawer.Draw(input)) {
    std::optional<std::string> value;
    if (!record.is_tombstone) value = prefix(record.version) + record.value;
    host.table.TryReplay(prefix(record.type) + record.key, value);
  }
  CheckReplayedGroups(host);
}

}  // namespace
}  // namespace gyre

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  gyre::CheckDrawnRecords({reinterpret_cast<const char*>(data), size});
  if (size == 0 || data[0] >= size) return 0;
  const absl::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  gyre::CheckGroupRecord(bytes.substr(0, data[0]), bytes.substr(data[0]));
  return 0;
}
