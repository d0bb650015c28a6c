// The defaults of flags whose options belong to gyred. The table of settings lies below gyred
// and cannot read its options, so both take the values from here.
#ifndef GYRE_ENGINE_BROKER_CONFIG_SERVER_DEFAULTS_H_
#define GYRE_ENGINE_BROKER_CONFIG_SERVER_DEFAULTS_H_

#include <cstdint>

namespace gyre {

inline constexpr int64_t kDefaultLogFlushIntervalMs = 1000;
inline constexpr int32_t kDefaultRecoveryThreadCount = 8;
inline constexpr int64_t kDefaultDrainTimeoutMs = 30'000;
inline constexpr int64_t kDefaultTakeoverTimeoutMs = 60'000;
inline constexpr int32_t kDefaultAdminMaxConnections = 64;
inline constexpr int64_t kDefaultAdminMaxIdleMs = 60'000;
inline constexpr int64_t kDefaultControlledShutdownTimeoutMs = 30'000;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_SERVER_DEFAULTS_H_
