// Kafka's defaults for the limits that a batch is validated against. Logs and the broker's
// table of settings take their defaults from here.
#ifndef GYRE_ENGINE_RECORD_DEFAULT_LIMITS_H_
#define GYRE_ENGINE_RECORD_DEFAULT_LIMITS_H_

#include <cstdint>

namespace gyre {

// max.message.bytes: 1 MiB, plus the offset and the length in front of a batch.
inline constexpr int32_t kDefaultMaxMessageBytes = 1048588;
// segment.bytes
inline constexpr int32_t kDefaultSegmentBytes = 1 << 30;
// message.timestamp.after.max.ms
inline constexpr int64_t kDefaultTimestampAfterMaxMs = 3'600'000;

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_DEFAULT_LIMITS_H_
