#include "tests/fuzz/batch_filter_check.h"

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/record/record_batch.h"
#include "engine/storage/cleaning/batch_filter.h"
#include "glog/logging.h"

namespace gyre {

bool CheckBatchFilter(absl::string_view bytes) {
  if (CheckBatchShape(bytes) != BatchShape::kOk) return false;
  const RecordBatchView header(bytes);
  BatchFilter filter(1 << 20);
  if (header.record_count() == 0 ||
      !filter.Open(bytes.substr(0, static_cast<size_t>(header.size_bytes()))).ok())
    return false;
  const auto describe = [](const KeyedRecord& record) {
    return absl::StrCat(record.offset, " ", record.timestamp, " ", record.tail);
  };
  std::string kept;
  int index = 0;
  const auto keeps = [&](const KeyedRecord& record) {
    if (index++ % 2 != 0) return false;
    kept += describe(record);
    return true;
  };
  const absl::string_view rewritten = filter.Rewrite(keeps, header.max_timestamp(), {});
  CHECK(CheckBatchShape(rewritten) == BatchShape::kOk);
  BatchFilter again(4 << 20);
  CHECK(again.Open(rewritten).ok());
  std::string found;
  again.ForEach([&](const KeyedRecord& record) { found += describe(record); });
  CHECK(found == kept);
  return true;
}

}  // namespace gyre
