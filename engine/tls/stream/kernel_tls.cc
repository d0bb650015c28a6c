#include "engine/tls/stream/kernel_tls.h"

#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <system_error>

#include "absl/types/span.h"
#include "engine/base/endian.h"
#include "engine/base/unique_fd.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/stream/record_header.h"

namespace gyre::tls {
namespace {

constexpr char kProtocol[] = "tls";

// HKDF-Expand-Label with an empty context (RFC 8446 section 7.3).
bool ExpandLabel(const SSL_CIPHER* suite, const SendingSecret& secret, std::string label,
                 absl::Span<unsigned char> out) {
  const OpenSslPtr<EVP_KDF, EVP_KDF_free> kdf(
      EVP_KDF_fetch(nullptr, OSSL_KDF_NAME_TLS1_3_KDF, nullptr));
  const OpenSslPtr<EVP_KDF_CTX, EVP_KDF_CTX_free> context(EVP_KDF_CTX_new(kdf.get()));
  int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
  std::string digest = EVP_MD_get0_name(SSL_CIPHER_get_handshake_digest(suite));
  std::string prefix = "tls13 ";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(
          OSSL_KDF_PARAM_KEY, const_cast<unsigned char*>(secret.bytes), secret.size_bytes),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_PREFIX, prefix.data(), prefix.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_LABEL, label.data(), label.size()),
      OSSL_PARAM_construct_end(),
  };
  return context != nullptr &&
         EVP_KDF_derive(context.get(), out.data(), out.size(), parameters) == 1;
}

template <typename Option, uint16_t kCipher>
bool TryGiveKey(uring::Ring& ring, int socket_fd, const SSL_CIPHER* suite,
                const SendingSecret& secret) {
  Option option = {};
  option.info = {.version = TLS_1_3_VERSION, .cipher_type = kCipher};
  // The kernel splits the IV into a salt and a rest. ChaCha20's salt is empty.
  unsigned char iv[sizeof(option.salt) + sizeof(option.iv)];
  if (!ExpandLabel(suite, secret, "iv", iv)) return false;
  std::memcpy(option.salt, iv, sizeof(option.salt));
  std::memcpy(option.iv, iv + sizeof(option.salt), sizeof(option.iv));
  StoreBigEndian(option.rec_seq, secret.sent_records);
  const bool given =
      ExpandLabel(suite, secret, "key", option.key) &&
      ring.SetSocketOption(socket_fd, IPPROTO_TCP, TCP_ULP, kProtocol, sizeof(kProtocol)).ok() &&
      ring.SetSocketOption(socket_fd, SOL_TLS, TLS_TX, &option, sizeof(option)).ok();
  OPENSSL_cleanse(&option, sizeof(option));
  return given;
}

}  // namespace

absl::Status ProbeKernelTls() {
  const UniqueFd probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int result = setsockopt(probe.get(), IPPROTO_TCP, TCP_ULP, kProtocol, sizeof(kProtocol));
  const int error = errno;
  // Only a kernel that has found the protocol complains that the socket is not connected.
  if (result == 0 || error == ENOTCONN) return absl::OkStatus();
  if (error == ENOENT) {
    return absl::UnavailableError(
        "the kernel has no TLS module loaded; run 'modprobe tls' as root and restart the server");
  }
  return absl::UnavailableError("the kernel refuses the socket option TCP_ULP: " +
                                std::generic_category().message(error));
}

bool TryGiveKeyToKernel(uring::Ring& ring, int socket_fd, const SSL_CIPHER* suite,
                        const SendingSecret& secret) {
  switch (SSL_CIPHER_get_id(suite)) {
    case TLS1_3_CK_AES_128_GCM_SHA256:
      return TryGiveKey<tls12_crypto_info_aes_gcm_128, TLS_CIPHER_AES_GCM_128>(ring, socket_fd,
                                                                               suite, secret);
    case TLS1_3_CK_AES_256_GCM_SHA384:
      return TryGiveKey<tls12_crypto_info_aes_gcm_256, TLS_CIPHER_AES_GCM_256>(ring, socket_fd,
                                                                               suite, secret);
    case TLS1_3_CK_CHACHA20_POLY1305_SHA256:
      return TryGiveKey<tls12_crypto_info_chacha20_poly1305, TLS_CIPHER_CHACHA20_POLY1305>(
          ring, socket_fd, suite, secret);
    default:
      return false;
  }
}

IoResult SendAlertThroughKernel(uring::Ring& ring, int socket_fd, absl::string_view alert) {
  iovec part = {const_cast<char*>(alert.data()), alert.size()};
  alignas(cmsghdr) char control[CMSG_SPACE(1)] = {};
  msghdr message = {};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof(control);
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_TLS;
  header->cmsg_type = TLS_SET_RECORD_TYPE;
  header->cmsg_len = CMSG_LEN(1);
  *CMSG_DATA(header) = static_cast<unsigned char>(RecordType::kAlert);
  return ring.SendMessageNow(socket_fd, message);
}

}  // namespace gyre::tls
