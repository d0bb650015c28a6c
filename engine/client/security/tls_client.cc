#include "engine/client/security/tls_client.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace gyre {
namespace {

std::string AdviceOnCertificate(long verdict, absl::string_view host) {
  switch (verdict) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return absl::StrCat("connect by a name that the certificate has, or issue it for ", host);
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "renew the certificate, or correct this machine's clock";
    default:
      return "name its authority in ssl.truststore.location (or ssl.ca.location)";
  }
}

absl::string_view AdviceOnError(int reason) {
  switch (reason) {
    case SSL_R_WRONG_VERSION_NUMBER:
      return "; the port does not speak TLS: set security.protocol to PLAINTEXT or SASL_PLAINTEXT";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "; the server wants a client certificate that it trusts: set ssl.keystore.location "
             "(or ssl.certificate.location and ssl.key.location)";
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return "; the server wants a client certificate (ssl.keystore.location) or other "
             "ssl.cipher.suites";
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return "; the port does not speak TLS, or no version in ssl.enabled.protocols";
    default:
      return "";
  }
}

}  // namespace

TlsClient::TlsClient(const TlsContext& context, std::string host, std::string& output)
    : host_(std::move(host)), output_(output), ssl_(context.NewSsl(host_)) {
  BIO* const bio = ssl_ == nullptr ? nullptr : BIO_new(BioMethod());
  if (bio == nullptr) {
    failure_ = absl::InternalError(absl::StrCat("TLS to ", host_, ": ", TakeOpenSslError()));
    return;
  }
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
}

const BIO_METHOD* TlsClient::BioMethod() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "TlsClient");
    CHECK(made != nullptr);
    BIO_meth_set_read_ex(made, ReadWire);
    BIO_meth_set_write_ex(made, WriteWire);
    BIO_meth_set_ctrl(
        made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

int TlsClient::ReadWire(BIO* bio, char* to, size_t capacity_bytes, size_t* read_bytes) {
  absl::string_view& wire = static_cast<TlsClient*>(BIO_get_data(bio))->wire_;
  *read_bytes = wire.copy(to, capacity_bytes);
  wire.remove_prefix(*read_bytes);
  BIO_clear_retry_flags(bio);
  if (*read_bytes > 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int TlsClient::WriteWire(BIO* bio, const char* from, size_t size_bytes, size_t* written_bytes) {
  static_cast<TlsClient*>(BIO_get_data(bio))->output_.append(from, size_bytes);
  *written_bytes = size_bytes;
  return 1;
}

void TlsClient::Start() {
  if (!failure_.ok()) return;
  ERR_clear_error();
  NoteResult(SSL_do_handshake(ssl_.get()));
}

void TlsClient::Encrypt(absl::string_view plain) {
  if (!failure_.ok() || plain.empty()) return;
  const size_t record_count = plain.size() / SSL3_RT_MAX_PLAIN_LENGTH + 1;
  output_.reserve(output_.size() + plain.size() +
                  record_count * SSL3_RT_SEND_MAX_ENCRYPTED_OVERHEAD);
  size_t written_bytes = 0;
  ERR_clear_error();
  if (SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &written_bytes) != 1) {
    failure_ = absl::UnavailableError(absl::StrCat("TLS: ", DescribeError()));
  }
}

absl::string_view TlsClient::Decrypt(absl::string_view* wire, absl::Span<char> scratch) {
  if (!failure_.ok()) return {};
  wire_ = *wire;
  size_t read_bytes = 0;
  ERR_clear_error();
  const int result = SSL_read_ex(ssl_.get(), scratch.data(), scratch.size(), &read_bytes);
  NoteResult(result);
  *wire = std::exchange(wire_, {});
  return {scratch.data(), result == 1 ? read_bytes : 0};
}

void TlsClient::Finish() {
  if (!established_ || !failure_.ok()) return;
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

void TlsClient::NoteResult(int result) {
  const int error = SSL_get_error(ssl_.get(), result);
  // The end of the stream follows close_notify, and the connector reports that end.
  if (error == SSL_ERROR_NONE || error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN) {
    established_ = established_ || SSL_is_init_finished(ssl_.get()) == 1;
  } else {
    failure_ = absl::FailedPreconditionError(absl::StrCat("TLS: ", DescribeError()));
  }
}

std::string TlsClient::DescribeError() const {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string text = TakeOpenSslError();
  const long verdict = SSL_get_verify_result(ssl_.get());
  if (verdict == X509_V_OK) return absl::StrCat(text, AdviceOnError(reason));
  return absl::StrCat("the server's certificate is refused (",
                      X509_verify_cert_error_string(verdict), "); ",
                      AdviceOnCertificate(verdict, host_));
}

}  // namespace gyre
