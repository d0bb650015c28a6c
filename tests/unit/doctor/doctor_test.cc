// Each finding of the doctor from made-up facts, and the facts from a made-up /proc and /sys.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "engine/client/host_names.h"
#include "engine/uring/setup_error.h"
#include "gtest/gtest.h"
#include "tools/gyred/doctor/facts.h"
#include "tools/gyred/doctor/finding.h"
#include "tools/gyred/doctor/gathering.h"
#include "tools/gyred/doctor/judgement.h"

namespace gyre::doctor {
namespace {

constexpr int64_t kMiB = 1 << 20;
constexpr int64_t kGiB = 1 << 30;

// A healthy machine with one disk and one listener.
struct Machine : Facts {
  Machine() {
    kernel.memory_bytes = 16 * kGiB;
    kernel.congestion_control = "cubic";
    process.cpu_count = 4;
    process.descriptor_count = 65536;
  }

  std::string Complaints() {
    if (is_mounted) disk.mount = mount;
    disks.push_back(disk);
    listeners.push_back(listener);
    std::string text;
    for (const Finding& finding : Judge(*this, needs)) {
      if (finding.severity != Severity::kOk) text += TextOf(finding);
    }
    return text;
  }

  Needs needs{.locked_ring_bytes = kMiB,
              .locked_buffer_bytes = 63 * kMiB,
              .thread_count = 12,
              .listen_backlog_size = 4096};
  bool is_mounted = true;
  MountFacts mount{
      {.point = "/data", .device = "8:1", .type = "xfs", .options = {"rw", "noatime"}}};
  DiskFacts disk{.path = "/data/a",
                 .total_bytes = 100 * kGiB,
                 .free_bytes = 50 * kGiB,
                 .reserved_bytes = 256 * kMiB};
  ListenerFacts listener{.endpoint = {"PLAINTEXT", "", 9092}, .advertised_host = "broker"};
};

class JudgementTest : public ::testing::Test {
 protected:
  // Each of these judges the machine, and then makes it healthy again.
  void ExpectWarning(const std::string& words) { ExpectOnly("WARNING", words); }
  void ExpectProblem(const std::string& words) { ExpectOnly("PROBLEM", words); }
  void ExpectHealth() { EXPECT_EQ(std::exchange(machine_, {}).Complaints(), ""); }

  Machine machine_;

