#include "engine/broker/handlers/records/inline_produces.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "engine/broker/handlers/records/produce_operation.h"
#include "engine/record/compression.h"
#include "engine/record/gzip_member.h"
#include "engine/record/record_batch.h"
#include "engine/storage/log/append_request.h"
#include "proto/frame.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// The log would pass a larger batch on to a handler.
constexpr size_t kMaxSmallFrameBytes = AppendRequest::kMaxUnblockedBytes;
// The appends of a larger request would hold up the processor's other connections for too long.
constexpr size_t kMaxProduceFrameBytes = 32 * kMaxSmallFrameBytes;
constexpr size_t kMaxBatchCount = 64;
constexpr int16_t kFirstFlexibleVersion = 9;

void SkipTaggedFields(wire::Reader& reader, bool is_flexible) {
  if (!is_flexible) return;
  for (wire::TagReader tags(reader); tags.Next();) tags.TakeValue();
}

// What `records` count towards kMaxBatchCount; 0 if they need a handler.
size_t WeighBatch(absl::string_view records) {
  if (records.size() < batch::kHeaderBytes || records.size() > kMaxSmallFrameBytes) return 0;
  const RecordBatchView header(records);
  const Codec codec = header.codec();
  if (codec == Codec::kNone) return 1;
  if (header.size_bytes() != std::ssize(records)) return 0;
  if (codec != Codec::kGzip) return ExpandsQuickly(codec, header.payload()) ? 2 : 0;
  // ExpandedBatches tests the announcement. A transaction's batch may be appended later, and would
  // be expanded twice.
  const int64_t announced_bytes = AnnouncedGzipBytes(header.payload());
  if (announced_bytes == 0 || announced_bytes > kQuickExpansionBytes || header.is_transactional())
    return 0;
  // Every dozen bytes can begin a block with new tables, however little the block yields.
  return 2 + (records.size() >> 10);
}

// Decoding the request would allocate on the processor, also for the requests that then go to a
// handler.
bool HasFewSmallBatches(absl::string_view frame, InlineProduces::BatchFilter allows) {
  wire::Reader reader(frame);
  proto::RequestHeader header;
  if (!proto::DecodeRequestHeader(reader, header)) return false;
  const bool is_flexible = header.request_api_version >= kFirstFlexibleVersion;
  const auto read_count = [&] {
    return reader.ReadCount(is_flexible, /*min_wire_size=*/1, /*memory_size=*/1);
  };
  reader.ReadNullableString(is_flexible);  // transactional_id
  reader.ReadInt16();                      // acks
  reader.ReadInt32();                      // timeout_ms
  size_t count = 0;
  for (size_t topics = read_count(); topics > 0 && reader.ok(); --topics) {
    InlineProduces::Batch batch;
    std::optional<Codec> previous_codec;
    if (header.request_api_version >= ProduceOperation::kFirstVersionWithTopicIds) {
      batch.topic_id = reader.ReadUuid();
    } else {
      batch.topic = reader.ReadString(is_flexible);
    }
    for (size_t partitions = read_count(); partitions > 0; --partitions) {
      batch.partition = reader.ReadInt32();
      const absl::string_view records = reader.ReadNullableBytes(is_flexible).value_or("");
      const size_t weight = WeighBatch(records);
      count += weight;
      if (weight == 0 || count > kMaxBatchCount) return false;
      batch.codec = RecordBatchView(records).codec();
      if (std::exchange(previous_codec, batch.codec) != batch.codec && !allows(batch)) return false;
      SkipTaggedFields(reader, is_flexible);
    }
    SkipTaggedFields(reader, is_flexible);
  }
  return reader.ok() && count > 0;
}

}  // namespace

bool InlineProduces::Admits(absl::string_view frame, int64_t now_ns, BatchFilter allows) const {
  const bool may_be_large =
      now_ns + kPauseCreditNs >= large_paused_until_ns_.load(std::memory_order_relaxed);
  if (frame.size() > (may_be_large ? kMaxProduceFrameBytes : kMaxSmallFrameBytes) ||
      stall_guard_.IsPaused(now_ns)) {
    return false;
  }
  const auto allows_now = [&](const Batch& batch) {
    return (may_be_large || batch.codec == Codec::kNone) && allows(batch);
  };
  return HasFewSmallBatches(frame, allows_now);
}

bool InlineProduces::Admits(absl::string_view frame, int64_t now_ns) const {
  return Admits(frame, now_ns, [](const Batch& batch) { return batch.codec == Codec::kNone; });
}

void InlineProduces::OnServed(size_t frame_bytes, int64_t start_ns, int64_t end_ns) {
  const int64_t taken_ns = end_ns - start_ns;
  if (frame_bytes > kMaxSmallFrameBytes || taken_ns >= kLargeRequestNs) {
    // Small requests go on during a pause, and must not lengthen it without bound.
    const int64_t from_ns =
        std::max(large_paused_until_ns_.load(std::memory_order_relaxed), start_ns);
    if (frame_bytes > kMaxSmallFrameBytes || from_ns <= start_ns + kPauseCreditNs) {
      large_paused_until_ns_.store(from_ns + (1 + kPausePerLargeRequest) * taken_ns,
                                   std::memory_order_relaxed);
    }
  }
  stall_guard_.OnWorkDone(start_ns, end_ns);
}

}  // namespace gyre
