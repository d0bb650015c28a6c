#include "engine/tls/stream/ssl_engine.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/copy_bytes.h"
#include "engine/tls/stream/record_header.h"
#include "glog/logging.h"

namespace gyre::tls {
namespace {

// Covers the header, IV, MAC and padding of every suite.
constexpr size_t kMaxOverheadBytes = 128;

const char* AdviceFor(int reason) {
  switch (reason) {
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return "; the client offers no version of ssl.enabled.protocols";
    case SSL_R_NO_SHARED_CIPHER:
      return "; the client offers no suite of ssl.cipher.suites that fits the server's key";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "; ssl.client.auth requires a certificate from an authority of the trust store";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "; the client refuses the server's certificate: check the client's trust store, and "
             "the certificate's names and dates";
    default:
      return "";
  }
}

std::string TakeFailure(const SSL* ssl) {
  const char* const advice = AdviceFor(ERR_GET_REASON(ERR_peek_error()));
  const std::string error = TakeOpenSslError();
  const auto verdict = SSL_get_verify_result(ssl);
  if (verdict == X509_V_OK) return error + advice;
  return absl::StrCat("the client's certificate was refused: ",
                      X509_verify_cert_error_string(verdict));
}

}  // namespace

void SslEngine::PrepareOffload(SSL_CTX* context) {
  SSL_CTX_set_keylog_callback(context, OnKeyLogLine);
}

SslEngine::SslEngine(SslPtr ssl, std::string& output) : ssl_(std::move(ssl)), output_(output) {}

std::unique_ptr<SslEngine> SslEngine::Create(SslPtr ssl, std::string& output) {
  if (ssl == nullptr || BioMethod() == nullptr) return nullptr;
  BIO* const bio = BIO_new(BioMethod());
  if (bio == nullptr) return nullptr;
  SSL_set_bio(ssl.get(), bio, bio);
  // The records behind the client's Finished belong to Open.
  SSL_set_read_ahead(ssl.get(), 0);
  auto engine = absl::WrapUnique(new SslEngine(std::move(ssl), output));
  BIO_set_data(bio, engine.get());
  SSL_set_app_data(engine->ssl_.get(), engine.get());
  return engine;
}

// --- the handshake -----------------------------------------------------------------

absl::StatusOr<bool> SslEngine::Handshake(absl::string_view* wire) {
  input_ = *wire;
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  *wire = std::exchange(input_, {});
  if (result == 1) {
    // SSL_MODE_RELEASE_BUFFERS alone would keep a buffer until the first request is answered.
    SSL_free_buffers(ssl_.get());
    return true;
  }
  if (SSL_get_error(ssl(), result) == SSL_ERROR_WANT_READ) return false;
  return absl::UnauthenticatedError(TakeFailure(ssl()));
}

// --- records -----------------------------------------------------------------------

absl::StatusOr<size_t> SslEngine::Open(absl::string_view record, char* to) {
  DCHECK_EQ(RecordBytes(record), record.size()) << "Open takes one whole record";
  input_ = record;
  size_t plain_bytes = 0;
  // Clearing even an empty queue costs a sixth of opening a small record.
  if (ERR_peek_error() != 0) ERR_clear_error();
  const int result = SSL_read_ex(ssl_.get(), to, record.size() - kHeaderBytes, &plain_bytes);
  input_ = {};
  if (result == 1) return plain_bytes;
  const int error = SSL_get_error(ssl(), result);
  if (error == SSL_ERROR_ZERO_RETURN) return 0;
  if (error != SSL_ERROR_WANT_READ) return absl::DataLossError(TakeOpenSslError());
  // OpenSSL has answered with a warning, and would answer any number of further attempts.
  if (TypeOf(record) == RecordType::kHandshake) {
    return absl::UnimplementedError("the client asked for a renegotiation, which is refused");
  }
  if (SSL_get_key_update_type(ssl()) == SSL_KEY_UPDATE_NONE) return 0;
  // OpenSSL changes the sending key with the next write.
  secret_.reset();
  if (!offloaded_) return 0;
  return absl::UnimplementedError(
      "the client asked for a new key, which ssl.kernel.offload does not support; the client may "
      "connect again");
}

void SslEngine::EndRecords() {
  SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_free_buffers(ssl_.get());
}

// RFC 6066 section 4.
size_t SslEngine::FragmentBytes() const {
  const uint8_t code = SSL_SESSION_get_max_fragment_length(SSL_get_session(ssl()));
  const bool is_lowered =
      code >= TLSEXT_max_fragment_length_512 && code <= TLSEXT_max_fragment_length_4096;
  return is_lowered ? size_t{256} << code : kMaxPlainBytes;
}

size_t SslEngine::MaxSealedBytes(size_t plain_bytes) const {
  // The last record may be short, and a key update may come first.
  return plain_bytes + (plain_bytes / FragmentBytes() + 2) * kMaxOverheadBytes;
}

absl::StatusOr<size_t> SslEngine::Seal(absl::string_view plain, absl::Span<char> to) {
  DCHECK(!offloaded_) << "the kernel has the sequence number";
  DCHECK(!plain.empty());
  absl::Span<char> room = to;
  size_t taken_bytes = 0;
  seal_room_ = &room;
  ERR_clear_error();
  const int result = SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &taken_bytes);
  seal_room_ = nullptr;
  if (result != 1 || taken_bytes != plain.size()) return absl::InternalError(TakeOpenSslError());
  return to.size() - room.size();
}

