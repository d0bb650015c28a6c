#include "engine/broker/assembly/broker_assembly.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/status_macros.h"
#include "engine/broker/api/broker_lanes.h"
#include "engine/broker/assembly/member_driver.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/directories/replica_mover.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/sources/cluster_member.h"
#include "engine/concurrent/thread_priority.h"
#include "engine/network/memory_plan.h"
#include "engine/record/codec_memory.h"
#include "engine/storage/cleaning/cleaner_threads.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/storage/open_files/block_reclaimer.h"
#include "engine/uring/ring_metrics.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The first rounds are short, because a delayed fetch is received only after the drain's beginning.
constexpr int64_t kFirstDrainRoundMs = 4;
constexpr int64_t kMaxDrainRoundMs = 100;
constexpr int64_t kHangWatchIntervalMs = 1000;
// The cleaner's map may take half of the eighth that the memory plan leaves to the program.
constexpr int64_t kCleanerMemoryShare = 16;
// The buffers of the write-ahead logs may take a quarter of that eighth.
constexpr int64_t kWalMemoryShare = 32;
// The broker's items, codecs and state get half of the answers' part, since records stay in their
// files, and this much of the fixed part that the memory plan leaves to the program.
constexpr int64_t kBrokerFixedBytes = 16 << 20;

// Tells the network the names of the APIs, for metrics and log lines, and their newest versions.
void NameApis(bool is_member, SocketServerOptions& options) {
  options.api_names.resize(kApiKeyCount);
  options.api_max_versions.resize(kApiKeyCount, -1);
  for (const ServedApi& api : is_member ? ServedApisInCluster() : ServedApis()) {
    options.api_names[static_cast<size_t>(api.key)] = std::string(ApiKeyName(api.key));
    options.api_max_versions[static_cast<size_t>(api.key)] = api.max_version;
  }
}

// Each fetcher holds one answer of each leader. The number of leaders is not known yet, so the
// fetchers ask for smaller answers when there are more leaders than this part has room for.
int64_t ReplicaFetchBytes(const ClusterConfig& cluster, int64_t part_bytes) {
  constexpr int64_t kPlannedLeaderCount = 8;
  if (!cluster.is_member()) return 0;
  const ReplicationConfig& replication = cluster.replication;
  return std::min(part_bytes / 4, kPlannedLeaderCount * replication.num_replica_fetchers *
                                      replication.fetch_response_max_bytes);
}

void FitToMemoryLimit(const MemoryPlan& plan, BrokerAssemblyOptions& options) {
  const int64_t limit_bytes = options.network.memory_limit_bytes;
  BrokerOptions& broker = options.broker;
  int64_t& map_bytes = broker.config.cleaner.dedupe_buffer_bytes;
  map_bytes = std::min(map_bytes, limit_bytes / kCleanerMemoryShare);
  const int64_t buffer_count =
      WalConfig::kBufferCount * std::ssize(DirectorySet::SplitPaths(broker.log_dir));
  broker.wal.buffer_bytes = static_cast<int32_t>(std::min<int64_t>(
      broker.wal.buffer_bytes, wal::RoundUpToBlock(limit_bytes / kWalMemoryShare / buffer_count)));
  const int64_t part_bytes = kBrokerFixedBytes + plan.application_bytes;
  const int64_t fetch_bytes = ReplicaFetchBytes(broker.config.cluster, part_bytes);
  broker.memory = PlanBrokerMemory(part_bytes - fetch_bytes, options.spare_memory_bytes);
  broker.memory.replica_fetch_bytes = fetch_bytes;
  LOG_IF(INFO, fetch_bytes > 0) << "the memory limit has room for " << fetch_bytes
                                << " bytes of records on their way from all leaders";
  LOG(INFO) << "the memory limit has room for " << broker.memory.groups.share_bytes
            << " bytes of groups, " << broker.memory.transactions.share_bytes
            << " bytes of transactional ids, fetch_session_cache_bytes up to "
            << broker.memory.fetch_session_cache_bytes << " and max_producer_states up to "
            << broker.memory.max_producer_states;
}

}  // namespace

// The ring of the log-io thread, and the workers of every ring.
class BrokerAssembly::LogIoCollector final : public MetricCollector {
 public:
  explicit LogIoCollector(const uring::FileRing& ring) : ring_(ring) {}
  void Collect(MetricSink& sink) override {
    uring::CollectRingStats(ring_.ring_stats(), "log-io", sink);
    uring::CollectWorkers(sink);
  }

 private:
  const uring::FileRing& ring_;
};

