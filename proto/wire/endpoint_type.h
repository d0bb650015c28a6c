// The values of DescribeCluster's endpoint_type.
#ifndef GYRE_PROTO_WIRE_ENDPOINT_TYPE_H_
#define GYRE_PROTO_WIRE_ENDPOINT_TYPE_H_

#include <cstdint>

namespace gyre {

inline constexpr int8_t kBrokerEndpoints = 1;
inline constexpr int8_t kControllerEndpoints = 2;

}  // namespace gyre

#endif  // GYRE_PROTO_WIRE_ENDPOINT_TYPE_H_
