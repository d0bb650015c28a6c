// The settings that every connection of one Kafka client shares.
//
// Threads: a value.
#ifndef GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_
#define GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_

#include <cstdint>
#include <string>

namespace gyre {

struct ClientOptions {
  std::string client_id;   // sent in the header of every request
  int64_t timeout_ns = 0;  // the longest wait for one answer
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_CLIENT_OPTIONS_H_