BrokerAssembly::BrokerAssembly(BrokerAssemblyOptions options, BrokerPlatform& platform,
                               MetricRegistry& metrics)
    : options_(std::move(options)),
      platform_(platform),
      clock_(platform.clock()),
      metrics_(metrics),
      lifecycle_(options_.broker.config.cluster.is_member()),
      drain_timeout_ms_(options_.drain_timeout_ms),
      timer_(clock_) {
  if (options_.broker.config.cluster.is_member()) {
    member_ = std::make_unique<MemberDriver>(options_, platform_, metrics_);
  }
}

BrokerAssembly::~BrokerAssembly() { Abandon(); }

bool BrokerAssembly::Step() {
  CheckMembership().IgnoreError();
  if (lifecycle_.done() || !MayEnter(lifecycle_.next())) return false;
  lifecycle_.OnTransition(Enter(lifecycle_.next()));
  return true;
}

int64_t BrokerAssembly::NextDeadlineNs() const {
  const BrokerState next = lifecycle_.next();
  if (lifecycle_.done()) {
    return member_ != nullptr && next == BrokerState::kServing ? member_->NextCheckNs()
                                                               : ThreadBody::kNever;
  }
  if (next == BrokerState::kDrained) {
    return std::min(next_drain_round_ms_, drain_deadline_ms_) * 1'000'000;
  }
  return member_ != nullptr ? member_->NextAttemptNs(next) : 0;
}

absl::Status BrokerAssembly::CheckMembership() {
  if (member_ != nullptr && lifecycle_.status().ok()) {
    if (const absl::Status failure = member_->Poll(); !failure.ok()) lifecycle_.Fail(failure);
  }
  return lifecycle_.status();
}

bool BrokerAssembly::MayEnter(BrokerState state) {
  if (state == BrokerState::kDrained) return TryFinishDrain();
  return member_ == nullptr || member_->MayEnter(state);
}

void BrokerAssembly::Abandon() {
  lifecycle_.Abandon();
  while (!lifecycle_.done()) Step();
}

absl::Status BrokerAssembly::Enter(BrokerState state) {
  switch (state) {
    case BrokerState::kPrepared:
      GYRE_RETURN_IF_ERROR(StartThreads());
      return OpenNetwork();
    case BrokerState::kRecovered:
      return OpenBroker();
    case BrokerState::kRegistered:
      return broker_->Register(AdvertisedEndpoints());
    case BrokerState::kCaughtUp:
      broker_->member()->observer().StartPublishing();
      break;
    case BrokerState::kReady:
      broker_->member()->membership().SetReady();
      break;
    case BrokerState::kServing:
      return Serve();
    case BrokerState::kLeaving:
      member_->BeginLeaving();
      break;
    case BrokerState::kDraining:
      BeginDrain();
      break;
    case BrokerState::kHalted:
      Halt();
      break;
    case BrokerState::kClosed:
      return broker_->Close();
    case BrokerState::kStopped:
      Release();
      break;
    case BrokerState::kNew:
    case BrokerState::kIdentified:
    case BrokerState::kPublished:
    case BrokerState::kLeft:
    case BrokerState::kDrained:
      break;
  }
  return absl::OkStatus();
}

// --- the start ---------------------------------------------------------------------

absl::Status BrokerAssembly::StartThreads() {
  ThreadFactory& threads = platform_.threads();
  GYRE_ASSIGN_OR_RETURN(timer_thread_, threads.Start("timer", timer_, timer_.wakeup()));
  GYRE_ASSIGN_OR_RETURN(log_io_, platform_.MakeLogIo(), "log-io");
  log_io_collector_ = std::make_unique<LogIoCollector>(*log_io_);
  metrics_.AddCollector(log_io_collector_.get());
  GYRE_ASSIGN_OR_RETURN(log_io_thread_, threads.Start("log-io", *log_io_, *log_io_));
  return absl::OkStatus();
}

absl::Status BrokerAssembly::OpenNetwork() {
  SocketServerOptions& network = options_.network;
  WriteConfig& writes = options_.writes;
  network.clock = &clock_;
  network.metrics = &metrics_;
  NameApis(member_ != nullptr, network);
  if (network.lanes.empty()) network.lanes = DefaultLanes();
  network.has_application_part = true;
  if (writes.io != LogIo::kBuffered) network.cache_bytes = writes.window_bytes;
  GYRE_ASSIGN_OR_RETURN(network_, platform_.OpenNetwork(network, handler_));
  GYRE_ASSIGN_OR_RETURN(const MemoryPlan plan, PlanMemory(network));
  if (network.memory_limit_bytes > 0) FitToMemoryLimit(plan, options_);
  writes.window_bytes = plan.cache_bytes;
  write_path_ = std::make_unique<WritePath>(writes, timer_, clock_);
  metrics_.AddCollector(write_path_.get());
  return absl::OkStatus();
}