 private:
  void ExpectOnly(const std::string& severity, const std::string& words) {
    const std::string text = std::exchange(machine_, {}).Complaints();
    EXPECT_TRUE(absl::StartsWith(text, severity) && absl::StrContains(text, words))
        << words << " is not in: " << text;
    EXPECT_NE(text.find("why:"), std::string::npos) << text;
    EXPECT_EQ(text.find("why:"), text.rfind("why:")) << text;
  }
};

TEST_F(JudgementTest, AHealthyMachineGetsNoComplaint) { ExpectHealth(); }

TEST_F(JudgementTest, RefusedFlagsAreAProblem) {
  machine_.config = absl::InvalidArgumentError("not writable");
  ExpectProblem("flags: not writable");
}

TEST_F(JudgementTest, ARefusalOfIoUringIsAProblemOnlyWithoutAFallback) {
  const absl::Status refusal = absl::PermissionDeniedError("switched off");
  machine_.kernel.io_uring = refusal;
  ExpectWarning("gyred falls back to epoll");
  machine_.kernel.io_uring = refusal;
  machine_.kernel.io_uring_disabled = 2;
  machine_.needs.io_backend = uring::IoBackend::kIoUring;
  ExpectProblem("sysctl -w kernel.io_uring_disabled=0");
  machine_.kernel.io_uring = refusal;
  machine_.process.memlock_bytes = 65536;
  machine_.needs.io_backend = uring::IoBackend::kEpoll;
  ExpectHealth();
}

TEST_F(JudgementTest, TheKernelNeedsNotEveryFeature) {
  machine_.kernel.missing_features.Add(uring::Feature::kDeferTaskrun);
  ExpectWarning("Linux 6.1");
  machine_.kernel.missing_features.Add(uring::Feature::kMinWait);
  ExpectHealth();
}

TEST_F(JudgementTest, LockedMemoryIsComparedWithRingsAndBuffers) {
  machine_.process.memlock_bytes = 64 * kMiB;
  ExpectHealth();
  machine_.process.memlock_bytes = 8 * kMiB;
  ExpectWarning("the limit is 8 MiB, and rings and buffers want 64 MiB");
  machine_.process.memlock_bytes = 8 * kMiB;
  machine_.needs.requires_registered_buffers = true;
  ExpectProblem("--require_registered_buffers");
  machine_.process.memlock_bytes = 65536;
  ExpectWarning("without registered buffers");
  machine_.process.memlock_bytes = 65536;
  machine_.process.pid = 7;
  ExpectWarning("falls back to epoll if the kernel counts rings");
  machine_.process.memlock_bytes = 65536;
  machine_.kernel.io_uring = uring::LockedMemoryError(1 << 20, {.memlock_limit_bytes = 65536});
  machine_.needs.io_backend = uring::IoBackend::kIoUring;
  ExpectProblem("--io_backend=io_uring refuses the start");
}

TEST_F(JudgementTest, LimitsOfFilesAreComparedWithTheFlags) {
  machine_.process.descriptor_count = 1024;
  ExpectWarning("at most 768 clients");
  machine_.needs.connection_count = 75'000;
  ExpectWarning("LimitNOFILE=100001");
  machine_.process.file_size_bytes = kMiB;
  ExpectWarning("LimitFSIZE");
}

TEST_F(JudgementTest, MemoryMustHoldTheLimitAndAPageCache) {
  machine_.process.cgroup_memory_bytes = 2 * kGiB;
  machine_.needs.memory_bytes = 3 * kGiB;
  ExpectProblem("--memory_limit_bytes=1073741824");
  machine_.needs.memory_bytes = 15 * kGiB;
  ExpectWarning("the machine has 16 GiB");
  machine_.process.cgroup_memory_bytes = 256 * kMiB;
  ExpectWarning("MemoryMax");
}

TEST_F(JudgementTest, SwappinessMattersOnlyWithSwap) {
  machine_.kernel.swappiness = 60;
  ExpectHealth();
  machine_.kernel.swappiness = 60;
  machine_.kernel.swap_bytes = kGiB;
  ExpectWarning("-w vm.swappiness=1");
}

TEST_F(JudgementTest, CgroupLimitsMatterIfTheThreadsCanReachThem) {
  machine_.process.cgroup_cpu_percent = 400;
  ExpectHealth();
  machine_.process.cgroup_cpu_percent = 150;
  ExpectWarning("150 %");
  machine_.process.cgroup_task_count = 32;
  ExpectWarning("TasksMax");
  machine_.process.cgroup_task_count = 11;
  ExpectProblem("12 threads");
}

TEST_F(JudgementTest, TheClockMustBeSetAndCheap) {
  machine_.kernel.clock_is_synchronised = false;
  ExpectWarning("set-ntp");
  machine_.kernel.clock_source = "hpet";
  ExpectWarning("hpet");
}

TEST_F(JudgementTest, BbrIsQuestionedUnlessAFlagChoseIt) {
  machine_.kernel.congestion_control = "bbr";
  ExpectWarning("--socket_congestion_control");
  machine_.kernel.congestion_control = machine_.needs.congestion_control = "bbr";
  ExpectHealth();
}

TEST_F(JudgementTest, SysctlsThatCapAFlagAreNamed) {
  machine_.kernel.somaxconn = 128;
  ExpectWarning("net.core.somaxconn=4096");
  machine_.kernel.wmem_max_bytes = 1000;
  machine_.needs.send_buffer_bytes = 2000;
  ExpectWarning("net.core.wmem_max=2000");
  machine_.kernel.rmem_max_bytes = 1000;
  machine_.needs.receive_buffer_bytes = 3000;
  ExpectWarning("net.core.rmem_max=3000");
}

TEST_F(JudgementTest, UnsuitableDisksAreNamed) {
  machine_.mount.type = "tmpfs";
  ExpectProblem("a reboot loses");
  for (const char* type : {"overlay", "nfs4", "fuse.sshfs", "btrfs"}) {
    machine_.mount.type = type;
    ExpectWarning(type);
  }
  machine_.disk.path = "/tmp/kraft-combined-logs";
  ExpectWarning("temporary files");
  machine_.mount.lacks_journal = true;
  ExpectWarning("without a journal");
  machine_.mount.is_rotating = true;
  ExpectWarning("rotates");
  machine_.is_mounted = false;
  ExpectWarning("could not be examined");
  machine_.disks = {
      {.path = "/data/b", .mount = machine_.mount, .total_bytes = kGiB, .free_bytes = kGiB}};
  ExpectWarning("also holds /data/b");
}

TEST_F(JudgementTest, HarmfulMountOptionsGetTheirRemount) {
  machine_.mount.options.insert("ro");
  ExpectProblem("remount,rw '/data'");
  machine_.mount.options.insert("nobarrier");
  ExpectProblem("remount,barrier");
  machine_.mount.options.insert("sync");
  ExpectWarning("remount,async");
  machine_.mount.options.insert("data=journal");
  ExpectWarning("data=ordered");
  machine_.mount.options.erase("noatime");
  ExpectWarning("remount,noatime");
}

TEST_F(JudgementTest, FreeSpaceIsComparedWithTheReserve) {
  machine_.disk.free_bytes = 1536 * kMiB;
  ExpectWarning("1.5 GiB of 100 GiB");
  machine_.disk.free_bytes = 256 * kMiB;
  ExpectProblem("refused below 256 MiB");
  machine_.disk.free_inode_count = 7;
  ExpectWarning("7 inodes");
}

TEST_F(JudgementTest, AnAddressMustBeFreeOrTheBrokersOwn) {
  using Kind = AddressHolder::Kind;
  machine_.listener.bindable = absl::UnavailableError("no such address");
  ExpectProblem("cannot be bound");
  machine_.listener.holder = {.kind = Kind::kProcess, .pid = 7, .program = "java", .listens = true};
  ExpectProblem("java");
  machine_.listener.holder = {
      .kind = Kind::kProcess, .pid = 7, .program = "gyred", .listens = true};
  ExpectProblem("that broker's --log_dirs");
  machine_.listener.holder = {
      .kind = Kind::kProcess, .pid = 7, .program = "gyred", .listens = true};
  machine_.is_directory_locked = true;
  ExpectHealth();
  machine_.listener.holder.kind = Kind::kOtherUser;
  ExpectWarning("with sudo");
}

TEST_F(JudgementTest, TheAdvertisedAddressMustLeadToTheListener) {
  machine_.listener.advertises_loopback = true;
  ExpectProblem("--advertised_listeners=PLAINTEXT://HOST:9092");
  machine_.listener.advertises_loopback = machine_.listener.advertised_by_flag = true;
  ExpectWarning("which is loopback");
  machine_.listener.is_loopback = true;
  ExpectWarning("only on loopback");
  HostNames unknown([](const std::string&) { return absl::UnavailableError("no such name"); });
  machine_.listener = GatherListener({"PLAINTEXT", "127.0.0.1", 0}, "broker", unknown);
  ExpectWarning("broker, which has no address here (no such name)");
  machine_.listener = GatherListener({"PLAINTEXT", "127.0.0.1", 0}, "", unknown);
  ExpectHealth();
}

class GatheringTest : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }
  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }
  MountFacts MountOf(const std::string& path) {
    return GatherMount(path, root_).value_or(MountFacts());
  }

  const std::string root_ = ::testing::TempDir() + "/doctor-root";
};

