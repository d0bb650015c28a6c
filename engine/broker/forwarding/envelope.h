// The bytes of a request that a broker forwards for its client, and of the answer (KIP-590).
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_ENVELOPE_H_
#define GYRE_ENGINE_BROKER_FORWARDING_ENVELOPE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/requester.h"
#include "proto/wire/api_key.h"
#include "proto/wire/reader.h"

namespace gyre {

struct ForwardedRequest {
  Requester client;
  ApiKey api = ApiKey::kApiVersions;
  int16_t version = 0;
  int32_t correlation_id = 0;
  std::string body;
  int64_t kept_bytes = 0;  // further memory that the caller keeps until the answer
};

// The body of an Envelope request of `envelope_version`.
std::string EncodeEnvelope(const ForwardedRequest& request, int16_t envelope_version);

// The body of the answer within an Envelope's response_data. Null when the header is malformed or
// belongs to another request.
std::optional<absl::string_view> UnwrapAnswer(const ForwardedRequest& request,
                                              absl::string_view response_data);

// Decodes the body of a forwarded request or of its answer. False when the body is malformed, or
// when its arrays would take more memory than those of a client's request may.
template <typename Message>
bool TryDecodeForwarded(absl::string_view body, int16_t version, Message& message) {
  constexpr size_t kMaxDecodedBytes = 64 << 20;
  wire::Reader reader(body);
  reader.set_allocation_limit(kMaxDecodedBytes);
  return message.Decode(reader, version);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_ENVELOPE_H_
