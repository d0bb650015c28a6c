#include "engine/tls/ticket_keys.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/rand.h>

#include <algorithm>
#include <iterator>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"

namespace gyre::tls {
namespace {

struct Key {
  ~Key() { OPENSSL_cleanse(this, sizeof(*this)); }

  bool TryDraw() {
    return RAND_bytes(name, sizeof(name)) == 1 && RAND_priv_bytes(cipher, sizeof(cipher)) == 1 &&
           RAND_priv_bytes(mac, sizeof(mac)) == 1;
  }
  bool HasName(const unsigned char* other) const { return std::equal(name, std::end(name), other); }

  unsigned char name[16] = {};
  unsigned char cipher[32] = {};
  unsigned char mac[32] = {};
};

class Keys {
 public:
  explicit Keys(const Key& first) : current_(first), previous_(first) {}

  void Rotate(const Key& next) {
    MutexLock lock(mutex_);
    previous_ = current_;
    current_ = next;
  }
  // The current key, unless `name` is the previous key's. `name` may be null.
  Key Choose(const unsigned char* name) {
    MutexLock lock(mutex_);
    return name != nullptr && previous_.HasName(name) ? previous_ : current_;
  }

 private:
  Mutex mutex_;
  Key current_ ABSL_GUARDED_BY(mutex_);
  Key previous_ ABSL_GUARDED_BY(mutex_);
};

// The keys belong to the SSL_CTX, because a handshake may outlast a reload.
int KeysIndex() {
  static const int kIndex = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* keys, CRYPTO_EX_DATA*, int, auto, void*) {
        delete static_cast<Keys*>(keys);
      });
  return kIndex;
}

Keys* KeysOf(const SSL_CTX* context) {
  return static_cast<Keys*>(SSL_CTX_get_ex_data(context, KeysIndex()));
}

// See SSL_CTX_set_tlsext_ticket_key_evp_cb(3). The algorithms are OpenSSL's defaults.
int PrepareTicket(SSL* ssl, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher,
                  EVP_MAC_CTX* mac, int seals) {
  enum { kFailed = -1, kUnknownKey, kSeal, kOpenAndRenew };
  const Key key = KeysOf(SSL_get_SSL_CTX(ssl))->Choose(seals == 1 ? nullptr : name);
  if (seals == 1) {
    std::copy_n(key.name, sizeof(key.name), name);
    if (RAND_bytes(iv, EVP_MAX_IV_LENGTH) != 1) return kFailed;
  } else if (!key.HasName(name)) {
    return kUnknownKey;
  }
  char digest[] = "SHA256";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_end(),
  };
  if (EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), nullptr, key.cipher, iv, seals) != 1 ||
      EVP_MAC_init(mac, key.mac, sizeof(key.mac), parameters) != 1) {
    return kFailed;
  }
  return seals == 1 ? kSeal : kOpenAndRenew;
}

}  // namespace

bool TryInstallTicketKeys(SSL_CTX* context) {
  Key first;
  if (!first.TryDraw()) return false;
  auto* const keys = new Keys(first);
  if (SSL_CTX_set_ex_data(context, KeysIndex(), keys) != 1) {
    delete keys;
    return false;
  }
  return SSL_CTX_set_tlsext_ticket_key_evp_cb(context, PrepareTicket) == 1;
}

bool TryRotateTicketKeys(SSL_CTX* context) {
  Keys* const keys = KeysOf(context);
  Key next;
  if (keys == nullptr || !next.TryDraw()) return false;
  keys->Rotate(next);
  return true;
}

}  // namespace gyre::tls
