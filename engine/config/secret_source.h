// Fetches secrets from the places that a setting may name: a file or the environment. No error
// quotes a secret.
//
// Threads: any, while no thread changes the environment.
#ifndef GYRE_ENGINE_CONFIG_SECRET_SOURCE_H_
#define GYRE_ENGINE_CONFIG_SECRET_SOURCE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

// PERMISSION_DENIED, with the command that mends it, if all users may read or write the file.
absl::Status CheckPrivate(const std::string& path);

// The file's text without a byte order mark and without spaces and line ends around it. Refuses an
// empty file and a file that fails CheckPrivate.
absl::StatusOr<std::string> ReadSecretFile(const std::string& path);

// Replaces the references of Kafka's config providers (KIP-297): ${env:NAME}, ${file:PATH:KEY} for
// a key of a properties file, and ${dir:DIRECTORY:FILE} for a whole file. A value that comes from a
// properties file may hold references itself. Kafka leaves a reference that it cannot resolve in
// place, which makes the reference the password; here such a reference is an error.
absl::StatusOr<std::string> ResolveReferences(absl::string_view value);

// Whether `value` is one such reference and nothing else.
bool IsReference(absl::string_view value);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONFIG_SECRET_SOURCE_H_
