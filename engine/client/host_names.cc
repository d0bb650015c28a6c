#include "engine/client/host_names.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread.h"
#include "engine/network/look_up.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// An older address stays in use while it is looked up again.
constexpr int64_t kFreshNs = 30'000'000'000;
// The interval at which Await checks for an interruption.
constexpr int64_t kLookNs = 50'000'000;

bool IsIpv4(const SocketAddress& address) { return address.storage.ss_family == AF_INET; }

SocketAddress WithPort(SocketAddress address, uint16_t port) {
  if (IsIpv4(address)) {
    reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port = htons(port);
  } else {
    reinterpret_cast<sockaddr_in6*>(&address.storage)->sin6_port = htons(port);
  }
  return address;
}

absl::Status NotYet(const std::string& host) {
  return absl::UnavailableError(absl::StrCat("\"", host, "\": its address is being looked up"));
}

}  // namespace

struct HostNames::Known {
  struct Host {
    // `addresses` must not be empty.
    NamedAddress Named(const std::string& name, uint16_t port) {
      std::shared_ptr<HostAddresses>& server = by_port[port];
      if (server == nullptr) {
        Addresses with_port = addresses;
        for (SocketAddress& each : with_port) each = WithPort(each, port);
        server = std::make_shared<HostAddresses>(std::move(with_port));
      }
      return {server->all()[server->first_index()], name, server, failure};
    }
    void SetAddresses(Addresses found) {
      CHECK(!found.empty());
      // Name servers vary the order, and each port is to keep the address that works.
      if (std::ranges::is_permutation(addresses, found, {}, KeyOf, KeyOf)) return;
      std::ranges::stable_partition(found, IsIpv4);
      addresses = std::move(found);
      by_port.clear();
    }

    bool under_way = false;
    Addresses addresses;
    std::map<uint16_t, std::shared_ptr<HostAddresses>> by_port;
    absl::Status failure;  // of the last look-up
    int64_t looked_up_ns = 0;
  };

  explicit Known(LookUpAll look_up_host) : look_up(std::move(look_up_host)) {}

  // Returns the host's entry. Starts a look-up unless the entry has a fresh address.
  static Host& Ask(const std::shared_ptr<Known>& known, const std::string& host)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(known->mutex);

  const LookUpAll look_up;
  Mutex mutex;
  CondVar changed;
  std::map<std::string, Host> hosts ABSL_GUARDED_BY(mutex);
};

HostNames::Known::Host& HostNames::Known::Ask(const std::shared_ptr<Known>& known,
                                              const std::string& host) {
  Host& entry = known->hosts[host];
  const int64_t now_ns = Clock::Real().NowNs();
  const bool fresh = !entry.addresses.empty() && now_ns - entry.looked_up_ns < kFreshNs;
  if (entry.under_way || fresh) return entry;
  absl::StatusOr<Thread> thread = Thread::Start([known, host] {
    absl::StatusOr<Addresses> found = known->look_up(host);
    MutexLock end(known->mutex);
    Host& looked_up = known->hosts[host];
    looked_up.under_way = false;
    looked_up.failure = found.status();
    looked_up.looked_up_ns = Clock::Real().NowNs();
    if (found.ok()) looked_up.SetAddresses(*std::move(found));
    known->changed.NotifyAll();
  });
  if (thread.ok()) {
    thread->Detach();
    entry.under_way = true;
  } else {
    entry.failure = absl::UnavailableError(
        absl::StrCat("\"", host, "\": no thread for the look-up: ", thread.status().message()));
  }
  return entry;
}

HostNames::HostNames()
    : HostNames(WithAllAddresses([](const std::string& host) { return LookUpAddresses(host); })) {}

HostNames::HostNames(LookUp look_up)
    : HostNames(WithAllAddresses(
          [look_up = std::move(look_up)](const std::string& host) -> absl::StatusOr<Addresses> {
            GYRE_ASSIGN_OR_RETURN(const SocketAddress address, look_up(host));
            return Addresses{address};
          })) {}

HostNames HostNames::WithAllAddresses(LookUpAll look_up) {
  return HostNames(std::make_shared<Known>(std::move(look_up)));
}

absl::StatusOr<NamedAddress> HostNames::Find(const std::string& host, uint16_t port) {
  const absl::StatusOr<Addresses> literal = LookUpAddresses(host, AI_NUMERICHOST);
  if (literal.ok()) return NamedAddress{WithPort(literal->front(), port), host};
  const MutexLock lock(known_->mutex);
  Known::Host& known = Known::Ask(known_, host);
  if (!known.addresses.empty()) return known.Named(host, port);
  return known.failure.ok() ? NotYet(host) : known.failure;
}

absl::StatusOr<NamedAddress> HostNames::Await(const std::string& host, uint16_t port,
                                              int64_t timeout_ns,
                                              const std::atomic<bool>& interrupted) {
  const int64_t deadline_ns = Clock::Real().NowNs() + timeout_ns;
  absl::StatusOr<NamedAddress> found = Find(host, port);
  while (!found.ok()) {
    MutexLock lock(known_->mutex);
    Known::Host& entry = known_->hosts[host];
    if (!entry.addresses.empty()) return entry.Named(host, port);
    if (!entry.under_way) return entry.failure;
    if (interrupted.load(std::memory_order_relaxed)) return absl::CancelledError("interrupted");
    if (Clock::Real().NowNs() >= deadline_ns) {
      return absl::DeadlineExceededError(
          absl::StrCat("\"", host, "\": its address could not be looked up within ",
                       timeout_ns / 1'000'000, " ms (a resolver that does not answer?)"));
    }
    known_->changed.WaitFor(known_->mutex, kLookNs);
  }
  return found;
}

}  // namespace gyre
