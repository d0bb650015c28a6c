#include "tests/integration/tls_stream/tls_peer.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <unistd.h>

#include <cstddef>

#include "absl/cleanup/cleanup.h"
#include "absl/types/span.h"
#include "glog/logging.h"

namespace gyre::testing {

const TestCertificate& TestAuthority() {
  static const auto* const kAuthority = new TestCertificate(TestCertificate::Authority());
  return *kAuthority;
}

TlsListener::TlsListener(const TlsStreamOptions& streams, const TlsOptions& options)
    : context(TlsContext::ForServer(options).value()),
      factory(TlsStreamFactory::Create(*context, streams).value()) {}

TlsPeer::TlsPeer(int version) {
  static SSL_CTX* const kContext = SSL_CTX_new(TLS_client_method());
  ssl_.reset(SSL_new(kContext));
  SSL_set_security_level(ssl(), 0);
  SSL_set1_groups_list(ssl(), "X25519:P-256");
  SSL_set_min_proto_version(ssl(), version);
  SSL_set_max_proto_version(ssl(), version);
  SSL_set_bio(ssl(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl());
}

void TlsPeer::Present(const TestCertificate& certificate) const {
  CHECK_EQ(SSL_use_certificate(ssl(), certificate.certificate.get()), 1);
  CHECK_EQ(SSL_use_PrivateKey(ssl(), certificate.key.get()), 1);
}

void TlsPeer::Feed(absl::string_view wire) {
  BIO_write(SSL_get_rbio(ssl()), wire.data(), static_cast<int>(wire.size()));
  ERR_clear_error();
  char plain[SSL3_RT_MAX_PLAIN_LENGTH];
  size_t size_bytes = 0;
  while (SSL_read_ex(ssl(), plain, sizeof(plain), &size_bytes) == 1) {
    received.append(plain, size_bytes);
  }
  const int error = SSL_get_error(ssl(), 0);
  if (error == SSL_ERROR_WANT_READ) return;
  ending = error == SSL_ERROR_ZERO_RETURN ? "close_notify" : TakeOpenSslError();
}

std::string TlsPeer::TakeWire() const {
  std::string wire(BIO_ctrl_pending(SSL_get_wbio(ssl())), '\0');
  BIO_read(SSL_get_wbio(ssl()), wire.data(), static_cast<int>(wire.size()));
  return wire;
}

std::string TlsPeer::Seal(absl::string_view plain) const {
  size_t written = 0;
  CHECK_EQ(SSL_write_ex(ssl(), plain.data(), plain.size(), &written), 1) << ending;
  return TakeWire();
}

std::string TlsPeer::KeyUpdate(int type) const {
  CHECK_EQ(SSL_key_update(ssl(), type), 1);
  CHECK_EQ(SSL_do_handshake(ssl()), 1);
  return TakeWire();
}

std::string TlsPeer::CloseNotify() const {
  SSL_shutdown(ssl());
  return TakeWire();
}

void StreamDriver::Feed(absl::string_view wire) {
  const absl::Cleanup check = [this] { stream->CheckInvariants(); };
  std::string early_wire;
  if (stream->state() == Stream::State::kHandshaking) {
    if (wire.empty() || !stream->Handshake(wire, *this)) return;
    while (!step_done_.exchange(false)) usleep(50);
    if (stream->state() != Stream::State::kOpen) return;
    early_wire = stream->TakeEstablished().early_wire;
    wire = early_wire;
  }
  std::string plain(stream->undecoded_bytes() + wire.size(), '\0');
  plain.resize(stream->Decode(&wire, absl::MakeSpan(plain)));
  CHECK(wire.empty() || stream->state() != Stream::State::kOpen);
  received += plain;
}

void StreamDriver::ShakeHandsWith(TlsPeer& peer) {
  peer.Feed("");
  for (std::string wire = peer.TakeWire(); !wire.empty(); wire = peer.TakeWire()) {
    Feed(wire);
    peer.Feed(stream->Encode({}).view());
  }
  CHECK(stream->state() == Stream::State::kOpen) << stream->failure();
}

}  // namespace gyre::testing
