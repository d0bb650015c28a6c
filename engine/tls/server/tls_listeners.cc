#include "engine/tls/server/tls_listeners.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/tls/certificate_keeper.h"
#include "engine/tls/stream/tls_stream_factory.h"
#include "engine/tls/ticket_keys.h"
#include "engine/tls/tls_context.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The same rounds rotate the ticket keys.
constexpr int64_t kMaxIntervalMs = tls::kTicketLifetimeSeconds * int64_t{1000};

}  // namespace

struct TlsListeners::Secured {
  std::string name;
  std::unique_ptr<TlsContext> context;
  std::unique_ptr<TlsStreamFactory> streams;
  std::unique_ptr<CertificateKeeper> keeper;
};

TlsListeners::TlsListeners(MetricRegistry* metrics, int64_t reload_interval_ms)
    : metrics_(metrics),
      reload_interval_ms_(std::min(reload_interval_ms, kMaxIntervalMs)),
      thread_("tls-reload", *this, wakeup_, Clock::Real()) {}

TlsListeners::~TlsListeners() { thread_.Stop(); }

absl::Status TlsListeners::Secure(ListenerOptions& listener, const TlsOptions& options,
                                  bool kernel_offload) {
  auto secured = std::make_unique<Secured>();
  secured->name = listener.endpoint.listener_name;
  GYRE_ASSIGN_OR_RETURN(secured->context, TlsContext::ForServer(options));
  const TlsStreamOptions stream = {
      .listener_name = secured->name, .metrics = metrics_, .kernel_offload = kernel_offload};
  GYRE_ASSIGN_OR_RETURN(secured->streams, TlsStreamFactory::Create(*secured->context, stream));
  if (!thread_.running()) GYRE_RETURN_IF_ERROR(thread_.Start());
  secured->keeper = std::make_unique<CertificateKeeper>(secured->name, *secured->context, metrics_);
  secured->keeper->WarnOfExpiry(absl::Now());
  listener.streams = secured->streams.get();
  MutexLock lock(mutex_);
  listeners_.push_back(std::move(secured));
  return absl::OkStatus();
}

absl::Status TlsListeners::Renew(std::string listener_name, TlsContext& client) {
  if (!thread_.running()) GYRE_RETURN_IF_ERROR(thread_.Start());
  MutexLock lock(mutex_);
  clients_.push_back({std::move(listener_name), &client});
  return absl::OkStatus();
}

absl::Status TlsListeners::Reload(absl::string_view listener_name, bool validate_only) {
  absl::Status status = absl::NotFoundError("no TLS listener has that name");
  for (const Client& client : Clients()) {
    if (!absl::EqualsIgnoreCase(client.listener_name, listener_name)) continue;
    status = validate_only ? client.context->CheckReload() : client.context->Reload();
  }
  for (const Secured* listener : Listeners()) {
    if (!absl::EqualsIgnoreCase(listener->name, listener_name)) continue;
    return validate_only ? listener->context->CheckReload() : listener->keeper->Reload();
  }
  return status;
}

absl::Status TlsListeners::Health() const {
  for (const Secured* listener : Listeners()) {
    GYRE_RETURN_IF_ERROR(listener->keeper->Health(absl::Now()));
  }
  return absl::OkStatus();
}

std::vector<const TlsListeners::Secured*> TlsListeners::Listeners() const {
  MutexLock lock(mutex_);
  std::vector<const Secured*> listeners;
  listeners.reserve(listeners_.size());
  for (const std::unique_ptr<Secured>& listener : listeners_) listeners.push_back(listener.get());
  return listeners;
}

std::vector<TlsListeners::Client> TlsListeners::Clients() const {
  MutexLock lock(mutex_);
  return clients_;
}

void TlsListeners::ReloadClientsIfChanged(int64_t now_ns) {
  for (const Client& client : Clients()) {
    if (!client.context->FilesChanged()) continue;
    const absl::Status reloaded = client.context->Reload();
    uint64_t suppressed = 0;
    if (reloaded.ok()) {
      LOG(INFO) << "new connections to listener " << client.listener_name
                << " of other nodes use the changed stores";
    } else if (client_refusals_.TryTake(now_ns, &suppressed)) {
      LOG(WARNING) << "connections to listener " << client.listener_name
                   << " of other nodes keep their old stores: " << reloaded.message();
    }
  }
}

bool TlsListeners::RunOnce(int64_t now_ns) {
  if (now_ns < next_round_ns_) return false;
  const bool watches = reload_interval_ms_ > 0;
  next_round_ns_ = now_ns + (watches ? reload_interval_ms_ : kDefaultReloadIntervalMs) * 1'000'000;
  if (watches) ReloadClientsIfChanged(now_ns);
  for (const Secured* listener : Listeners()) {
    if (watches) listener->keeper->ReloadIfChanged();
    listener->keeper->WarnOfExpiry(absl::Now());
    listener->keeper->MaybeRotateTicketKeys(now_ns);
  }
  return false;
}

}  // namespace gyre
