#include "engine/broker/handlers/records/inline_produces.h"

#include <cstddef>

#include "engine/record/record_batch.h"
#include "proto/frame.h"
#include "proto/produce.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// Holds a full batch of the Java producer's default size, 16 KiB.
constexpr size_t kMaxFrameBytes = size_t{17} << 10;

bool HasOnePlainBatch(absl::string_view frame) {
  wire::Reader reader(frame);
  reader.set_allocation_limit(kMaxFrameBytes);
  proto::RequestHeader header;
  proto::ProduceRequest request;
  if (!proto::DecodeRequestHeader(reader, header) ||
      !request.Decode(reader, header.request_api_version) || request.topic_data.size() != 1 ||
      request.topic_data[0].partition_data.size() != 1) {
    return false;
  }
  const absl::string_view records = request.topic_data[0].partition_data[0].records.bytes();
  // A small compressed batch may take any time to expand.
  return records.size() >= batch::kHeaderBytes && RecordBatchView(records).codec() == Codec::kNone;
}

}  // namespace

bool InlineProduces::Admits(absl::string_view frame, int64_t now_ns) const {
  return frame.size() <= kMaxFrameBytes &&
         now_ns >= paused_until_ns_.load(std::memory_order_relaxed) && HasOnePlainBatch(frame);
}

void InlineProduces::OnServed(int64_t start_ns, int64_t end_ns) {
  const int64_t taken_ns = end_ns - start_ns;
  if (taken_ns < kStallNs) return;
  paused_until_ns_.store(end_ns + kPausePerStall * taken_ns, std::memory_order_relaxed);
}

}  // namespace gyre
