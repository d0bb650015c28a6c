// Reads the facts of this machine, and changes nothing. `root` is put in front of every path in
// /proc and /sys.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_GATHERING_H_
#define GYRE_TOOLS_GYRED_DOCTOR_GATHERING_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/client/host_names.h"
#include "engine/network/endpoint.h"
#include "engine/uring/features.h"
#include "engine/uring/io_backend.h"
#include "tools/gyred/doctor/facts.h"

namespace gyre::doctor {

// With kEpoll, io_uring is not tried: a seccomp filter may kill for that.
KernelFacts GatherKernel(uring::FeatureSet hidden, uring::IoBackend backend, int64_t ring_count,
                         const std::string& root = "");

// `pid` 0 is this process.
ProcessFacts GatherProcess(int pid, const std::string& root = "");

// Precondition: `path` is absolute and has no symbolic link.
std::optional<MountFacts> GatherMount(const std::string& path, const std::string& root = "");

// A directory that does not exist yet has the facts of its nearest parent.
DiskFacts GatherDisk(const std::string& path, int64_t min_free_bytes);

// For a listener that advertises no address.
ListenerFacts GatherListener(const Endpoint& endpoint);
// An empty `advertised_host` is derived from `endpoint`, as the broker does.
ListenerFacts GatherListener(const Endpoint& endpoint, const std::string& advertised_host,
                             HostNames& hosts);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_GATHERING_H_
