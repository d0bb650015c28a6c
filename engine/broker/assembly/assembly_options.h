// Every setting of a running broker. Each part's own struct is nested, so a new setting of a part
// needs no line here.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_ASSEMBLY_OPTIONS_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_ASSEMBLY_OPTIONS_H_

#include <cstdint>
#include <memory>

#include "engine/broker/broker_options.h"
#include "engine/broker/config/server_defaults.h"
#include "engine/network/server_options.h"
#include "engine/storage/direct/write_config.h"

namespace gyre {

class LayerFactory;

struct BrokerAssemblyOptions {
  // The assembly fills in the clock, the metrics and the APIs. A memory limit of 0 means none.
  // A receive buffer holds a request with one full batch of Java's producer, which spares a copy.
  SocketServerOptions network = {
      .processor = {.receive_buffer_bytes = 32 << 10, .receive_buffer_count = 256}};
  // The caller supplies the file system. The assembly fills in the other borrowed objects, `sasl`
  // and `memory`.
  BrokerOptions broker = {.wal = {.is_enabled = true},
                          .recovery_thread_count = kDefaultRecoveryThreadCount};
  // The TLS and SASL of a member's calls to other nodes. Null: plain text without a login.
  std::shared_ptr<const LayerFactory> controller_security;
  std::shared_ptr<const LayerFactory> broker_security;
  WriteConfig writes;
  int64_t flush_interval_ms = kDefaultLogFlushIntervalMs;  // FlushMode::kInterval
  // How often partitions that could not be made are tried again, and fetches of
  // clients that are gone are looked for.
  int64_t upkeep_interval_ms = 5000;
  int64_t checkpoint_interval_ms = 60'000;  // bounds the scan after a crash
  int64_t drain_timeout_ms = kDefaultDrainTimeoutMs;
  int64_t controlled_shutdown_timeout_ms = kDefaultControlledShutdownTimeoutMs;
  // The memory that the machine or the cgroup has beyond the limit; see PlanBrokerMemory.
  int64_t spare_memory_bytes = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_ASSEMBLY_OPTIONS_H_
