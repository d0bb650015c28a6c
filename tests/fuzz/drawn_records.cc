#include "tests/fuzz/drawn_records.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "glog/logging.h"
#include "proto/all_messages.h"
#include "tests/unit/proto/random_message.h"

namespace gyre {

RecordDrawer::RecordDrawer(absl::string_view suffix) {
  for (const proto::MessageDescriptor* message : proto::AllMessages()) {
    absl::string_view name = message->name;
    if (message->record_type >= 0 && absl::ConsumeSuffix(&name, suffix))
      schemas_.push_back({proto::FindMessage(absl::StrCat(name, "Key")), message});
  }
  CHECK(!schemas_.empty()) << "no schema ends in " << suffix;
}

// A record takes four bytes: whether it is a tombstone, its schema, and two for its content.
std::vector<DrawnRecord> RecordDrawer::Draw(absl::string_view input) const {
  constexpr size_t kMaxRecordCount = 16;
  constexpr int kFirstTombstoneByte = 224;
  const auto byte = [&input](size_t index) { return static_cast<uint8_t>(input[index]); };
  std::vector<DrawnRecord> records;
  for (; input.size() >= 4 && records.size() < kMaxRecordCount; input.remove_prefix(4)) {
    const auto [key, value] = schemas_[byte(1) % schemas_.size()];
    const int version_count = value->max_version - value->min_version + 1;
    const auto version = static_cast<int16_t>(value->min_version + byte(2) % version_count);
    proto::RandomMessage random(byte(2) << 8 | byte(3), proto::RandomMessage::Values::kFew);
    records.push_back({.type = value->record_type,
                       .version = version,
                       .key = key == nullptr ? "" : random.Encode(*key, 0),
                       .value = random.Encode(*value, version),
                       .is_tombstone = byte(0) >= kFirstTombstoneByte});
  }
  return records;
}

}  // namespace gyre
