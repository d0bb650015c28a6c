// Arbitrary wire bytes for a TLS stream. The first byte chooses the cuts, and whether a handshake
// of TLS 1.2 or 1.3 comes first.
//
//   tools/dev/fuzz 60 //tests/fuzz:tls_stream_fuzz
#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "glog/logging.h"
#include "tests/integration/tls_stream/tls_peer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  static const auto* const kListener = new gyre::testing::TlsListener();
  gyre::testing::StreamDriver server(*kListener->factory);
  if ((data[0] & 1) != 0) {
    gyre::testing::TlsPeer client((data[0] & 2) != 0 ? TLS1_3_VERSION : TLS1_2_VERSION);
    server.ShakeHandsWith(client);
  }
  const size_t piece_bytes = size_t{1} << (data[0] >> 4);
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  for (size_t at = 1; at < size; at += piece_bytes) server.Feed(input.substr(at, piece_bytes));
  CHECK(server.received.empty()) << "bytes that no key had sealed came out as data";
  server.stream->End();
  server.stream->Encode({});
  return 0;
}
