#include "tests/fuzz/snapshot_check.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "engine/storage/producers/snapshot_format.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kEndOffset = int64_t{1} << 62;

bool CheckFile(absl::string_view bytes) {
  const absl::StatusOr<ProducerMap> producers = DecodeProducerSnapshot(bytes, kEndOffset);
  if (!producers.ok()) {
    CHECK(absl::IsDataLoss(producers.status()));
    return false;
  }
  for (const auto& [id, producer] : *producers) {
    CHECK_GE(id, 0);
    for (const ProducerBatch& stored : producer.batches()) {
      CHECK_GE(stored.base_offset(), 0);
      CHECK_LE(stored.base_offset(), stored.last_offset);
      CHECK_LT(stored.last_offset, kEndOffset);
    }
  }
  const std::string written = EncodeProducerSnapshot(*producers);
  CHECK_LE(written.size(), bytes.size());
  const absl::StatusOr<ProducerMap> again = DecodeProducerSnapshot(written, kEndOffset);
  CHECK(again.ok()) << again.status();
  CHECK(EncodeProducerSnapshot(*again) == written);
  return true;
}

}  // namespace

bool CheckSnapshot(absl::string_view bytes) {
  CheckFile(bytes);
  std::string file = absl::StrCat(EncodeProducerSnapshot({}), bytes);
  StoreBigEndian(file.data() + 6, static_cast<int32_t>(bytes.size() / 46));
  StoreBigEndian<uint32_t>(file.data() + 2, Crc32c(absl::string_view(file).substr(6)));
  return CheckFile(file);
}

}  // namespace gyre