absl::Status BrokerAssembly::OpenBroker() {
  const SocketServerOptions& network = options_.network;
  BrokerOptions& broker = options_.broker;
  GYRE_ASSIGN_OR_RETURN(SaslSettings sasl,
                        ReadSaslSettings(broker.config.security, network.listeners));
  broker.sasl = std::make_shared<const SaslSettings>(std::move(sasl));
  broker.config.quota_windows = {network.quota_window_num, network.quota_window_size_seconds};
  broker.file_io = &platform_.FileIoOf(*log_io_);
  broker.write_path = write_path_.get();
  broker.directory.reclaims_in_background = true;
  broker.clock = &clock_;
  broker.timer = &timer_;
  broker.lane = &network_->continuations();
  broker.response_allocator = &network_->response_buffers();
  broker.request_handler = &handler_;
  broker.assign_address_rates = [&quotas = network_->connection_quotas()](AddressRates rates) {
    const absl::Status assigned =
        quotas.AssignCreationRates(std::move(rates.by_address), rates.for_others);
    CHECK(assigned.ok()) << "the broker hands over only valid rates: " << assigned;
  };
  if (member_ != nullptr) GYRE_RETURN_IF_ERROR(member_->Equip(broker));
  GYRE_ASSIGN_OR_RETURN(broker_, Broker::Open(broker));
  OnHandlersResized(network.num_io_threads);
  broker_->AddMetrics(metrics_);
  GYRE_RETURN_IF_ERROR(StartReclaimers());
  return member_ != nullptr ? member_->Start(*broker_->member()) : absl::OkStatus();
}

absl::Status BrokerAssembly::StartReclaimers() {
  const bool is_idle = broker_->cleaner().config().cpu == CleanerCpu::kIdle;
  for (const DirectoryState& state : broker_->logs().DirectoryStates()) {
    if (state.directory == nullptr) continue;
    BlockReclaimer& reclaimer = state.directory->file_system().reclaimer();
    // Freeing the cached pages of a large file takes much CPU time. The simulation, which runs all
    // bodies on one thread, has no such file.
    reclaimer.BeforeFirstFile([is_idle] { LowerToBackground(is_idle); });
    GYRE_ASSIGN_OR_RETURN(std::unique_ptr<RunningThread> thread,
                          platform_.threads().Start("log-reclaim", reclaimer, reclaimer.wakeup()));
    reclaim_threads_.emplace_back(&reclaimer, std::move(thread));
  }
  return absl::OkStatus();
}

std::vector<BrokerEndpointImage> BrokerAssembly::AdvertisedEndpoints() const {
  std::vector<BrokerEndpointImage> endpoints;
  const std::vector<Endpoint>& bound = network_->bound_endpoints();
  for (size_t i = 0; i < bound.size(); ++i) {
    const ListenerOptions& listener = options_.network.listeners[i];
    BrokerEndpointImage& endpoint = endpoints.emplace_back();
    endpoint.name = bound[i].listener_name;
    endpoint.host = listener.advertised_host.empty() ? DefaultAdvertisedHost(bound[i])
                                                     : listener.advertised_host;
    endpoint.port = listener.advertised_port == 0 ? bound[i].port : listener.advertised_port;
    endpoint.security_protocol =
        static_cast<int16_t>(ProtocolOf(options_.broker.config.security, endpoint.name));
  }
  return endpoints;
}

absl::Status BrokerAssembly::Serve() {
  broker_->WarnAboutAcls(AdvertisedEndpoints());
  cleaner_threads_ = std::make_unique<CleanerThreads>(broker_->cleaner(), clock_);
  GYRE_RETURN_IF_ERROR(cleaner_threads_->Start(platform_.threads()));
  if (ReplicaMover& mover = broker_->mover(); mover.Start()) {
    GYRE_ASSIGN_OR_RETURN(mover_thread_,
                          platform_.threads().Start("log-mover", mover, mover.wakeup()));
  }
  GYRE_RETURN_IF_ERROR(network_->Start());
  StartPeriodicWork();
  return absl::OkStatus();
}

