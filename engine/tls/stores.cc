#include "engine/tls/stores.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "engine/base/status_macros.h"
#include "engine/base/unique_fd.h"
#include "engine/tls/certificate.h"
#include "engine/tls/pem.h"
#include "engine/tls/store_formats.h"

namespace gyre {
namespace {

// Debian's bundle of all public authorities has about 200 KiB.
constexpr off_t kMaxStoreBytes = 4 << 20;

// The content of a file, wiped after use.
class SecretFile {
 public:
  ~SecretFile() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }

  absl::Status Read(const std::string& path) {
    struct stat facts;
    if (stat(path.c_str(), &facts) != 0) return Unreadable();
    if (!S_ISREG(facts.st_mode) || facts.st_size > kMaxStoreBytes) {
      return absl::InvalidArgumentError("a store must be a regular file of at most 4 MiB");
    }
    const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!file) return Unreadable();
    bytes_.resize(facts.st_size + 1);
    const ssize_t size_bytes = read(file.get(), bytes_.data(), bytes_.size());
    if (size_bytes < 0) return Unreadable();
    bytes_.resize(size_bytes);
    if (size_bytes == facts.st_size) return absl::OkStatus();
    return absl::InvalidArgumentError("the file changed while it was read; try again");
  }
  absl::string_view bytes() const { return bytes_; }

 private:
  static absl::Status Unreadable() {
    return absl::InvalidArgumentError(
        absl::StrCat("user ", geteuid(), " cannot read the file: ", std::strerror(errno)));
  }

  std::string bytes_;
};

// A file or a PEM text, each with the name of its setting.
struct Source {
  absl::string_view path_name;
  const std::string& path;
  absl::string_view text_name;
  const std::string& text;

  bool empty() const { return path.empty() && text.empty(); }
  std::string Name() const {
    return path.empty() ? std::string(text_name) : absl::StrCat(path_name, " ", path);
  }

  absl::StatusOr<StoreContent> Load(StoreAccess access) const {
    if (!path.empty() && !text.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat(path_name, " and ", text_name, " are both set; keep only one"));
    }
    // Messages quote a path, and this one would be a key.
    if (tls::LooksLikePem(path)) {
      return absl::InvalidArgumentError(
          absl::StrCat(path_name, " must name a file; PEM text belongs in ", text_name));
    }
    SecretFile file;
    if (!path.empty()) GYRE_RETURN_IF_ERROR(file.Read(path), Name());
    access.path = path;
    GYRE_ASSIGN_OR_RETURN(StoreContent content,
                          DecodeStore(path.empty() ? text : file.bytes(), access), Name());
    return content;
  }
};

// Takes the certificate of `key` and its issuers out of `pool`.
std::vector<X509Ptr> TakeChain(const EVP_PKEY* key, std::vector<X509Ptr>* pool) {
  std::vector<X509Ptr> chain;
  const auto is_next = [&](const X509Ptr& certificate) {
    if (chain.empty()) return X509_check_private_key(certificate.get(), key) == 1;
    return X509_check_issued(certificate.get(), chain.back().get()) == X509_V_OK;
  };
  while (chain.empty() || X509_self_signed(chain.back().get(), /*verify_signature=*/0) != 1) {
    const auto next = std::find_if(pool->begin(), pool->end(), is_next);
    if (next == pool->end()) break;
    chain.push_back(std::move(*next));
    pool->erase(next);
  }
  ERR_clear_error();
  return chain;
}

// Files that were joined by `cat` may repeat a certificate, or hold an old certificate beside its
// renewal.
void DropRedundant(std::vector<X509Ptr>* certificates) {
  const auto rank = [now = absl::Now()](const X509Ptr& certificate) {
    const CertificateInfo info = CertificateInfo::Of(*certificate);
    return std::pair(info.not_before <= now, info.not_after);
  };
  std::vector<X509Ptr> kept;
  for (X509Ptr& next : *certificates) {
    const auto twin = std::find_if(kept.begin(), kept.end(), [&](const X509Ptr& other) {
      return X509_subject_name_cmp(next.get(), other.get()) == 0 &&
             X509_issuer_name_cmp(next.get(), other.get()) == 0 &&
             X509_PUBKEY_eq(X509_get_X509_PUBKEY(next.get()), X509_get_X509_PUBKEY(other.get())) ==
                 1;
    });
    if (twin == kept.end()) {
      kept.push_back(std::move(next));
    } else if (rank(next) > rank(*twin)) {
      *twin = std::move(next);
    }
  }
  *certificates = std::move(kept);
}

}  // namespace

