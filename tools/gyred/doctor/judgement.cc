#include "tools/gyred/doctor/judgement.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/uring/setup_error.h"

namespace gyre::doctor {
namespace {

using absl::StrCat;

// Enough for some thousand connections beside as many log files.
constexpr int64_t kAmpleDescriptorCount = 16384;
constexpr int64_t kAmpleMemoryBytes = 512 << 20;
constexpr int64_t kAmpleInodeCount = 10'000;
// The kernel starts workers for syncs and cold reads, and a cgroup counts them as tasks.
constexpr int64_t kKernelWorkerCount = 64;
constexpr int64_t kMaxSwappiness = 10;

// Adds the findings about one subject to a list.
class Subject {
 public:
  Subject(std::string name, Findings& findings) : name_(std::move(name)), findings_(findings) {}

  void Add(Severity severity, absl::string_view fact, std::string why, std::string fix) {
    findings_.push_back({severity, name_, std::string(fact), std::move(why), std::move(fix)});
    has_finding_ = true;
  }
  void Problem(absl::string_view fact, std::string why, std::string fix = "") {
    Add(Severity::kProblem, fact, std::move(why), std::move(fix));
  }
  void Warn(absl::string_view fact, std::string why, std::string fix) {
    Add(Severity::kWarning, fact, std::move(why), std::move(fix));
  }
  void OtherwiseOk(absl::string_view fact) {
    if (!has_finding_) Add(Severity::kOk, fact, "", "");
  }

