// Counts established connections that the peer closed or that broke. The reason of the first loss
// is kept, because it tells a restart of the server from a reset.
//
// Threads: a value.
#ifndef GYRE_ENGINE_CLIENT_LOST_CONNECTIONS_H_
#define GYRE_ENGINE_CLIENT_LOST_CONNECTIONS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

struct LostConnections {
  int64_t count = 0;
  std::string first_reason;

  void Add(absl::string_view reason) {
    if (count++ == 0) first_reason = std::string(reason);
  }
  void Add(const LostConnections& other) {
    if (count == 0) first_reason = other.first_reason;
    count += other.count;
  }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_LOST_CONNECTIONS_H_