TEST_F(GatheringTest, TheLeastLimitOfACgroupAndItsParentsCounts) {
  Write("/proc/self/cgroup", "0::/a/b");
  Write("/sys/fs/cgroup/a/memory.max", "1000");
  Write("/sys/fs/cgroup/a/b/memory.max", "max");
  Write("/sys/fs/cgroup/a/cpu.max", "max 100000");
  Write("/sys/fs/cgroup/a/b/cpu.max", "150000 100000");
  Write("/sys/fs/cgroup/pids.max", "99");
  const ProcessFacts facts = GatherProcess(0, root_);
  EXPECT_EQ(facts.cgroup_memory_bytes, 1000);
  EXPECT_EQ(facts.cgroup_cpu_percent, 150);
  EXPECT_EQ(facts.cgroup_task_count, 99);
}

TEST_F(GatheringTest, CgroupsOfVersionOneAreRead) {
  Write("/proc/self/cgroup", "4:memory:/\n2:cpu,cpuacct:/a\njunk");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  Write("/sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_quota_us", "50000");
  Write("/sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_period_us", "100000");
  const ProcessFacts facts = GatherProcess(0, root_);
  EXPECT_EQ(facts.cgroup_memory_bytes, kUnlimited);
  EXPECT_EQ(facts.cgroup_cpu_percent, 50);
}

