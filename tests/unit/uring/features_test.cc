#include "engine/uring/features.h"

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/unique_fd.h"
#include "engine/uring/io_backend.h"
#include "gtest/gtest.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

TEST(FeaturesTest, AnEmptyListHidesNothing) {
  EXPECT_TRUE(ParseDisabled("")->empty());
  EXPECT_TRUE(ParseDisabled(" , ")->empty());
}

TEST(FeaturesTest, ParsesNamesWithBlanks) {
  const absl::StatusOr<FeatureSet> hidden = ParseDisabled("send_zc, defer_taskrun");
  ASSERT_TRUE(hidden.ok());
  EXPECT_TRUE(hidden->Has(Feature::kSendZeroCopy));
  EXPECT_TRUE(hidden->Has(Feature::kDeferTaskrun));
  EXPECT_FALSE(hidden->Has(Feature::kMultishotRecv));
}

TEST(FeaturesTest, AllHidesEveryOptionalFeature) {
  EXPECT_EQ(*ParseDisabled("all"), FeatureSet::All());
}

TEST(FeaturesTest, EveryNameParsesToItsFeature) {
  for (int i = 0; i < kFeatureCount; ++i) {
    const auto feature = static_cast<Feature>(i);
    const absl::StatusOr<FeatureSet> hidden = ParseDisabled(FeatureName(feature));
    ASSERT_TRUE(hidden.ok()) << FeatureName(feature);
    FeatureSet expected;
    expected.Add(feature);
    EXPECT_EQ(*hidden, expected) << FeatureName(feature);
  }
}

TEST(FeaturesTest, AnUnknownNameIsAnErrorThatListsTheValidOnes) {
  const absl::Status status = ParseDisabled("send_zc,multishot_accept").status();
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(absl::StrContains(status.message(), "\"multishot_accept\""));
  for (int i = 0; i < kFeatureCount; ++i) {
    EXPECT_TRUE(absl::StrContains(status.message(), FeatureName(static_cast<Feature>(i))));
  }
}

TEST(FeaturesTest, AProbeInterruptsNoReceiveThatFollowsIt) {
  ASSERT_TRUE(ProbeFeatures(FeatureSet()).ok());
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const timeval timeout = {.tv_sec = 0, .tv_usec = 300'000};
  ASSERT_EQ(setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)), 0);
  char byte = 0;
  EXPECT_EQ(recv(ends[0], &byte, 1, 0), -1);
  EXPECT_EQ(errno, EAGAIN);
  close(ends[0]);
  close(ends[1]);
}

TEST(FeaturesTest, WithEverythingHiddenTheOldestRungIsLeft) {
  const absl::StatusOr<Features> features = ProbeFeatures(FeatureSet::All());
  ASSERT_TRUE(features.ok()) << features.status();
  EXPECT_TRUE(features->available.empty());
  EXPECT_TRUE(absl::StrContains(features->Describe(), ": COOP_TASKRUN|TASKRUN_FLAG; "));
}

TEST(FeaturesTest, HidingSingleIssuerHidesDeferredTaskRunningToo) {
  const absl::StatusOr<Features> features = ProbeFeatures(*ParseDisabled("single_issuer"));
  ASSERT_TRUE(features.ok()) << features.status();
  EXPECT_FALSE(features->Has(Feature::kSingleIssuer));
  EXPECT_FALSE(features->Has(Feature::kDeferTaskrun));
}

TEST(FeaturesTest, HidingZeroCopyHidesItsReportToo) {
  const absl::StatusOr<Features> features = ProbeFeatures(*ParseDisabled("send_zc"));
  ASSERT_TRUE(features.ok()) << features.status();
  EXPECT_FALSE(features->Has(Feature::kSendZeroCopyReport));
}

TEST(FeaturesTest, DescribesWhatItHasLacksAndHides) {
  Features features;
  features.kernel_release = "6.1.0";
  features.available.Add(Feature::kSingleIssuer);
  features.available.Add(Feature::kDeferTaskrun);
  features.hidden.Add(Feature::kSendZeroCopy);
  EXPECT_EQ(features.Describe(),
            "io_uring on kernel 6.1.0: SINGLE_ISSUER|DEFER_TASKRUN|TASKRUN_FLAG; has "
            "single_issuer,defer_taskrun; lacks multishot_recv,send_zc_report,register_buffers,"
            "msg_ring_wake,min_wait,cachestat,no_iowait; hidden send_zc");
}

// Returns the text of `work`, which runs in a child because its changes cannot be undone.
template <typename Work>
std::string RunInChild(Work work) {
  int fds[2];
  EXPECT_EQ(pipe(fds), 0);
  const pid_t child = fork();
  if (child == 0) {
    const std::string text = work();
    const ssize_t written = write(fds[1], text.data(), text.size());
    _exit(written == static_cast<ssize_t>(text.size()) ? 0 : 1);
  }
  close(fds[1]);
  std::string text;
  char chunk[1024];
  for (ssize_t size; (size = read(fds[0], chunk, sizeof(chunk))) > 0;) {
    text.append(chunk, static_cast<size_t>(size));
  }
  close(fds[0]);
  int status = 0;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  return text;
}