void BrokerAssembly::StartPeriodicWork() {
  const auto add = [this](ContinuationLane* lane, int64_t interval_ms, std::function<void()> work) {
    periodic_work_.emplace_back(timer_, lane, clock_, interval_ms, std::move(work));
  };
  ContinuationLane* const handlers = &network_->continuations();
  add(handlers, options_.checkpoint_interval_ms, [this] { broker_->WriteCheckpoints(); });
  add(handlers, options_.upkeep_interval_ms, [this] {
    broker_->CheckDisks();
    broker_->MaintainWals();
    broker_->RetryUnmadePartitions();
    broker_->CheckDelayedFetches();
    write_path_->direct_io().window.MaybeRelease();
  });
  // Runs on the timer's thread, because a disk that hangs may hold up every handler.
  add(nullptr, kHangWatchIntervalMs, [this] { broker_->logs().CheckForHangs().IgnoreError(); });
  if (member_ != nullptr) {
    add(handlers, broker_->config().cluster.replication.high_watermark_checkpoint_interval_ms,
        [this] { broker_->WriteHighWatermarks(); });
  }
  const SaslSettings* const sasl = options_.broker.sasl.get();
  if (member_ == nullptr && sasl != nullptr && sasl->delegation_tokens.enabled()) {
    add(handlers, sasl->delegation_tokens.expiry_check_interval_ms,
        [this] { broker_->metadata_store().RemoveExpiredTokens(); });
  }
  if (options_.broker.flush_mode == FlushMode::kInterval) {
    add(handlers, options_.flush_interval_ms, [this] { broker_->RequestFlushAll(); });
  }
}

// --- while serving -------------------------------------------------------------------

void BrokerAssembly::OnHandlersResized(int32_t count) {
  write_path_->direct_io().gate.SetHandlerCount(count);
  broker_->services().codec_memory->SetThreadCount(count);
}

void BrokerAssembly::SetDrainTimeout(int64_t timeout_ms) {
  drain_timeout_ms_.store(timeout_ms, std::memory_order_relaxed);
}

int64_t BrokerAssembly::drain_timeout_ms() const {
  return drain_timeout_ms_.load(std::memory_order_relaxed);
}

// --- the stop --------------------------------------------------------------------------

void BrokerAssembly::BeginDrain() {
  network_->BeginDrain();
  next_drain_round_ms_ = clock_.NowMs();
  drain_round_ms_ = kFirstDrainRoundMs;
  drain_deadline_ms_ = next_drain_round_ms_ + std::min(drain_timeout_ms(), kMaxTimeMs);
}

bool BrokerAssembly::TryFinishDrain() {
  const int64_t now_ms = clock_.NowMs();
  if (now_ms >= drain_deadline_ms_) {
    LOG(WARNING) << "connections that did not end in time are cut";
    return true;
  }
  if (now_ms >= next_drain_round_ms_) {
    // Each round ends the waits anew, since more requests may have come in since the last round.
    broker_->CompleteDelayedFetches();
    broker_->DismissWaitingMembers();
    broker_->WriteCompletedTransactions();
    broker_->EndShareRetries();
    next_drain_round_ms_ = now_ms + drain_round_ms_;
    drain_round_ms_ = std::min(2 * drain_round_ms_, kMaxDrainRoundMs);
  }
  return network_->AwaitDrained(std::min(next_drain_round_ms_, drain_deadline_ms_) - now_ms);
}

// The log-io thread stays for the last syncs.
void BrokerAssembly::Halt() {
  cleaner_threads_.reset();
  mover_thread_.reset();
  // The handlers outlast the member's threads, whose last work may need the handlers' lane.
  if (member_ != nullptr) member_->Stop();
  if (network_ != nullptr) network_->Stop();
  timer_thread_.reset();
  for (auto& [reclaimer, thread] : std::exchange(reclaim_threads_, {})) {
    thread.reset();
    unfreed_files_.push_back(reclaimer->TakeFiles());
  }
}

void BrokerAssembly::Release() {
  if (broker_ != nullptr) broker_->DropDelayed();
  periodic_work_.clear();
  log_io_thread_.reset();
  if (log_io_collector_ != nullptr) metrics_.RemoveCollector(log_io_collector_.get());
  broker_.reset();
  member_.reset();
  if (write_path_ != nullptr) metrics_.RemoveCollector(write_path_.get());
  network_.reset();
}

void BrokerAssembly::CheckInvariants() const {
  using enum BrokerState;
  lifecycle_.CheckInvariants();
  const BrokerState state = lifecycle_.state();
  if (state >= kHalted) CHECK(timer_thread_ == nullptr && cleaner_threads_ == nullptr);
  if (state == kStopped) CHECK(!log_io_thread_ && !network_ && !broker_ && periodic_work_.empty());
  if (state >= kHalted) return;
  if (state >= kPrepared) CHECK(timer_thread_ && log_io_thread_ && network_ && write_path_);
  CHECK_EQ(broker_ != nullptr, state >= kRecovered);
  CHECK_EQ(!periodic_work_.empty(), lifecycle_.has_served());
  if (lifecycle_.has_served()) CHECK(cleaner_threads_ != nullptr);
  if (state >= kRegistered && member_ == nullptr)
    CHECK_GE(broker_->metadata_store().broker_epoch(), 0);
  if (broker_ != nullptr) broker_->CheckInvariants();
}

}  // namespace gyre
