// The settings of a Broker, and the objects that it borrows.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_BROKER_OPTIONS_H_
#define GYRE_ENGINE_BROKER_BROKER_OPTIONS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/broker/broker_memory.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/quotas/client_quotas.h"
#include "engine/concurrent/continuation.h"
#include "engine/fs/file_io.h"
#include "engine/fs/file_system.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/wal/wal_config.h"
#include "engine/timer/timer.h"

namespace gyre {

class ApiRequestHandler;
class NodeThread;
class WritePath;
struct SaslSettings;

struct BrokerOptions {
  // cluster_id is filled in from the data directory.
  BrokerConfig config;
  std::shared_ptr<const SaslSettings> sasl;  // may be null
  std::string log_dir;                       // one directory, or several with commas between them
  std::vector<Uuid> lost_directory_ids;
  // Of the ids only cluster_id is the caller's. The directories share max_open_files.
  DataDirectoryOptions directory;
  // Lets a single node open the directory of a cluster's member, and so take it out of the cluster.
  bool may_leave_cluster = false;
  FlushMode flush_mode = FlushMode::kGroup;
  WalConfig wal;
  int recovery_thread_count = 2;
  uint64_t seed = 0;          // of topic ids, member ids, incarnations and a new directory's ids
  uint64_t cleaner_seed = 0;  // of key hashes; apart from `seed`, which those ids give away
  uint64_t wal_seed = 0;      // of the write-ahead log's salt; likewise

  FileSystem* file_system = nullptr;
  FileIo* file_io = nullptr;
  WritePath* write_path = nullptr;  // may be null; see PartitionLogOptions
  const Clock* clock = nullptr;
  Timer* timer = nullptr;
  ContinuationLane* lane = nullptr;
  BufferAllocator* response_allocator = nullptr;
  // For a member of a cluster: the thread of the control traffic, and the threads that replicate.
  NodeThread* nodes = nullptr;
  std::vector<NodeThread*> fetcher_threads;
  // Hands the quotas of `ip` entities to the server's network. May be empty.
  ClientQuotas::AssignAddressRates assign_address_rates;
  BrokerMemory memory;
  // The broker attaches this handler, which a server may need before the broker exists. Null: the
  // broker has its own.
  ApiRequestHandler* request_handler = nullptr;
  int64_t cpu_count = INT64_MAX;  // that the process may use; see DelayedOperationPurgatory
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_BROKER_OPTIONS_H_
