// One row of the tables of served APIs, of which each folder of broker/handlers has one.
//
// Threads: immutable.
#ifndef GYRE_ENGINE_BROKER_API_SERVED_API_H_
#define GYRE_ENGINE_BROKER_API_SERVED_API_H_

#include <cstdint>

#include "engine/broker/api/broker_lanes.h"
#include "proto/wire/api_key.h"

namespace gyre {

class RequestContext;
struct BrokerServices;

// How a request meets others of its connection where several may be in flight.
enum class Pipelining : uint8_t {
  // Before the next request is started those before it are answered, and it is
  // answered itself: as Kafka does with every request.
  kAlone,
  // It may be in flight beside others of its kind: they start in order, and nothing
  // that a client can see depends on more than that.
  kBesideOthers,
};

struct ServedApi {
  ApiKey key;
  // Leads to exactly one answer, now or later.
  void (*handle)(const BrokerServices& services, RequestContext context);
  // What ApiVersions says. Produce says 0 although 3 is the first one served:
  // librdkafka before 2.11 looks for exactly Produce 0 before it compresses.
  int16_t advertised_min;
  int16_t min_version;
  int16_t max_version;
  BrokerLane lane = BrokerLane::kOther;
  Pipelining pipelining = Pipelining::kAlone;
  // Its handler neither blocks nor touches a file: --dispatch=inline runs it on the
  // processor.
  bool runs_inline = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_SERVED_API_H_
