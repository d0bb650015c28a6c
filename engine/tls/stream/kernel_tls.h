// Hands the sending key of a TLS 1.3 connection to the kernel, so that sendfile and splice work on
// the connection. Receiving stays in user space. OpenSSL does this only for its own socket BIO.
//
// Threads: any; a ring's owner where a ring is passed.
#ifndef GYRE_ENGINE_TLS_STREAM_KERNEL_TLS_H_
#define GYRE_ENGINE_TLS_STREAM_KERNEL_TLS_H_

#include <openssl/crypto.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/io_result.h"
#include "engine/uring/ring.h"

namespace gyre::tls {

// The server's first traffic secret (RFC 8446 section 7.1).
struct SendingSecret {
  ~SendingSecret() { OPENSSL_cleanse(bytes, sizeof(bytes)); }

  unsigned char bytes[48] = {};
  size_t size_bytes = 0;
  uint64_t sent_records = 0;
};

// The error says why this kernel cannot encrypt, and the fix.
absl::Status ProbeKernelTls();
// After a failure the socket still sends bytes unchanged.
bool TryGiveKeyToKernel(uring::Ring& ring, int socket_fd, const SSL_CIPHER* suite,
                        const SendingSecret& secret);
IoResult SendAlertThroughKernel(uring::Ring& ring, int socket_fd, absl::string_view alert);

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_KERNEL_TLS_H_
