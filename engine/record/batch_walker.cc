#include "engine/record/batch_walker.h"

#include <cstddef>
#include <iterator>

#include "engine/record/legacy_message.h"

namespace gyre {

bool BatchWalker::Next() {
  if (rest_.empty()) return false;
  shape_ = CheckNext();
  if (shape_ != BatchShape::kOk) return false;
  bytes_ = rest_.substr(0, static_cast<size_t>(RecordBatchView(rest_).size_bytes()));
  rest_.remove_prefix(bytes_.size());
  return true;
}

BatchShape BatchWalker::CheckNext() {
  if (rest_.size() < legacy::kMinBytes) return BatchShape::kIncomplete;
  is_legacy_ = IsLegacyMagic(RecordBatchView(rest_).magic());
  if (!is_legacy_) {
    return rest_.size() < batch::kHeaderBytes ? BatchShape::kIncomplete : CheckBatchShape(rest_);
  }
  if (!MakeHeaderOfLegacyMessage(rest_, legacy_header_)) return BatchShape::kBadCounts;
  return header().size_bytes() > std::ssize(rest_) ? BatchShape::kIncomplete : BatchShape::kOk;
}

bool BatchWalker::HasValidCrc() const {
  return header().crc() == (is_legacy_ ? ExtendLegacyCrc(0, bytes_.substr(batch::kMagicAt))
                                       : ComputeBatchCrc(bytes_));
}

}  // namespace gyre