// Returns the error, or the back end and the refusal.
template <typename Prepare>
std::string ProbeInChild(IoBackend backend, Prepare prepare) {
  return RunInChild([&] {
    prepare();
    const absl::StatusOr<Features> features = ProbeFeatures({}, {.backend = backend});
    return features.ok() ? absl::StrCat("took ", IoBackendName(features->backend), ": ",
                                        features->refusal.ToString())
                         : features.status().ToString();
  });
}

// As a container runtime's filter makes it.
void FilterSetup(unsigned error) { RefuseSystemCall(__NR_io_uring_setup, error); }

TEST(FeaturesTest, ASeccompFilterThatForbidsItIsNamed) {
  const std::string text = ProbeInChild(IoBackend::kIoUring, [] { FilterSetup(EPERM); });
  EXPECT_TRUE(absl::StrContains(text, "PERMISSION_DENIED")) << text;
  EXPECT_TRUE(absl::StrContains(text, "seccomp=<profile.json>")) << text;
}

TEST(FeaturesTest, ASeccompFilterThatHidesItIsNamed) {
  const std::string text = ProbeInChild(IoBackend::kIoUring, [] { FilterSetup(ENOSYS); });
  EXPECT_TRUE(absl::StrContains(text, "UNIMPLEMENTED")) << text;
  EXPECT_TRUE(absl::StrContains(text, "container runtime")) << text;
}

TEST(FeaturesTest, AKernelThatKnowsNoneOfTheFlagsIsTooOld) {
  const std::string text = ProbeInChild(IoBackend::kIoUring, [] { FilterSetup(EINVAL); });
  EXPECT_TRUE(absl::StrContains(text, "Linux 5.19 or newer")) << text;
}

TEST(FeaturesTest, AProcessWithoutDescriptorsIsToldSo) {
  const std::string text = ProbeInChild(IoBackend::kAuto, [] {
    const rlimit limit = {3, 3};
    setrlimit(RLIMIT_NOFILE, &limit);
  });
  EXPECT_TRUE(absl::StartsWith(text, "RESOURCE_EXHAUSTED")) << text;
  EXPECT_TRUE(absl::StrContains(text, "now 3")) << text;
}

TEST(FeaturesTest, AutoTakesEpollAfterALastingRefusal) {
  for (const unsigned error : {EPERM, EACCES, ENOSYS, EINVAL}) {
    const auto refuse = [error] { FilterSetup(error); };
    EXPECT_EQ(ProbeInChild(IoBackend::kAuto, refuse),
              "took epoll: " + ProbeInChild(IoBackend::kIoUring, refuse));
  }
}

TEST(FeaturesTest, NoShortageOfDescriptorsIsTakenForARefusal) {
  for (rlim_t count = 4; count < 16; ++count) {
    const std::string text = ProbeInChild(IoBackend::kAuto, [count] {
      const rlimit limit = {count, count};
      setrlimit(RLIMIT_NOFILE, &limit);
    });
    EXPECT_TRUE(absl::StartsWith(text, "RESOURCE_EXHAUSTED") || text == "took io_uring: OK")
        << text;
  }
}

// Enters a network namespace whose loopback interface has `count` ephemeral ports.
bool LimitPorts(int count) {
  if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) return false;
  const UniqueFd control(socket(AF_INET, SOCK_DGRAM, 0));
  ifreq loopback = {};
  std::strcpy(loopback.ifr_name, "lo");
  loopback.ifr_flags = IFF_UP;
  std::ofstream range("/proc/sys/net/ipv4/ip_local_port_range");
  range << 40'000 << ' ' << 40'000 + count - 1 << std::flush;
  return range.good() && ioctl(control.get(), SIOCSIFFLAGS, &loopback) == 0;
}

TEST(FeaturesTest, NoShortageOfPortsIsTakenForAMissingFeature) {
  const auto describe = [] {
    const absl::StatusOr<Features> features = ProbeFeatures({}, {.backend = IoBackend::kIoUring});
    return features.ok() ? features->Describe() : features.status().ToString();
  };
  const std::string usual = describe();
  for (int count = 1; count < 10; ++count) {
    const std::string text = RunInChild([&] { return LimitPorts(count) ? describe() : ""; });
    if (text.empty()) GTEST_SKIP() << "this process may not enter a network namespace";
    if (count == 1) {
      EXPECT_TRUE(absl::StrContains(text, "net.ipv4.ip_local_port_range")) << text;
    } else {
      EXPECT_EQ(text, usual) << count << " ports";
    }
  }
}

}  // namespace
}  // namespace gyre::uring