void SslEngine::Close() {
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
}

// --- offload -----------------------------------------------------------------------

// A line has a label, the client's random and the secret.
void SslEngine::OnKeyLogLine(const SSL* ssl, const char* line) {
  auto* const engine = static_cast<SslEngine*>(SSL_get_app_data(ssl));
  if (engine == nullptr || !absl::StartsWith(line, "SERVER_TRAFFIC_SECRET_0 ")) return;
  auto secret = std::make_unique<SendingSecret>();
  const int parsed = OPENSSL_hexstr2buf_ex(secret->bytes, sizeof(secret->bytes),
                                           &secret->size_bytes, std::strrchr(line, ' ') + 1, '\0');
  if (parsed != 1) return;
  engine->secret_ = std::move(secret);
  SSL_set_msg_callback(engine->ssl_.get(), OnMessage);
}

void SslEngine::OnMessage(int is_write, int /*version*/, int type, const void* bytes,
                          size_t size_bytes, SSL* ssl, void* /*unused*/) {
  if (is_write == 0) return;
  auto* const engine = static_cast<SslEngine*>(SSL_get_app_data(ssl));
  // OpenSSL has no getter for the sequence number.
  if (type == SSL3_RT_HEADER && engine->secret_ != nullptr) ++engine->secret_->sent_records;
  // OnWrite drops the encrypted alert, whose nonce the kernel has used already.
  if (type == SSL3_RT_ALERT && engine->offloaded_) {
    engine->output_.append(static_cast<const char*>(bytes), size_bytes);
  }
}

bool SslEngine::TryOffload(uring::Ring& ring, int socket_fd) {
  DCHECK(may_offload());
  const std::unique_ptr<SendingSecret> secret = std::move(secret_);
  offloaded_ = FragmentBytes() == kMaxPlainBytes &&
               TryGiveKeyToKernel(ring, socket_fd, SSL_get_current_cipher(ssl()), *secret);
  return offloaded_;
}

// --- the BIO -----------------------------------------------------------------------

const BIO_METHOD* SslEngine::BioMethod() {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "gyre");
    if (method == nullptr) return method;
    BIO_meth_set_read_ex(method, OnRead);
    BIO_meth_set_write_ex(method, OnWrite);
    BIO_meth_set_ctrl(
        method, [](BIO*, int command, auto, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  return kMethod;
}

int SslEngine::OnRead(BIO* bio, char* to, size_t size_bytes, size_t* read_bytes) {
  absl::string_view& input = static_cast<SslEngine*>(BIO_get_data(bio))->input_;
  BIO_clear_retry_flags(bio);
  *read_bytes = input.copy(to, size_bytes);
  input.remove_prefix(*read_bytes);
  if (*read_bytes > 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int SslEngine::OnWrite(BIO* bio, const char* from, size_t size_bytes, size_t* written_bytes) {
  auto* const engine = static_cast<SslEngine*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (absl::Span<char>* const room = engine->seal_room_) {
    if (room->size() < size_bytes) return 0;
    CopyBytes(from, size_bytes, room->data());
    room->remove_prefix(size_bytes);
  } else if (!engine->offloaded_) {
    engine->output_.append(from, size_bytes);
  }
  *written_bytes = size_bytes;
  return 1;
}

}  // namespace gyre::tls
