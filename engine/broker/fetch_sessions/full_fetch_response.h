// The response to a fetch with an implicit session (decision 0083). This struct encodes the bytes
// of a proto::FetchResponse, but keeps only the offsets of a resting partition and allocates
// nothing for a topic. It has the members that RequestContext::Reply expects of a generated
// response.
//
// Threads: one at a time.
// Borrows: the records and the hosts, like a generated response.
// Invariants: the topics divide `names` and `partitions` among them, in order; exactly one
// partition refers to each element of `read`.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_FULL_FETCH_RESPONSE_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_FULL_FETCH_RESPONSE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/uuid.h"
#include "proto/fetch.h"
#include "proto/wire/api_key.h"
#include "proto/wire/error_code.h"
#include "proto/wire/writer.h"

namespace gyre {

struct FullFetchResponse {
  static constexpr ApiKey kApiKey = ApiKey::kFetch;
  static constexpr uint32_t kResting = UINT32_MAX;

  struct Topic {
    Uuid id;
    size_t name_size = 0;
    size_t partition_count = 0;
  };
  struct Partition {
    int64_t high_watermark = 0;
    int64_t log_start_offset = 0;
    int32_t index = 0;
    uint32_t place_in_read = kResting;        // Any other value makes the fields above unused.
    ErrorCode error_code = ErrorCode::kNone;  // for the metrics
  };

  size_t EncodedSize(int16_t version) const;
  void Encode(wire::Writer& writer, int16_t version) const;

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  bool lists_aborted = false;  // A resting partition has an empty list, instead of null.
  std::string names;
  std::vector<Topic> topics;
  std::vector<Partition> partitions;
  std::vector<proto::FetchResponse::Partition> read;
  std::vector<proto::FetchResponse::NodeEndpoint> node_endpoints;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_FULL_FETCH_RESPONSE_H_