TEST_F(GatheringTest, ACapabilityLiftsMemlockOnlyOutsideUserNamespaces) {
  Write("/proc/self/limits", "Max locked memory   65536   unlimited   bytes");
  EXPECT_EQ(GatherProcess(0, root_).memlock_bytes, 65536);
  Write("/proc/self/status", "CapEff:\t0000000000004000");
  EXPECT_EQ(GatherProcess(0, root_).memlock_bytes, kUnlimited);
  Write("/proc/self/uid_map", "  0  1000  1");
  EXPECT_EQ(GatherProcess(0, root_).memlock_bytes, 65536);
}

TEST_F(GatheringTest, APathBelongsToItsNearestVisibleMount) {
  Write("/proc/self/mountinfo",
        "1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw,nobarrier\n"
        "2 1 0:9 / /my\\040data rw - tmpfs tmpfs rw\n"
        "3 2 9:0 / /my\\040data rw - xfs /dev/md0 rw\n"
        "4 - cut");
  Write("/sys/dev/block/8:1/queue/rotational", "1");
  EXPECT_EQ(MountOf("/my data/gyre").type, "xfs");
  EXPECT_FALSE(MountOf("/my data").is_rotating);
  EXPECT_TRUE(MountOf("/my database").options.contains("nobarrier"));
  EXPECT_TRUE(MountOf("/").is_rotating);
  EXPECT_FALSE(MountOf("/").lacks_journal);
  Write("/sys/fs/ext4/8:1/journal_task", "<none>");
  EXPECT_TRUE(MountOf("/").lacks_journal);
}

TEST_F(GatheringTest, SysctlsAndSwapAreRead) {
  Write("/proc/meminfo", "MemTotal:   2048 kB\nSwapTotal:  1024 kB");
  Write("/proc/sys/vm/swappiness", "60");
  Write("/proc/sys/kernel/io_uring_disabled", "2");
  const KernelFacts facts =
      GatherKernel(uring::FeatureSet::All(), uring::IoBackend::kAuto, /*ring_count=*/1, root_);
  EXPECT_EQ(facts.memory_bytes, 2 * kMiB);
  EXPECT_EQ(facts.swap_bytes, kMiB);
  EXPECT_EQ(facts.swappiness, 60);
  EXPECT_EQ(facts.io_uring_disabled, 2);
  EXPECT_EQ(facts.somaxconn, kUnlimited);
}

}  // namespace
}  // namespace gyre::doctor
