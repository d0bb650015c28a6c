// A server's SSL object on a BIO that reads the caller's bytes and writes into the caller's memory.
// Handshake flights and alerts go to an output string, which the caller sends ahead of any later
// record.
//
// Threads: one at a time.
// Owns: the SSL object.  Borrows: the output.
#ifndef GYRE_ENGINE_TLS_STREAM_SSL_ENGINE_H_
#define GYRE_ENGINE_TLS_STREAM_SSL_ENGINE_H_

#include <openssl/bio.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/stream/kernel_tls.h"
#include "engine/uring/ring.h"

namespace gyre::tls {

class SslEngine {
 public:
  // Lets the engines of `context` keep the secret that TryOffload needs.
  static void PrepareOffload(SSL_CTX* context);
  // Null if `ssl` is null or memory is short.
  static std::unique_ptr<SslEngine> Create(SslPtr ssl, std::string& output);

  // Takes the handshake's records off `*wire`. True: the handshake is complete.
  absl::StatusOr<bool> Handshake(absl::string_view* wire);
  const SSL* ssl() const { return ssl_.get(); }

  // Decrypts a whole record and returns the size of its data. `to` has room for the record less
  // its header.
  absl::StatusOr<size_t> Open(absl::string_view record, char* to);
  // Between these two calls OpenSSL keeps its buffer from one Open to the next.
  void BeginRecords() { SSL_clear_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS); }
  void EndRecords();
  bool peer_finished() const { return (SSL_get_shutdown(ssl()) & SSL_RECEIVED_SHUTDOWN) != 0; }

  size_t MaxSealedBytes(size_t plain_bytes) const;
  // Writes records and returns their size.
  absl::StatusOr<size_t> Seal(absl::string_view plain, absl::Span<char> to);
  // Outputs close_notify.
  void Close();

  bool may_offload() const { return secret_ != nullptr; }
  // True: Seal must not be called any more, and alerts are output as their two plain bytes.
  bool TryOffload(uring::Ring& ring, int socket_fd);

 private:
  SslEngine(SslPtr ssl, std::string& output);
  size_t FragmentBytes() const;

  static const BIO_METHOD* BioMethod();
  static int OnRead(BIO* bio, char* to, size_t size_bytes, size_t* read_bytes);
  static int OnWrite(BIO* bio, const char* from, size_t size_bytes, size_t* written_bytes);
  static void OnKeyLogLine(const SSL* ssl, const char* line);
  static void OnMessage(int is_write, int version, int type, const void* bytes, size_t size_bytes,
                        SSL* ssl, void* unused);

  const SslPtr ssl_;
  std::string& output_;
  absl::string_view input_;
  absl::Span<char>* seal_room_ = nullptr;  // during Seal, in the place of output_
  std::unique_ptr<SendingSecret> secret_;  // while the kernel may still get the key
  bool offloaded_ = false;
};

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_SSL_ENGINE_H_
