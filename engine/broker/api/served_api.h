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

// Whether a request may be in flight beside other requests of its connection.
enum class Pipelining : uint8_t {
  // The request starts after all earlier ones are answered, and the next one starts after its
  // answer. Kafka treats every request this way.
  kAlone,
  // The request may be in flight beside others of its kind. Such requests start in order, and their
  // visible effects depend only on that order.
  kBesideOthers,
};

struct ServedApi {
  ApiKey key;
  // Leads to exactly one answer, now or later.
  void (*handle)(const BrokerServices& services, RequestContext context);
  // The lowest version that ApiVersions lists. Produce lists 0 although 3 is the first one served:
  // librdkafka before 2.11 looks for exactly Produce 0 before it compresses.
  int16_t advertised_min;
  int16_t min_version;
  int16_t max_version;
  BrokerLane lane = BrokerLane::kOther;
  Pipelining pipelining = Pipelining::kAlone;
  // The handler neither blocks nor touches a file, so --dispatch=inline runs it on the processor.
  bool runs_inline = false;
  // The active controller answers the request, so clients get only the versions that it has too.
  bool forwarded = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_SERVED_API_H_
