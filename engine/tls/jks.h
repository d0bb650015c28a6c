// Reads Java's key stores of the type JKS, versions 1 and 2. Numbers are big-endian:
//
//   store        FE ED FE ED, u32 version, u32 count, entries, digest
//   entry        u32 tag, text alias, u64 date; then for tag 1 a blob with the protected key,
//                u32 count and certificates, and for tag 2 one trusted certificate
//   certificate  text type (not in version 1), blob of DER
//   text, blob   a u16 or a u32 size, then the bytes
//   digest       SHA-1 of the password in UTF-16, a fixed phrase and all bytes before the digest
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_TLS_JKS_H_
#define GYRE_ENGINE_TLS_JKS_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/tls/store_formats.h"

namespace gyre::tls {

inline constexpr absl::string_view kJksMagic = "\xfe\xed\xfe\xed";

// Yields the first key with its chain. Without a key, or if `access` wants no key, yields the
// certificates that Java trusts: the trusted entries, and the first certificate of each key. As in
// Java, a store opens unchecked without a password.
absl::StatusOr<StoreContent> DecodeJks(absl::string_view bytes, const StoreAccess& access);

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_JKS_H_