 private:
  const std::string name_;
  Findings& findings_;
  bool has_finding_ = false;
};

bool IsAnyOf(absl::string_view word, std::initializer_list<absl::string_view> words) {
  return absl::c_linear_search(words, word);
}

std::string InUnitOrShell(absl::string_view setting, absl::string_view ulimit) {
  return StrCat("sudo systemctl edit gyred, add ", setting,
                " under [Service], and restart; in a shell: ulimit ", ulimit);
}

void JudgeFlags(const Facts& facts, Subject subject) {
  for (const absl::string_view line :
       absl::StrSplit(facts.config.message(), "\n  ", absl::SkipEmpty())) {
    subject.Problem(line, "gyred refuses to start");
  }
  for (const std::string& exposure : facts.exposures) subject.Warn(exposure, "", "");
  subject.OtherwiseOk("a start accepts them");
}

// For a start that would find io_uring refused.
void JudgeRefusal(absl::string_view fact, absl::string_view where, const std::string& fix,
                  const Needs& needs, Subject& subject) {
  if (needs.io_backend == uring::IoBackend::kIoUring) {
    subject.Problem(fact, StrCat("--io_backend=io_uring refuses the start", where), fix);
  } else if (needs.requires_registered_buffers) {
    subject.Problem(fact, StrCat("--require_registered_buffers refuses the start", where), fix);
  } else {
    subject.Warn(fact, StrCat("gyred falls back to epoll", where), fix);
  }
}

void JudgeKernel(const KernelFacts& kernel, const Needs& needs, Subject subject) {
  if (needs.io_backend == uring::IoBackend::kEpoll) {
    return subject.OtherwiseOk(
        StrCat("gyred uses epoll on Linux ", kernel.release, ", as --io_backend says"));
  }
  // The limit that counts may be a running broker's, which JudgeLockedMemory knows.
  if (uring::IsAboutLockedMemory(kernel.io_uring)) {
    return subject.OtherwiseOk(
        StrCat("Linux ", kernel.release, " allows io_uring within the limit of locked memory"));
  }
  if (uring::IsLastingRefusal(kernel.io_uring)) {
    const bool by_sysctl =
        absl::IsPermissionDenied(kernel.io_uring) && kernel.io_uring_disabled > 0;
    return JudgeRefusal(kernel.io_uring.message(), "",
                        by_sysctl ? "sudo sysctl -w kernel.io_uring_disabled=0" : "", needs,
                        subject);
  }
  if (!kernel.io_uring.ok())
    return subject.Problem(kernel.io_uring.message(), "gyred cannot start");
  if (kernel.missing_features.Has(uring::Feature::kDeferTaskrun) ||
      kernel.missing_features.Has(uring::Feature::kMultishotRecv)) {
    subject.Warn(StrCat("io_uring on Linux ", kernel.release,
                        " lacks deferred task running or multishot receives"),
                 "each request costs more CPU", "install Linux 6.1 or newer");
  }
  std::vector<absl::string_view> missing;
  for (int i = 0; i < uring::kFeatureCount; ++i) {
    const auto feature = static_cast<uring::Feature>(i);
    if (kernel.missing_features.Has(feature)) missing.push_back(uring::FeatureName(feature));
  }
  subject.OtherwiseOk(StrCat("io_uring works on Linux ", kernel.release,
                             missing.empty() ? "" : ", without the optional ",
                             absl::StrJoin(missing, ", ")));
}

void JudgeProcess(const ProcessFacts& process, Subject subject) {
  subject.OtherwiseOk(
      process.pid == 0
          ? "the limits below are this shell's; a service has its own"
          : StrCat("the limits below are those of the running gyred, process ", process.pid));
  if (process.file_size_bytes != kUnlimited) {
    subject.Warn(StrCat("files may grow to only ", SizeText(process.file_size_bytes)),
                 "writes fail when a segment reaches that size",
                 InUnitOrShell("LimitFSIZE=infinity", "-f unlimited"));
  }
}

void JudgeLockedMemory(const Facts& facts, const Needs& needs, Subject subject) {
  const absl::Status& refusal = facts.kernel.io_uring;
  if (needs.io_backend == uring::IoBackend::kEpoll ||
      (uring::IsLastingRefusal(refusal) && !uring::IsAboutLockedMemory(refusal))) {
    return subject.OtherwiseOk("epoll needs none");
  }
  const int64_t limit_bytes = facts.process.memlock_bytes;
  if (limit_bytes == kUnlimited) return subject.OtherwiseOk("unlimited");
  const int64_t wanted_bytes = needs.locked_ring_bytes + needs.locked_buffer_bytes;
  const std::string fact = StrCat("the limit is ", SizeText(limit_bytes),
                                  ", and rings and buffers want ", SizeText(wanted_bytes));
  const std::string fix = InUnitOrShell("LimitMEMLOCK=infinity", "-l unlimited");
  // The doctor has tried its own limit, and can only compare a running broker's.
  const bool is_own_limit = facts.process.pid == 0;
  if (is_own_limit ? uring::IsAboutLockedMemory(refusal) : limit_bytes < needs.locked_ring_bytes) {
    JudgeRefusal(fact, is_own_limit ? "" : " if the kernel counts rings, as Linux 6.14 does", fix,
                 needs, subject);
  } else if (limit_bytes >= wanted_bytes) {
    subject.OtherwiseOk(fact);
  } else if (needs.requires_registered_buffers) {
    subject.Problem(fact, "--require_registered_buffers refuses the start", fix);
  } else {
    subject.Warn(fact, "without registered buffers, zero-copy sends cost more CPU", fix);
  }
}

void JudgeDescriptors(int64_t limit, const Needs& needs, Subject subject) {
  if (limit == kUnlimited) return subject.OtherwiseOk("no limit was found");
  // Connections may take three quarters of the descriptors.
  const int64_t wanted = std::max(kAmpleDescriptorCount, needs.connection_count * 4 / 3 + 1);
  const std::string fact = StrCat("the limit is ", limit);
  if (limit < wanted) {
    subject.Warn(fact,
                 StrCat("at most ", limit / 4 * 3,
                        " clients can connect, and log files are reopened more often"),
                 InUnitOrShell(StrCat("LimitNOFILE=", wanted), StrCat("-n ", wanted)));
  }
  subject.OtherwiseOk(fact);
}

void JudgeMemory(const Facts& facts, const Needs& needs, Subject subject) {
  const int64_t bytes = std::min(facts.process.cgroup_memory_bytes, facts.kernel.memory_bytes);
  if (bytes == kUnlimited) return subject.OtherwiseOk("no limit was found");
  const bool by_cgroup = bytes < facts.kernel.memory_bytes;
  const std::string fact =
      StrCat(by_cgroup ? "the cgroup allows " : "the machine has ", SizeText(bytes));
  const std::string both =
      StrCat(fact, ", and --memory_limit_bytes is ", SizeText(needs.memory_bytes));
  const std::string half = StrCat("--memory_limit_bytes=", bytes / 2);
  constexpr char kNoCache[] = "the page cache has little room, so consumers read from the disk";
  if (needs.memory_bytes > bytes) {
    subject.Problem(
        both, "the kernel kills or stalls the broker before the broker slows its clients", half);
  } else if (needs.memory_bytes > bytes / 4 * 3) {
    subject.Warn(both, kNoCache, half);
  } else if (bytes < kAmpleMemoryBytes) {
    subject.Warn(fact, kNoCache,
                 by_cgroup ? "sudo systemctl set-property gyred MemoryMax=2G; Docker: --memory=2g"
                           : "give the machine more memory");
  }
  subject.OtherwiseOk(fact);
}

void JudgeSwap(const KernelFacts& kernel, Subject subject) {
  if (kernel.swap_bytes == 0) return subject.OtherwiseOk("none");
  const std::string fact =
      StrCat(SizeText(kernel.swap_bytes), " with vm.swappiness=", kernel.swappiness);
  if (kernel.swappiness > kMaxSwappiness) {
    subject.Warn(fact,
                 "a growing page cache pushes the broker out, and requests then wait for the disk",
                 "sudo sysctl -w vm.swappiness=1");
  }
  subject.OtherwiseOk(fact);
}

void JudgeCpu(const ProcessFacts& process, const Needs& needs, Subject subject) {
  if (process.cgroup_cpu_percent < 100 * std::min(process.cpu_count, needs.thread_count)) {
    subject.Warn(
        StrCat("the cgroup's quota is ", process.cgroup_cpu_percent, " % of one CPU"),
        "a burst uses the quota up, and all threads then stop for the rest of the period",
        "sudo systemctl set-property gyred CPUQuota=; Docker: --cpuset-cpus instead of --cpus");
  }
  if (process.cgroup_task_count < needs.thread_count + kKernelWorkerCount) {
    subject.Add(
        process.cgroup_task_count < needs.thread_count ? Severity::kProblem : Severity::kWarning,
        StrCat("the cgroup allows ", process.cgroup_task_count, " tasks"),
        StrCat("gyred needs at least ", needs.thread_count,
               " threads, and the kernel adds workers for the disks"),
        "sudo systemctl set-property gyred TasksMax=infinity; Docker: --pids-limit=-1");
  }
  subject.OtherwiseOk(StrCat(process.cpu_count, " usable"));
}

void JudgeClock(const KernelFacts& kernel, Subject subject) {
  if (!kernel.clock_is_synchronised) {
    subject.Warn("no time service sets the clock",
                 "a wrong time deletes records early and refuses valid certificates and tokens",
                 "sudo timedatectl set-ntp true; without a time service, install systemd-timesyncd "
                 "or chrony");
  }
  if (IsAnyOf(kernel.clock_source, {"hpet", "acpi_pm", "jiffies"})) {
    subject.Warn(
        StrCat("the clock source is ", kernel.clock_source),
        "each request reads the clock several times, and this source needs a system call",
        "echo tsc | sudo tee /sys/devices/system/clocksource/clocksource0/current_clocksource");
  }
  subject.OtherwiseOk(StrCat("synchronised, source ", kernel.clock_source));
}

void JudgeTcp(const KernelFacts& kernel, const Needs& needs, Subject subject) {
  const bool is_chosen = !needs.congestion_control.empty();
  if (!is_chosen && absl::StartsWith(kernel.congestion_control, "bbr")) {
    subject.Warn(StrCat("the default congestion control is ", kernel.congestion_control),
                 "BBR paces its sends, which slows large fetches of nearby clients",
                 "--socket_congestion_control=reno, or =bbr to keep BBR for distant clients");
  }
  const auto check_cap = [&](const char* sysctl, int64_t cap, const char* flag, int64_t wanted) {
    if (cap >= wanted) return;
    subject.Warn(StrCat(sysctl, " is ", cap),
                 StrCat("the kernel silently lowers ", flag, "=", wanted, " to that value"),
                 StrCat("sudo sysctl -w ", sysctl, "=", wanted));
  };
  check_cap("net.core.somaxconn", kernel.somaxconn, "--socket_listen_backlog_size",
            needs.listen_backlog_size);
  check_cap("net.core.wmem_max", kernel.wmem_max_bytes, "--socket_send_buffer_bytes",
            needs.send_buffer_bytes);
  check_cap("net.core.rmem_max", kernel.rmem_max_bytes, "--socket_receive_buffer_bytes",
            needs.receive_buffer_bytes);
  subject.OtherwiseOk(StrCat("congestion control ",
                             is_chosen ? needs.congestion_control : kernel.congestion_control));
}

void JudgeFileSystem(const MountFacts& mount, Subject& subject) {
  constexpr char kMove[] = "point --log_dirs at a local SSD with XFS or ext4";
  const std::string fact = StrCat("the file system is ", mount.type);
  if (IsAnyOf(mount.type, {"tmpfs", "ramfs"})) {
    subject.Problem(fact, "the records stay in memory, and a reboot loses them all", kMove);
  } else if (mount.type == "overlay") {
    subject.Warn(fact, "the records vanish with the container",
                 "mount a volume at the data directory (docker run -v)");
  } else if (IsAnyOf(mount.type, {"nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "virtiofs"}) ||
             absl::StartsWith(mount.type, "fuse")) {
    subject.Warn(fact, "syncs and the directory's lock depend on another machine or program",
                 kMove);
  } else if (IsAnyOf(mount.type, {"btrfs", "zfs"})) {
    subject.Warn(fact, "copy-on-write adds work to each sync, and acks=all waits for a sync",
                 kMove);
  }
  if (mount.lacks_journal) {
    subject.Warn(StrCat(fact, " without a journal"),
                 "a power cut can damage that file system, and so lose even synced records",
                 StrCat("run sudo tune2fs -O has_journal on the device of ", mount.point,
                        ", and mount that device anew"));
  }
  if (mount.is_rotating) {
    subject.Warn("the disk rotates", "each sync costs a seek, and acks=all waits for a sync",
                 kMove);
  }
}

void JudgeMountOptions(const MountFacts& mount, Subject& subject) {
  const auto has = [&](const char* option) { return mount.options.contains(option); };
  const auto mounted = [&](const char* how) { return StrCat(mount.point, " is mounted ", how); };
  const auto remount = [&](const char* option) {
    return StrCat("sudo mount -o remount,", option, " '", mount.point, "', and change /etc/fstab");
  };
  if (has("ro")) subject.Problem(mounted("read-only"), "no record can be written", remount("rw"));
  if (has("nobarrier") || has("barrier=0")) {
    subject.Problem(
        mounted("without barriers"),
        "a sync leaves records in the disk's cache, so a power cut can lose acknowledged records",
        remount("barrier"));
  }
  if (has("sync")) {
    subject.Warn(mounted("with sync"),
                 "each write waits for the disk, although gyred syncs many writes at once",
                 remount("async"));
  }
  if (has("data=journal")) {
    subject.Warn(mounted("with data=journal"), "each record is written twice",
                 "set data=ordered in /etc/fstab, and mount the disk anew");
  }
  if (!has("noatime") && !has("relatime")) {
    subject.Warn(mounted("with strictatime"), "each fetch writes an access time",
                 remount("noatime"));
  }
}

void JudgeDisk(const DiskFacts& disk, const std::vector<DiskFacts>& all, Subject subject) {
  if (!disk.mount.has_value() || disk.total_bytes == 0) {
    return subject.Warn("the file system could not be examined",
                        "its type and free space are unknown",
                        "run the doctor as the broker's user");
  }
  const MountFacts& mount = *disk.mount;
  JudgeFileSystem(mount, subject);
  JudgeMountOptions(mount, subject);
  if (absl::StartsWith(disk.path, "/tmp/") || absl::StartsWith(disk.path, "/var/tmp/")) {
    subject.Warn("the directory is among the temporary files",
                 "the system deletes files there at a boot or by age",
                 "stop the broker, move the directory to /var/lib, and change --log_dirs");
  }
  const auto first = absl::c_find_if(all, [&](const DiskFacts& other) {
    return other.mount.has_value() && other.mount->device == mount.device;
  });
  if (first->path != disk.path) {
    subject.Warn(StrCat("the file system also holds ", first->path),
                 "both directories fill up and fail together; perhaps a disk is not mounted",
                 "sudo mount -a, or name one directory for each disk in --log_dirs");
  }
  constexpr char kMakeRoom[] = "delete topics, lower their retention, or enlarge the disk";
  const std::string space =
      StrCat(SizeText(disk.free_bytes), " of ", SizeText(disk.total_bytes), " are free");
  const bool is_full = disk.free_bytes <= disk.reserved_bytes;
  if (is_full || disk.free_bytes - disk.reserved_bytes < disk.total_bytes / 10) {
    subject.Add(is_full ? Severity::kProblem : Severity::kWarning, space,
                StrCat("producers are refused below ", SizeText(disk.reserved_bytes),
                       " (--log_min_free_bytes)"),
                kMakeRoom);
  }
  if (disk.free_inode_count < kAmpleInodeCount) {
    subject.Warn(StrCat(disk.free_inode_count, " inodes are free"),
                 "each new segment needs several files", kMakeRoom);
  }
  subject.OtherwiseOk(StrCat(mount.type, " at ", mount.point, ", ", space));
}

void JudgeAdvertisedHost(const ListenerFacts& listener, Subject& subject) {
  const std::string sent = StrCat("clients are sent to ", listener.advertised_host);
  const std::string advertise =
      StrCat("--advertised_listeners=", listener.endpoint.listener_name,
             "://HOST:", listener.endpoint.port, ", with a HOST that the clients reach");
  if (!listener.advertised_look_up.ok()) {
    subject.Warn(
        StrCat(sent, ", which has no address here (", listener.advertised_look_up.message(), ")"),
        "a client that cannot resolve the name fails after its first request", advertise);
  } else if (listener.advertises_loopback && !listener.is_loopback) {
    // An operator may advertise loopback on purpose, for a port that a container publishes.
    subject.Add(listener.advertised_by_flag ? Severity::kWarning : Severity::kProblem,
                StrCat(sent, ", which is loopback"),
                "a client on another machine connects once, and then looks for the broker on its "
                "own machine",
                advertise);
  } else if (!listener.advertises_loopback && listener.is_loopback) {
    subject.Warn(StrCat(sent, ", but gyred listens only on loopback"),
                 "clients are refused there unless a proxy forwards them",
                 "name an address in --listeners that the clients reach");
  }
  subject.OtherwiseOk(StrCat(sent, listener.is_loopback ? "; only this machine can connect" : ""));
}

void JudgeListener(const ListenerFacts& listener, bool is_served, Subject subject) {
  if (!listener.bindable.ok()) {
    subject.Problem(StrCat("the address cannot be bound: ", listener.bindable.message()),
                    "gyred cannot start", "choose an address from: ip -brief address");
  }
  const AddressHolder& holder = listener.holder;
  if (holder.kind != AddressHolder::Kind::kNobody && !is_served) {
    const bool is_known = holder.kind == AddressHolder::Kind::kProcess;
    subject.Add(is_known ? Severity::kProblem : Severity::kWarning,
                StrCat("the port is taken: ", holder.ToString()),
                is_known ? "gyred cannot start"
                         : "the holder may be this broker, or a program that prevents its start",
                is_known ? "stop that program, or choose another port; to examine a running gyred, "
                           "give the doctor that broker's --log_dirs"
                         : "run the doctor with sudo");
  }
  if (!listener.advertised_host.empty()) JudgeAdvertisedHost(listener, subject);
  subject.OtherwiseOk(is_served ? "gyred listens there" : "the port is free");
}

void JudgeLock(const Facts& facts, Subject subject) {
  const auto is_free = [](const ListenerFacts& listener) {
    return listener.holder.kind == AddressHolder::Kind::kNobody;
  };
  if (!facts.is_directory_locked || !absl::c_all_of(facts.listeners, is_free)) return;
  subject.Warn("a process has the directory, but none of these ports",
               "gyred cannot start beside that process",
               "stop that process first, or choose other --log_dirs");
}

}  // namespace

Findings Judge(const Facts& facts, const Needs& needs) {
  Findings findings;
  JudgeFlags(facts, {"flags", findings});
  JudgeKernel(facts.kernel, needs, {"kernel", findings});
  JudgeProcess(facts.process, {"process", findings});
  JudgeLockedMemory(facts, needs, {"locked memory", findings});
  JudgeDescriptors(facts.process.descriptor_count, needs, {"descriptors", findings});
  JudgeMemory(facts, needs, {"memory", findings});
  JudgeCpu(facts.process, needs, {"CPUs", findings});
  JudgeSwap(facts.kernel, {"swap", findings});
  JudgeClock(facts.kernel, {"clock", findings});
  JudgeTcp(facts.kernel, needs, {"TCP", findings});
  JudgeLock(facts, {"data directory", findings});
  for (const DiskFacts& disk : facts.disks) {
    JudgeDisk(disk, facts.disks, {StrCat("disk ", disk.path), findings});
  }
  for (const ListenerFacts& listener : facts.listeners) {
    JudgeListener(listener, facts.IsServedByThisBroker(listener),
                  {StrCat("listener ", listener.endpoint.ToString()), findings});
  }
  return findings;
}

}  // namespace gyre::doctor
