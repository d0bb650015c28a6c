// The records of a request's gzip batches. Only expanding such a batch shows whether it is as small
// as it announces. A processor therefore expands them all before the request has any effect, and
// leaves the request to a handler if that fails (decision 0071).
//
// Threads: one.
// Owns: the expanded records.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_EXPANDED_BATCHES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_EXPANDED_BATCHES_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/produce.h"

namespace gyre {

class ExpandedBatches {
 public:
  // False: a gzip payload is damaged, odd, or larger than kQuickExpansionBytes.
  bool TryExpand(const proto::ProduceRequest& request);
  // For AppendRequest::expanded_payload. `records` is a partition's field in the request.
  absl::string_view PayloadOf(absl::string_view records) const;

 private:
  struct Batch {
    const char* in_request;
    std::string payload;
  };

  std::vector<Batch> batches_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_EXPANDED_BATCHES_H_
