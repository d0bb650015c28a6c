#include "engine/broker/handlers/records/expanded_batches.h"

#include <utility>

#include "engine/record/compression.h"
#include "engine/record/record_batch.h"
#include "engine/record/validator.h"

namespace gyre {

bool ExpandedBatches::TryExpand(const proto::ProduceRequest& request) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      const absl::string_view records = partition.records.bytes();
      if (records.size() < batch::kHeaderBytes) continue;
      const RecordBatchView view(records);
      if (view.codec() != Codec::kGzip) continue;
      if (view.size_bytes() != std::ssize(records)) return false;
      std::string payload = ExpandForValidation(view, kQuickExpansionBytes);
      if (payload.empty()) return false;
      batches_.push_back({records.data(), std::move(payload)});
    }
  }
  return true;
}

absl::string_view ExpandedBatches::PayloadOf(absl::string_view records) const {
  for (const Batch& each : batches_) {
    if (each.in_request == records.data()) return each.payload;
  }
  return {};
}

}  // namespace gyre
