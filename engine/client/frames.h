// Whole requests and answers as strings, for clients that are content with a copy.
//
// Threads: any.
#ifndef GYRE_ENGINE_CLIENT_FRAMES_H_
#define GYRE_ENGINE_CLIENT_FRAMES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "proto/frame.h"

namespace gyre {

// With the length in front.
template <typename Request>
std::string RequestFrame(const Request& request, absl::string_view client_id,
                         int32_t correlation_id, int16_t version) {
  std::string bytes(proto::RequestSize(request, client_id, version), '\0');
  wire::Writer writer(bytes.data(), bytes.size());
  proto::EncodeRequest(writer, request, client_id, correlation_id, version);
  return bytes;
}

// False if `payload` is malformed or answers another request. `response` points into `payload`.
template <typename Response>
bool DecodeAnswer(absl::string_view payload, int32_t correlation_id, int16_t version,
                  Response& response) {
  constexpr size_t kMaxDecodedBytes = 64 << 20;
  wire::Reader reader(payload);
  reader.set_allocation_limit(kMaxDecodedBytes);
  proto::ResponseHeader header;
  return proto::DecodeResponseHeader(reader, Response::kApiKey, version, header) &&
         header.correlation_id == correlation_id && response.Decode(reader, version);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_FRAMES_H_
