// Judges the Host header of a request. A web page can point its own name at 127.0.0.1 and then read
// the admin pages as its own site (DNS rebinding), but the browser still sends that name.
//
// Threads: any; pure.
#ifndef GYRE_ENGINE_ADMIN_HOST_NAMES_H_
#define GYRE_ENGINE_ADMIN_HOST_NAMES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

// Reads a flag's names, with commas between them.
absl::StatusOr<std::vector<std::string>> ParseAdminHostNames(absl::string_view list);

// Whether the header names an address, localhost or one of `names`, with any port. An empty header
// passes, because every browser sends a host.
bool IsKnownHost(absl::string_view header, const std::vector<std::string>& names);

}  // namespace gyre

#endif  // GYRE_ENGINE_ADMIN_HOST_NAMES_H_
