#include "engine/broker/share/dead_letters/dead_letter_batch.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/broker/share/dead_letters/record_finder.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record.h"

namespace gyre {
namespace {

// Only a single letter makes a batch larger.
constexpr int64_t kUsualLetterBatchBytes = 512 << 10;
// After this much reading a batch begins no further read, so that the handler is free again soon.
constexpr int64_t kLetterWorkBytes = 8 << 20;
// The most that the lengths and deltas of a letter take.
constexpr int64_t kLetterFramingBytes = 48;

// Applications tell the causes apart by these texts, so they equal Kafka's.
absl::string_view TextOfCause(DeadLetterCause cause) {
  return cause == DeadLetterCause::kRejected ? "Offset rejected by client."
                                             : "Offset delivery count exceeded the threshold.";
}

int64_t FieldBytes(std::optional<absl::string_view> field) {
  return std::ssize(field.value_or(""));
}

class DeadLetterBatchBuilder {
 public:
  explicit DeadLetterBatchBuilder(const DeadLetterBatchOptions& options) : options_(options) {
    if (options.log != nullptr) finder_.emplace(*options.log);
  }

  // False: the batch is full.
  bool TryAdd(const DeadLetterRange& range, int64_t offset) {
    if (finder_ && finder_->MustRead(offset) && finder_->work_bytes() >= kLetterWorkBytes) {
      return false;
    }
    const absl::AlphaNum partition(options_.partition);
    const absl::AlphaNum offset_text(offset);
    const absl::AlphaNum count(range.delivery_count);
    const RecordHeader headers[] = {{"__dlq.errors.topic", options_.topic},
                                    {"__dlq.errors.partition", partition.Piece()},
                                    {"__dlq.errors.offset", offset_text.Piece()},
                                    {"__dlq.errors.group", options_.group_id},
                                    {"__dlq.errors.delivery.count", count.Piece()},
                                    {"__dlq.errors.message", TextOfCause(range.cause)}};
    int64_t bytes = builder_.size_bytes() + kLetterFramingBytes;
    for (const RecordHeader& each : headers) bytes += FieldBytes(each.key) + FieldBytes(each.value);
    const Record* record = finder_ ? finder_->Find(offset) : nullptr;
    if (record != nullptr) bytes += FieldBytes(record->key) + FieldBytes(record->value);
    if (builder_.record_count() > 0 &&
        bytes > std::min(options_.max_batch_bytes, kUsualLetterBatchBytes)) {
      return false;
    }
    if (record != nullptr && bytes <= options_.max_batch_bytes) {
      builder_.Add(options_.timestamp_ms, record->key, record->value, headers);
    } else {
      builder_.Add(options_.timestamp_ms, std::nullopt, std::nullopt, headers);
      if (finder_) ++uncopied_count_;
    }
    end_offset_ = offset + 1;
    return true;
  }

  DeadLetterBatch Build() {
    const int32_t letter_count = builder_.record_count();
    return {builder_.Build(), end_offset_, letter_count, uncopied_count_};
  }

 private:
  const DeadLetterBatchOptions& options_;
  std::optional<RecordFinder> finder_;
  BatchBuilder builder_;
  int64_t end_offset_ = 0;
  int32_t uncopied_count_ = 0;
};

}  // namespace

DeadLetterBatch BuildDeadLetterBatch(const DeadLetterBatchOptions& options,
                                     absl::Span<const DeadLetterRange> ranges) {
  DeadLetterBatchBuilder builder(options);
  for (const DeadLetterRange& range : ranges) {
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      if (!builder.TryAdd(range, offset)) return builder.Build();
    }
  }
  return builder.Build();
}

}  // namespace gyre
