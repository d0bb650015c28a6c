#include "engine/broker/forwarding/envelope.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/broker/nodes/node_link.h"
#include "proto/default_principal_data.h"
#include "proto/envelope.h"
#include "proto/frame.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// The format of Kafka's DefaultKafkaPrincipalBuilder: a version of two bytes, and the message.
std::string EncodePrincipal(absl::string_view principal) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(principal, absl::MaxSplits(':', 1));
  return std::string(2, '\0') +
         EncodeBody(proto::DefaultPrincipalData{.type = parts.first, .name = parts.second}, 0);
}

// 4 bytes for IPv4, and 16 for IPv6.
std::string EncodeClientAddress(const AddressKey& key) {
  constexpr absl::string_view kMappedIpv4Prefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  std::string bytes(key.begin(), key.end());
  // PeerAddress keeps the interface of a link-local address where the wire has zeros.
  if (key[0] == 0xfe && (key[1] & 0xc0) == 0x80) bytes.replace(4, 4, 4, '\0');
  return std::string(absl::StripPrefix(bytes, kMappedIpv4Prefix));
}

}  // namespace

std::string EncodeEnvelope(const ForwardedRequest& request, int16_t envelope_version) {
  proto::RequestHeader header;
  header.request_api_key = static_cast<int16_t>(request.api);
  header.request_api_version = request.version;
  header.correlation_id = request.correlation_id;
  header.client_id = request.client.client_id;
  const std::string frame = absl::StrCat(
      EncodeBody(header, proto::RequestHeaderVersion(request.api, request.version)), request.body);
  const std::string principal = EncodePrincipal(request.client.principal);
  const std::string address = EncodeClientAddress(request.client.address);
  return EncodeBody(
      proto::EnvelopeRequest{
          .request_data = frame, .request_principal = principal, .client_host_address = address},
      envelope_version);
}

std::optional<absl::string_view> UnwrapAnswer(const ForwardedRequest& request,
                                              absl::string_view response_data) {
  wire::Reader reader(response_data);
  proto::ResponseHeader header;
  if (!proto::DecodeResponseHeader(reader, request.api, request.version, header) ||
      header.correlation_id != request.correlation_id) {
    return std::nullopt;
  }
  return reader.ReadRaw(reader.remaining());
}

}  // namespace gyre
