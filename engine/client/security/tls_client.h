// The client's side of one TLS connection, as bytes in and bytes out. OpenSSL reads from the
// caller's receive buffer and writes into the string that is sent, which saves a memory BIO's
// copies.
//
// Threads: one at a time.
// Borrows: the output.
#ifndef GYRE_ENGINE_CLIENT_SECURITY_TLS_CLIENT_H_
#define GYRE_ENGINE_CLIENT_SECURITY_TLS_CLIENT_H_

#include <openssl/types.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/tls_context.h"

namespace gyre {

class TlsClient {
 public:
  // The server's certificate must name `host`. Every call appends the bytes to send to `output`.
  TlsClient(const TlsContext& context, std::string host, std::string& output);
  TlsClient(const TlsClient&) = delete;
  TlsClient& operator=(const TlsClient&) = delete;

  void Start();
  // Precondition: established().
  void Encrypt(absl::string_view plain);
  // See ConnectorLayer::Receive.
  absl::string_view Decrypt(absl::string_view* wire, absl::Span<char> scratch);
  // Writes close_notify.
  void Finish();

  bool established() const { return established_; }
  // Names the setting that would mend the failure, where that is known.
  const absl::Status& failure() const { return failure_; }

 private:
  static const BIO_METHOD* BioMethod();
  static int ReadWire(BIO* bio, char* to, size_t capacity_bytes, size_t* read_bytes);
  static int WriteWire(BIO* bio, const char* from, size_t size_bytes, size_t* written_bytes);

  // Takes the return value of an SSL call.
  void NoteResult(int result);
  std::string DescribeError() const;

  const std::string host_;
  std::string& output_;
  absl::string_view wire_;  // during Decrypt
  SslPtr ssl_;
  bool established_ = false;
  absl::Status failure_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SECURITY_TLS_CLIENT_H_
