// A TLS client without a socket, so that a test decides how the records are cut and damaged, and a
// server's stream that is connected to such a client by hand.
#ifndef GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_PEER_H_
#define GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_PEER_H_

#include <openssl/ssl.h>

#include <atomic>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/network/stream/stream.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/stream/tls_stream_factory.h"
#include "engine/tls/tls_context.h"
#include "engine/tls/tls_options.h"
#include "tests/unit/tls/test_certificates.h"

namespace gyre::testing {

const TestCertificate& TestAuthority();

struct TlsListener {
  explicit TlsListener(const TlsStreamOptions& streams = {},
                       const TlsOptions& options = TestAuthority().Options());

  std::unique_ptr<TlsContext> context;
  std::unique_ptr<TlsStreamFactory> factory;
};

// The client has no certificate, and does not check the server's.
class TlsPeer {
 public:
  explicit TlsPeer(int version = TLS1_3_VERSION);

  SSL* ssl() const { return ssl_.get(); }
  bool established() const { return SSL_is_init_finished(ssl()) == 1; }
  void Present(const TestCertificate& certificate) const;

  // Goes on with the handshake, and appends decrypted bytes to `received`.
  void Feed(absl::string_view wire);
  // These return the bytes for the server, with any earlier output in front.
  std::string TakeWire() const;
  std::string Seal(absl::string_view plain) const;
  std::string KeyUpdate(int type = SSL_KEY_UPDATE_REQUESTED) const;
  std::string CloseNotify() const;

  std::string received;
  std::string ending;  // "close_notify" or OpenSSL's error; empty while the stream lasts

 private:
  SslPtr ssl_;
};

// Drives a stream as a processor does.
class StreamDriver final : private Stream::StepListener {
 public:
  explicit StreamDriver(StreamFactory& factory) : stream(factory.NewStream(nullptr)) {}

  // Waits for a handshake step, and appends decrypted bytes to `received`.
  void Feed(absl::string_view wire);
  void ShakeHandsWith(TlsPeer& peer);

  const std::unique_ptr<Stream> stream;
  std::string received;

 private:
  void OnStepDone() override { step_done_ = true; }

  std::atomic<bool> step_done_{false};
};

}  // namespace gyre::testing

#endif  // GYRE_TESTS_INTEGRATION_TLS_STREAM_TLS_PEER_H_
