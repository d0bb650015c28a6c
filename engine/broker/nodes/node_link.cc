#include "engine/broker/nodes/node_link.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace gyre {

std::string NodeAddress::ToString() const {
  return absl::StrContains(host, ':') ? absl::StrCat("[", host, "]:", port)
                                      : absl::StrCat(host, ":", port);
}

}  // namespace gyre
