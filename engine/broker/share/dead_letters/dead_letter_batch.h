// The records of a dead-letter topic, with the headers that Kafka gives them (KIP-1191).
//
// Threads: any that may block.
#ifndef GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_BATCH_H_
#define GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_BATCH_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/share/partition/share_partition_messages.h"

namespace gyre {

class PartitionLog;

struct DeadLetterBatchOptions {
  absl::string_view group_id;
  absl::string_view topic;
  int32_t partition = 0;
  // The log from which keys and values are copied. Null: the letters have only headers.
  const PartitionLog* log = nullptr;
  int64_t max_batch_bytes = 0;  // that the dead-letter topic takes
  int64_t timestamp_ms = 0;
};

struct DeadLetterBatch {
  std::string bytes;
  int64_t end_offset = 0;  // after the source offset of the last letter
  int32_t letter_count = 0;
  // The letters without their key and value, which were unreadable or too large for the topic.
  int32_t uncopied_count = 0;
};

// Has letters for the first offsets of `ranges`, and at least one. Precondition: there is a range.
DeadLetterBatch BuildDeadLetterBatch(const DeadLetterBatchOptions& options,
                                     absl::Span<const DeadLetterRange> ranges);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_DEAD_LETTER_BATCH_H_
