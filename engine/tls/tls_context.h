// The certificate, trust and policy that the TLS connections of one listener or client share.
// A reload builds and checks a whole new SSL_CTX and then swaps one pointer. Open connections keep
// the old SSL_CTX alive. Each SSL_CTX has its own ticket keys, so a session resumes neither on
// another listener nor after a reload.
//
// Threads: any. Reloads read files, but never under the lock that NewSsl takes.
// Owns: the current SSL_CTX.
#ifndef GYRE_ENGINE_TLS_TLS_CONTEXT_H_
#define GYRE_ENGINE_TLS_TLS_CONTEXT_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/concurrent/mutex.h"
#include "engine/tls/certificate.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/tls_options.h"

namespace gyre {

class PrincipalMapper;

class TlsContext {
 public:
  // An expired certificate is accepted here and reported by Warnings, so that a server with other
  // listeners can still start.
  static absl::StatusOr<std::unique_ptr<TlsContext>> ForServer(const TlsOptions& options);
  static absl::StatusOr<std::unique_ptr<TlsContext>> ForClient(const TlsOptions& options);
  ~TlsContext();

  // A connection without a BIO, in the accept or connect state; null on failure. A client passes
  // the name or address that the server's certificate must have.
  SslPtr NewSsl(const std::string& host = "") const;
  // After a server's handshake: "User:" and the mapped subject of the client's certificate, or
  // "User:ANONYMOUS". An error means that no rule fits, and the connection must be closed.
  absl::StatusOr<std::string> PrincipalOf(const SSL* ssl) const;
  // Applies `customize` to the SSL_CTX now and after each reload. Call before the first NewSsl.
  void Customize(std::function<void(SSL_CTX*)> customize);

  // Reads the stores again. A new certificate must be valid now, and must keep the subject and the
  // alternative names unless the options allow a change. After a failure the old stores serve on.
  absl::Status Reload();
  // Returns the outcome that Reload would have, and changes nothing.
  absl::Status CheckReload() const;
  // Whether the content of the files differs from the content in use, or cannot be read.
  bool FilesChanged() const;
  // A server's ticket resumes its session until the second rotation.
  bool TryRotateTicketKeys();

  const TlsOptions& options() const { return options_; }
  // The own certificate comes first.
  std::vector<CertificateInfo> chain() const;
  // The reasons why clients that connect to `host` may refuse this server's certificate. An empty
  // host is not checked.
  std::vector<std::string> Warnings(const std::string& host) const;

 private:
  // Stores that were read and found usable.
  struct Generation;
  using GenerationPtr = std::shared_ptr<const Generation>;

  TlsContext(bool is_server, TlsOptions options);
  static absl::StatusOr<std::unique_ptr<TlsContext>> Create(bool is_server,
                                                            const TlsOptions& options);
  absl::StatusOr<GenerationPtr> Load() const;
  GenerationPtr current() const;

  const bool is_server_;
  const TlsOptions options_;
  std::unique_ptr<const PrincipalMapper> mapper_;
  std::function<void(SSL_CTX*)> customize_;
  mutable Mutex mutex_;
  GenerationPtr current_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_TLS_CONTEXT_H_
