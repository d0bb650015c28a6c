// Reads the certificates and the private key of a PEM text. Blocks may come in any order, between
// other text, and with any white space, because a properties file joins their lines. As in Kafka,
// the number of dashes and the case of a BEGIN or END line do not matter. Blocks of other kinds,
// such as EC PARAMETERS, are skipped.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_TLS_PEM_H_
#define GYRE_ENGINE_TLS_PEM_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/tls/store_formats.h"

namespace gyre::tls {

// Whether `text` has a BEGIN or an END line.
bool LooksLikePem(absl::string_view text);

// Refuses a BEGIN line without its END line and the reverse, so that no block is lost unnoticed.
absl::StatusOr<StoreContent> DecodePem(absl::string_view text, const StoreAccess& access);

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_PEM_H_
