// The two inputs of a judgement: the needs that follow from the broker's flags, and the facts of
// the machine. A fact that could not be read keeps its default, which causes no complaint.
//
// Threads: values.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_FACTS_H_
#define GYRE_TOOLS_GYRED_DOCTOR_FACTS_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/fs/mounts.h"
#include "engine/network/accept/address_holder.h"
#include "engine/network/endpoint.h"
#include "engine/uring/features.h"
#include "engine/uring/io_backend.h"

namespace gyre::doctor {

inline constexpr int64_t kUnlimited = INT64_MAX;

struct Needs {
  uring::IoBackend io_backend = uring::IoBackend::kAuto;
  int64_t locked_ring_bytes = 0;
  int64_t locked_buffer_bytes = 0;
  bool requires_registered_buffers = false;
  int64_t connection_count = 0;  // 0: the flags name no number
  int64_t memory_bytes = 0;      // 0: the broker fits its limit to the machine
  int64_t thread_count = 0;
  int64_t listen_backlog_size = 0;
  int64_t send_buffer_bytes = -1;
  int64_t receive_buffer_bytes = -1;
  std::string congestion_control;  // empty: the kernel's default
};

struct KernelFacts {
  std::string release;
  absl::Status io_uring;  // the reason for which this process cannot use it
  uring::FeatureSet missing_features;
  int64_t io_uring_disabled = 0;  // the sysctl
  bool clock_is_synchronised = true;
  std::string clock_source;
  std::string congestion_control;
  int64_t somaxconn = kUnlimited;
  int64_t wmem_max_bytes = kUnlimited;
  int64_t rmem_max_bytes = kUnlimited;
  int64_t memory_bytes = kUnlimited;
  int64_t swap_bytes = 0;
  int64_t swappiness = 0;
};

struct ProcessFacts {
  int pid = 0;  // of the running broker; 0: the facts are the doctor's own
  int64_t memlock_bytes = kUnlimited;
  int64_t descriptor_count = kUnlimited;  // the hard limit, since gyred raises the soft limit
  int64_t file_size_bytes = kUnlimited;
  int64_t cpu_count = 1;  // of the affinity mask
  // The least limits of the cgroup and its parents.
  int64_t cgroup_memory_bytes = kUnlimited;
  int64_t cgroup_cpu_percent = kUnlimited;
  int64_t cgroup_task_count = kUnlimited;

  // By the affinity and the quota, rounded up; at least 1.
  int64_t usable_cpu_count() const {
    return std::max<int64_t>(1, std::min(cpu_count, (cgroup_cpu_percent - 1) / 100 + 1));
  }
};

struct MountFacts : Mount {
  bool is_rotating = false;
  bool lacks_journal = false;
};

struct DiskFacts {
  std::string path;  // of the data directory
  std::optional<MountFacts> mount;
  int64_t total_bytes = 0;  // 0: not measured
  int64_t free_bytes = 0;
  int64_t reserved_bytes = 0;
  int64_t free_inode_count = kUnlimited;
};

struct ListenerFacts {
  Endpoint endpoint;
  bool is_loopback = false;
  absl::Status bindable;  // whether the machine has the address
  AddressHolder holder;
  std::string advertised_host;  // empty for the admin pages
  bool advertised_by_flag = false;
  absl::Status advertised_look_up;
  bool advertises_loopback = false;
};

struct Facts {
  bool IsServedByThisBroker(const ListenerFacts& listener) const {
    const AddressHolder& holder = listener.holder;
    return is_directory_locked && holder.kind == AddressHolder::Kind::kProcess && holder.listens &&
           holder.program == "gyred";
  }

  absl::Status config;                 // as --check_config finds it
  std::vector<std::string> exposures;  // the listeners that are open to strangers, in words
  KernelFacts kernel;
  ProcessFacts process;
  std::vector<DiskFacts> disks;
  std::vector<ListenerFacts> listeners;
  bool is_directory_locked = false;  // a process has the directory of the metadata log
};

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_FACTS_H_