absl::StatusOr<Identity> LoadIdentity(const KeyStoreOptions& store) {
  if (store.empty()) return Identity();
  const Source chain{"ssl.keystore.location", store.path, "ssl.keystore.certificate.chain",
                     store.chain_pem};
  const Source key{"ssl.key.location", store.key_path, "ssl.keystore.key", store.key_pem};
  if (chain.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("the private key has no certificate; set ",
                                                   chain.path_name, " or ", chain.text_name));
  }
  const StoreAccess access = {.password_name = "ssl.keystore.password",
                              .password = store.password,
                              .key_password = store.key_password};
  GYRE_ASSIGN_OR_RETURN(StoreContent content, chain.Load(access));
  if (!key.empty()) {
    GYRE_ASSIGN_OR_RETURN(StoreContent apart, key.Load(access));
    content.key = std::move(apart.key);
  }
  const std::string key_name = key.empty() ? chain.Name() : key.Name();
  if (content.key == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        key_name, " holds no private key; add the key, or name its file in ", key.path_name));
  }
  if (content.certificates.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(chain.Name(), " holds no certificate; add the key's certificate chain"));
  }
  DropRedundant(&content.certificates);
  Identity identity = {.key = std::move(content.key)};
  identity.chain = TakeChain(identity.key.get(), &content.certificates);
  if (identity.chain.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the private key in ", key_name, " does not belong to the certificate of ",
                     CertificateInfo::Of(*content.certificates[0]).subject, " in ", chain.Name(),
                     "; give the key for which the certificate was issued"));
  }
  // The rest of a PKCS#12 store are trusted entries. The rest of a PEM chain may be cross-signed
  // issuers that some clients need.
  if (content.is_pkcs12) return identity;
  for (X509Ptr& other : content.certificates) identity.chain.push_back(std::move(other));
  return identity;
}

absl::StatusOr<std::vector<X509Ptr>> LoadTrusted(const TrustStoreOptions& store) {
  if (store.empty()) return std::vector<X509Ptr>();
  const Source source{"ssl.truststore.location", store.path, "ssl.truststore.certificates",
                      store.pem};
  const StoreAccess access = {
      .password_name = "ssl.truststore.password", .password = store.password, .wants_key = false};
  GYRE_ASSIGN_OR_RETURN(StoreContent content, source.Load(access));
  if (content.key != nullptr && !content.is_pkcs12) {
    return absl::InvalidArgumentError(absl::StrCat(
        source.Name(), " holds a private key; give only the certificates of the authorities"));
  }
  if (content.key != nullptr) {
    // Java trusts the certificate of a key entry, but not the issuers in that entry's chain.
    std::vector<X509Ptr> chain = TakeChain(content.key.get(), &content.certificates);
    if (!chain.empty()) content.certificates.push_back(std::move(chain[0]));
  }
  if (content.certificates.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(source.Name(), " holds no certificate"));
  }
  return std::move(content.certificates);
}

std::string DigestOfFiles(const TlsOptions& options) {
  std::string digests;
  for (const std::string* path :
       {&options.key_store.path, &options.key_store.key_path, &options.trust_store.path}) {
    unsigned char digest[SHA256_DIGEST_LENGTH] = {};
    if (SecretFile file; !path->empty() && file.Read(*path).ok()) {
      EVP_Digest(file.bytes().data(), file.bytes().size(), digest, nullptr, EVP_sha256(), nullptr);
    }
    digests.append(digest, digest + sizeof digest);
  }
  return digests;
}

}  // namespace gyre
