#include "tools/gyred/doctor/gathering.h"

#include <linux/capability.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/base/unique_fd.h"
#include "engine/fs/file_system.h"
#include "engine/fs/mounts.h"
#include "engine/storage/directory/disk_reserve.h"

namespace gyre::doctor {
namespace {

namespace fs = std::filesystem;

constexpr int64_t kLookUpTimeoutNs = 5'000'000'000;

std::vector<std::string> LinesOf(const std::string& path) {
  std::vector<std::string> lines;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

// Word `index` behind `label`, in the first line that begins with `label`; empty if there is none.
std::string WordOf(const std::string& path, absl::string_view label = "", size_t index = 0) {
  for (absl::string_view line : LinesOf(path)) {
    if (!absl::ConsumePrefix(&line, label)) continue;
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    return index < words.size() ? words[index] : "";
  }
  return "";
}

// The kernel spells the absence of a limit as "unlimited", "max", -1 or nearly 2^63.
int64_t ScaledNumberOr(int64_t otherwise, absl::string_view word, int64_t unit = 1) {
  int64_t number = 0;
  const bool is_number = absl::SimpleAtoi(word, &number) && number >= 0;
  return is_number && number < kUnlimited / 2 / unit ? number * unit : otherwise;
}

// The directories of the process's cgroup and of its parents, in versions 1 and 2 (cgroups(7)).
std::vector<std::string> CgroupDirectories(const std::string& process, const std::string& root) {
  std::vector<std::string> directories;
  for (const std::string& line : LinesOf(process + "/cgroup")) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    for (fs::path path = fields[2];; path = path.parent_path()) {
      directories.push_back(absl::StrCat(root, "/sys/fs/cgroup/", fields[1], path.string(), "/"));
      if (!path.has_relative_path()) break;
    }
  }
  return directories;
}

int64_t CpuPercent(absl::string_view quota_us, absl::string_view period_us) {
  const int64_t quota = ScaledNumberOr(kUnlimited, quota_us, 100);
  const int64_t period = ScaledNumberOr(0, period_us);
  return quota == kUnlimited || period == 0 ? kUnlimited : quota / period;
}

void LowerToCgroup(const std::string& directory, ProcessFacts& facts) {
  const auto word = [&](const char* file, size_t index = 0) {
    return WordOf(directory + file, "", index);
  };
  for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    facts.cgroup_memory_bytes =
        std::min(facts.cgroup_memory_bytes, ScaledNumberOr(kUnlimited, word(file)));
  }
  facts.cgroup_task_count =
      std::min(facts.cgroup_task_count, ScaledNumberOr(kUnlimited, word("pids.max")));
  facts.cgroup_cpu_percent =
      std::min({facts.cgroup_cpu_percent, CpuPercent(word("cpu.max"), word("cpu.max", 1)),
                CpuPercent(word("cpu.cfs_quota_us"), word("cpu.cfs_period_us"))});
}

bool IgnoresMemlockLimit(const std::string& process) {
  // The capability counts only in the first user namespace, which maps every user id.
  if (ScaledNumberOr(UINT32_MAX, WordOf(process + "/uid_map", "", 2)) != UINT32_MAX) return false;
  uint64_t capabilities = 0;
  return absl::SimpleHexAtoi(WordOf(process + "/status", "CapEff:"), &capabilities) &&
         (capabilities & CAP_TO_MASK(CAP_IPC_LOCK)) != 0;
}

bool IsRotating(const std::string& device, const std::string& root) {
  std::error_code error;
  const std::string path = fs::canonical(root + "/sys/dev/block/" + device, error);
  // A virtio disk claims to rotate on any hardware.
  if (error || absl::StrContains(path, "/virtio")) return false;
  // A partition uses the queue of its disk.
  return WordOf(path + "/queue/rotational") == "1" || WordOf(path + "/../queue/rotational") == "1";
}

// Only the driver of ext2, ext3 and ext4 has `journal_task`.
bool LacksJournal(const std::string& device, const std::string& root) {
  std::error_code error;
  const std::string name = fs::canonical(root + "/sys/dev/block/" + device, error).filename();
  return !error && WordOf(absl::StrCat(root, "/sys/fs/ext4/", name, "/journal_task")) == "<none>";
}

// Binds port 0, because the real port may be wanted by a broker that starts meanwhile.
absl::Status CheckBindable(Endpoint endpoint) {
  endpoint.port = 0;
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint);
  if (!address.ok()) return address.status();
  const UniqueFd fd(socket(address->storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (fd.get() >= 0 && bind(fd.get(), address->get(), address->size) == 0) return absl::OkStatus();
  return absl::UnavailableError(std::strerror(errno));
}

}  // namespace

KernelFacts GatherKernel(uring::FeatureSet hidden, uring::IoBackend backend, int64_t ring_count,
                         const std::string& root) {
  KernelFacts facts;
  // Only kAuto tries the locked-memory limit.
  if (backend == uring::IoBackend::kIoUring) backend = uring::IoBackend::kAuto;
  const absl::StatusOr<uring::Features> features = uring::ProbeFeatures(
      hidden, {.backend = backend, .ring_count = ring_count, .logs_fallback = false});
  facts.io_uring = features.ok() ? features->refusal : features.status();
  for (int i = 0; facts.io_uring.ok() && i < uring::kFeatureCount; ++i) {
    const auto feature = static_cast<uring::Feature>(i);
    if (!features->Has(feature) && !hidden.Has(feature)) facts.missing_features.Add(feature);
  }
  timex only_reads = {};
  facts.clock_is_synchronised = adjtimex(&only_reads) != TIME_ERROR;
  facts.clock_source =
      WordOf(root + "/sys/devices/system/clocksource/clocksource0/current_clocksource");

  const auto sysctl = [&](const char* name) { return WordOf(root + "/proc/sys/" + name); };
  facts.release = sysctl("kernel/osrelease");
  facts.io_uring_disabled = ScaledNumberOr(0, sysctl("kernel/io_uring_disabled"));
  facts.congestion_control = sysctl("net/ipv4/tcp_congestion_control");
  facts.somaxconn = ScaledNumberOr(kUnlimited, sysctl("net/core/somaxconn"));
  facts.wmem_max_bytes = ScaledNumberOr(kUnlimited, sysctl("net/core/wmem_max"));
  facts.rmem_max_bytes = ScaledNumberOr(kUnlimited, sysctl("net/core/rmem_max"));
  facts.swappiness = ScaledNumberOr(0, sysctl("vm/swappiness"));
  facts.memory_bytes =
      ScaledNumberOr(kUnlimited, WordOf(root + "/proc/meminfo", "MemTotal:"), 1024);
  facts.swap_bytes = ScaledNumberOr(0, WordOf(root + "/proc/meminfo", "SwapTotal:"), 1024);
  return facts;
}

ProcessFacts GatherProcess(int pid, const std::string& root) {
  constexpr size_t kSoft = 0;
  constexpr size_t kHard = 1;
  const std::string process = absl::StrCat(root, "/proc/", pid == 0 ? "self" : absl::StrCat(pid));
  const auto limit = [&](absl::string_view name, size_t column) {
    return ScaledNumberOr(kUnlimited, WordOf(process + "/limits", name, column));
  };
  ProcessFacts facts;
  facts.pid = pid;
  if (!IgnoresMemlockLimit(process)) facts.memlock_bytes = limit("Max locked memory", kSoft);
  facts.descriptor_count = limit("Max open files", kHard);
  facts.file_size_bytes = limit("Max file size", kSoft);
  cpu_set_t cpus;
  // The call fails on a kernel for more CPUs than the set holds.
  facts.cpu_count = sched_getaffinity(pid, sizeof(cpus), &cpus) == 0
                        ? CPU_COUNT(&cpus)
                        : sysconf(_SC_NPROCESSORS_ONLN);
  for (const std::string& directory : CgroupDirectories(process, root)) {
    LowerToCgroup(directory, facts);
  }
  return facts;
}

std::optional<MountFacts> GatherMount(const std::string& path, const std::string& root) {
  std::optional<MountFacts> nearest;
  for (const Mount& mount : ReadMounts(root)) {
    if (mount.point != "/" && !absl::StartsWith(path + "/", mount.point + "/")) continue;
    // A later mount hides an earlier mount of the same point.
    if (!nearest.has_value() || mount.point.size() >= nearest->point.size())
      nearest = MountFacts{mount};
  }
  if (!nearest.has_value()) return nearest;
  nearest->is_rotating = IsRotating(nearest->device, root);
  nearest->lacks_journal = LacksJournal(nearest->device, root);
  return nearest;
}

DiskFacts GatherDisk(const std::string& path, int64_t min_free_bytes) {
  DiskFacts facts;
  facts.path = path;
  std::error_code error;
  fs::path existing = fs::weakly_canonical(fs::absolute(path, error), error);
  if (error) return facts;
  while (existing.has_relative_path() && !fs::exists(existing, error)) {
    existing = existing.parent_path();
  }
  facts.mount = GatherMount(existing);
  struct statvfs space = {};
  if (statvfs(existing.c_str(), &space) != 0) return facts;
  facts.total_bytes = static_cast<int64_t>(space.f_blocks * space.f_frsize);
  facts.free_bytes = static_cast<int64_t>(space.f_bavail * space.f_frsize);
  facts.reserved_bytes =
      DiskReserve(FileSystem::Real(), path, min_free_bytes).ReservedOf(facts.total_bytes);
  // A file system that makes inodes on demand reports none.
  if (space.f_files > 0) facts.free_inode_count = static_cast<int64_t>(space.f_favail);
  return facts;
}

ListenerFacts GatherListener(const Endpoint& endpoint) {
  ListenerFacts facts;
  facts.endpoint = endpoint;
  facts.bindable = CheckBindable(endpoint);
  if (const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint); address.ok()) {
    facts.is_loopback = address->is_loopback();
    if (endpoint.port != 0) facts.holder = FindAddressHolder(*address);
  }
  return facts;
}

ListenerFacts GatherListener(const Endpoint& endpoint, const std::string& advertised_host,
                             HostNames& hosts) {
  ListenerFacts facts = GatherListener(endpoint);
  facts.advertised_by_flag = !advertised_host.empty();
  facts.advertised_host =
      facts.advertised_by_flag ? advertised_host : DefaultAdvertisedHost(endpoint);
  const std::atomic<bool> never{false};
  const auto advertised =
      hosts.Await(facts.advertised_host, endpoint.port, kLookUpTimeoutNs, never);
  facts.advertised_look_up = advertised.status();
  facts.advertises_loopback = advertised.ok() && advertised->is_loopback();
  return facts;
}

}  // namespace gyre::doctor
