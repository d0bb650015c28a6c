#include "engine/broker/directories/replica_mover.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/stored_configs.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kMoveReviewIntervalNs = 1'000'000'000;
// A review visits every move, and a thousand moves cause a thousand changes of the metadata.
constexpr int64_t kMinMoveReviewIntervalNs = 20'000'000;
constexpr int64_t kMoveReportIntervalNs = 10'000'000'000;
// The wait for a request to take the lock, or for a compaction to end.
constexpr int64_t kMovePauseNs = 2'000'000;
constexpr int64_t kThrottledStepsPerSecond = 10;
// An announcement that has not shown in the metadata by then was lost, or was never sent.
constexpr int64_t kMaxAnnouncementDelayMs = 60'000;

constexpr char kMoveRateName[] = "replica.alter.log.dirs.io.max.bytes.per.second";

// 0: no limit.
int64_t MoveRateIn(const MetadataImage& image, const BrokerConfig& config) {
  for (const ConfigResource& resource : {ThisBrokerResource(config), AllBrokersResource()}) {
    const TopicConfigOverrides& configs = image.ConfigsOf(resource);
    const auto found = configs.find(kMoveRateName);
    int64_t rate = 0;
    if (found != configs.end() && absl::SimpleAtoi(found->second, &rate)) {
      return std::max<int64_t>(rate, 1);
    }
  }
  return 0;
}

struct RecordedDirectory {
  Uuid id;
  int32_t partition_epoch = -1;  // rises with every change of the directory
};

// None when the metadata keeps no directory for the replica.
std::optional<RecordedDirectory> FindRecorded(const MetadataImage& image, const FutureLog& future) {
  const MetadataImage::TopicPtr topic = image.FindTopic(future.log()->topic_id());
  if (topic == nullptr ||
      image.FeatureLevel(kMetadataVersionFeature) < kMetadataVersionWithDirectories) {
    return std::nullopt;
  }
  const auto index = static_cast<size_t>(future.log()->topic_partition().partition);
  if (index >= topic->partitions.size()) return std::nullopt;
  const PartitionImage& replicas = topic->partitions[index];
  const int32_t node_id = future.target().node_id();
  const auto place =
      static_cast<size_t>(absl::c_find(replicas.replicas, node_id) - replicas.replicas.begin());
  if (place >= replicas.directories.size()) return std::nullopt;
  return RecordedDirectory{replicas.directories[place], replicas.partition_epoch};
}

// A copy that cannot fit would only take the room of the target's producers for a while.
absl::Status CheckRoomForCopy(const FutureLog& future) {
  const DataDirectory& target = future.target();
  // The reclaimer closes its files before the space runs out. If a reader still has one of them
  // then, the reserve refuses the copy later.
  const int64_t held_bytes = target.file_system().reclaimer().held_bytes();
  const absl::StatusOr<DiskSpace> space = target.file_system().Space(target.path());
  if (!space.ok()) return absl::OkStatus();
  const int64_t room_bytes =
      space->usable_bytes + held_bytes - target.reserve()->ReservedOf(space->total_bytes);
  const int64_t needed_bytes = future.log()->size_bytes() - future.size_bytes();
  if (needed_bytes <= room_bytes) return absl::OkStatus();
  if (room_bytes < 0) return absl::ResourceExhaustedError("the directory is full");
  return absl::ResourceExhaustedError(absl::StrCat(
      "the copy needs ", needed_bytes, " bytes, but the directory has room for ", room_bytes));
}

}  // namespace

ReplicaMover::ReplicaMover(ReplicaMoverOptions options)
    : options_(std::move(options)), random_(options_.seed) {}

// --- The start and the stop.

bool ReplicaMover::Start() {
  MutexLock work_lock(work_mutex_);
  for (const FoundFuture& found : logs().FoundFutures()) {
    const auto& [topic, index] = found.topic_partition;
    // The copy may be all that is left of the partition.
    if (options_.replicas->IsOffline(topic, index)) continue;
    Discard(*found.directory, found.topic_partition, found.path);
    const PartitionRef partition = options_.replicas->Find(topic, index);
    if (!partition || partition->topic_id() != found.topic_id ||
        logs().DirectoryOf(partition->log()) == found.directory ||
        transfers_.contains(found.topic_partition)) {
      LOG(INFO) << "removing " << found.path << ", which no move needs";
      continue;
    }
    Begin(partition, *found.directory).IgnoreError();  // Begin logs its error.
  }
  return !old_files_.empty() || logs().directories().size() > 1;
}

void ReplicaMover::Close() {
  MutexLock work_lock(work_mutex_);
  const std::shared_ptr<const MetadataImage> image = options_.metadata->Current();
  for (const auto& transfer : std::exchange(cancelled_, {})) Discard(*transfer->future);
  while (!transfers_.empty()) {
    const std::shared_ptr<Transfer> transfer = End(*transfers_.begin()->second);
    FutureLog& future = *transfer->future;
    const LogRef& log = future.log();
    // Kafka replaces a log by a copy in the directory that the metadata names, so such a copy has
    // to be whole. Kafka also trusts the files of any other copy after a clean stop.
    const bool may_be_named =
        transfer->stage != Stage::kCopying || MayNameTarget(*image, *transfer);
    const bool is_usable = transfer->partition->CheckUsable() == ErrorCode::kNone;
    if (is_usable && may_be_named && log->Close().ok() && future.Complete(log->Files()).ok())
      continue;
    if (is_usable && !may_be_named && !future.has_begun()) continue;
    Discard(future);
    const bool resumes =
        is_usable && !may_be_named &&
        FutureLog::Create(log, future.target(), {random_.Next(), random_.Next()}).ok();
    LOG_IF(WARNING, !resumes) << log->topic_partition().ToString() << ": the stop ends its move to "
                              << future.target().path() << "; repeat the reassignment";
  }
}

// --- Requests.

absl::Status ReplicaMover::Move(const PartitionRef& partition, DataDirectory& target) {
  // The lock is not fair, and the thread would take it again after each step.
  waiting_request_count_.fetch_add(1, std::memory_order_relaxed);
  MutexLock work_lock(work_mutex_);
  waiting_request_count_.fetch_sub(1, std::memory_order_relaxed);
  const DataDirectory* const source = logs().DirectoryOf(partition->log());
  // The partition was deleted after the request had found it.
  if (source == nullptr) return absl::OkStatus();
  if (const auto found = transfers_.find(partition->topic_partition()); found != transfers_.end()) {
    const Transfer& transfer = *found->second;
    if (transfer.partition == partition && &transfer.future->target() == &target) {
      return absl::OkStatus();
    }
    LOG(INFO) << found->first.ToString() << ": the move to " << transfer.future->target().path()
              << " is cancelled";
    Cancel(transfer);
  }
  absl::Status begun = source == &target ? absl::OkStatus() : Begin(partition, target);
  Wake();
  return begun;
}

void ReplicaMover::Wake() {
  has_news_.store(true, std::memory_order_relaxed);
  wakeup_.NotifyOne();
}

std::map<TopicPartition, FutureReplica> ReplicaMover::Futures() const {
  std::map<TopicPartition, FutureReplica> futures;
  MutexLock lock(mutex_);
  for (const auto& [name, transfer] : transfers_) {
    const FutureLog& future = *transfer->future;
    futures[name] = {&future.target(), future.size_bytes(), future.offset_lag()};
  }
  return futures;
}

absl::Status ReplicaMover::Begin(const PartitionRef& partition, DataDirectory& target) {
  const TopicPartition& name = partition->topic_partition();
  absl::StatusOr<std::unique_ptr<FutureLog>> future = FutureLog::Create(
      partition->log().shared_from_this(), target, {random_.Next(), random_.Next()});
  if (!future.ok()) {
    failed_count_.fetch_add(1, std::memory_order_relaxed);
    LOG(ERROR) << name.ToString() << ": cannot move to " << target.path() << ": "
               << future.status().message();
    return future.status();
  }
  LOG(INFO) << name.ToString() << ": moving " << partition->log().size_bytes() << " bytes to "
            << target.path();
  // The throttle is not read while nothing moves.
  if (transfers_.empty()) reviewed_at_ns_ = options_.clock->NowNs() - kMoveReviewIntervalNs;
  auto transfer = std::make_shared<Transfer>();
  *transfer = {partition, *std::move(future), Stage::kCopying, options_.clock->NowMs()};
  MutexLock lock(mutex_);
  transfers_.emplace(name, std::move(transfer));
  return absl::OkStatus();
}

std::shared_ptr<ReplicaMover::Transfer> ReplicaMover::End(const Transfer& transfer) {
  PartitionLog& log = transfer.partition->log();
  log.ResumeCompaction();
  logs().SetNextDirectory(log, nullptr);
  MutexLock lock(mutex_);
  const auto found = transfers_.find(log.topic_partition());
  std::shared_ptr<Transfer> ended = std::move(found->second);
  transfers_.erase(found);
  return ended;
}

void ReplicaMover::Cancel(const Transfer& transfer) {
  std::shared_ptr<Transfer> ended = End(transfer);
  if (std::exchange(ended->stage, Stage::kCopying) != Stage::kCopying) Announce(*ended, nullptr);
  if (MayNameTarget(*options_.metadata->Current(), *ended)) {
    return cancelled_.push_back(std::move(ended));
  }
  Discard(*ended->future);
}

void ReplicaMover::Fail(const Transfer& transfer, const absl::Status& reason) {
  if (!transfer.partition->log().is_deleted()) {
    failed_count_.fetch_add(1, std::memory_order_relaxed);
    LOG(ERROR) << transfer.partition->topic_partition().ToString() << ": the move to "
               << transfer.future->target().path() << " has failed: " << reason.message()
               << "; the partition stays in " << transfer.partition->log().path()
               << "; remove the cause, and repeat the reassignment";
  }
  Cancel(transfer);
}

void ReplicaMover::Discard(DataDirectory& directory, const TopicPartition& name,
                           const std::string& path) {
  absl::StatusOr<OldFiles> files = OldFiles::OfFuture(directory, name, path);
  LOG_IF(WARNING, !files.ok()) << files.status().message() << "; remove " << path
                               << ", or the next start resumes the move";
  if (files.ok()) old_files_.push_back(*std::move(files));
}

void ReplicaMover::Discard(const FutureLog& future) {
  DataDirectory& target = future.target();
  if (future.log()->is_offline() && future.size_bytes() > 0) return future.SetAside();
  // Requests that keep changing their target must not pile up work for the thread.
  if (!future.has_begun() && target.file_system().RemoveRecursively(future.path()).ok() &&
      target.file_system().SyncDirectory(target.path()).ok()) {
    return;
  }
  Discard(target, future.log()->topic_partition(), future.path());
}

void ReplicaMover::Announce(Transfer& transfer, DataDirectory* directory) {
  const Partition& partition = *transfer.partition;
  const auto recorded = FindRecorded(*options_.metadata->Current(), *transfer.future);
  if (directory != nullptr && recorded.has_value()) {
    transfer.announced_in_epoch = recorded->partition_epoch;
    transfer.announced_at_ms = options_.clock->NowMs();
  }
  logs().SetNextDirectory(partition.log(), directory);
  options_.record_directory(partition.topic_id(), partition.topic_partition().partition);
}

bool ReplicaMover::MayNameTarget(const MetadataImage& image, const Transfer& transfer) const {
  const auto recorded = FindRecorded(image, *transfer.future);
  if (!recorded.has_value()) return false;
  return recorded->id == transfer.future->target().directory_id() ||
         (recorded->partition_epoch == transfer.announced_in_epoch &&
          options_.clock->NowMs() - transfer.announced_at_ms < kMaxAnnouncementDelayMs);
}

// --- The thread.

bool ReplicaMover::RunOnce(int64_t now_ns) {
  deadline_ns_ = now_ns + kMovePauseNs;
  if (waiting_request_count_.load(std::memory_order_relaxed) > 0) return false;
  MutexLock work_lock(work_mutex_);
  const auto next_review_ns = [&] {
    work_mutex_.AssertHeld();
    if (transfers_.empty() && cancelled_.empty()) return kNever;
    const bool has_news = has_news_.load(std::memory_order_relaxed);
    return reviewed_at_ns_ + (has_news ? kMinMoveReviewIntervalNs : kMoveReviewIntervalNs);
  };
  if (now_ns >= next_review_ns()) Review(now_ns);
  // The next copy may need the space.
  if (!old_files_.empty()) {
    RemoveOldFile();
    return true;
  }
  const std::shared_ptr<Transfer> transfer = Next();
  if (transfer == nullptr || now_ns < next_step_ns_) {
    deadline_ns_ = std::min(next_review_ns(), transfer == nullptr ? kNever : next_step_ns_);
    return false;
  }
  const absl::Status advanced = Advance(*transfer, now_ns);
  if (!advanced.ok() && !absl::IsAborted(advanced)) Fail(*transfer, advanced);
  return true;
}

void ReplicaMover::Review(int64_t now_ns) {
  has_news_.store(false, std::memory_order_relaxed);
  reviewed_at_ns_ = now_ns;
  const std::shared_ptr<const MetadataImage> image = options_.metadata->Current();
  if (const int64_t rate = MoveRateIn(*image, *options_.config); rate != bytes_per_second_) {
    LOG(INFO) << kMoveRateName << " is now " << (rate == 0 ? "unlimited" : absl::StrCat(rate));
    bytes_per_second_ = rate;
    throttle_.emplace(rate);
    next_step_ns_ = now_ns;
  }
  const std::vector<DataDirectory*> working = logs().directories();
  for (auto next = transfers_.begin(); next != transfers_.end();) {
    const std::shared_ptr<Transfer> transfer = (next++)->second;
    const Partition& partition = *transfer->partition;
    DataDirectory& target = transfer->future->target();
    if (partition.log().is_offline()) {
      Fail(*transfer, partition.log().offline_reason());
    } else if (partition.CheckUsable() != ErrorCode::kNone) {
      Cancel(*transfer);
    } else if (!absl::c_linear_search(working, &target)) {
      Fail(*transfer, absl::UnavailableError("the directory has failed"));
    } else if (transfer->stage == Stage::kAnnounced) {
      const auto recorded = FindRecorded(*image, *transfer->future);
      if (recorded.has_value() && recorded->id != target.directory_id()) {
        Announce(*transfer, &target);
        continue;
      }
      transfer->stage = Stage::kConfirmed;
      confirmed_.push_back(transfer);
    }
  }
  std::erase_if(cancelled_, [&](const std::shared_ptr<Transfer>& transfer) {
    work_mutex_.AssertHeld();
    const Partition& partition = *transfer->partition;
    // A later move to the same target has its own copy, or has brought the log there.
    const bool is_needed = MayNameTarget(*image, *transfer) &&
                           logs().NextDirectoryOf(partition.log()) != &transfer->future->target();
    if (is_needed) {
      options_.record_directory(partition.topic_id(), partition.topic_partition().partition);
    } else {
      Discard(*transfer->future);
    }
    return !is_needed;
  });
}

std::shared_ptr<ReplicaMover::Transfer> ReplicaMover::Next() {
  for (; !confirmed_.empty(); confirmed_.pop_front()) {
    std::shared_ptr<Transfer> transfer = confirmed_.front().lock();
    if (transfer != nullptr && transfer->stage == Stage::kConfirmed) return transfer;
  }
  auto next = transfers_.lower_bound(next_name_);
  for (size_t left = transfers_.size(); left > 0; --left, ++next) {
    if (next == transfers_.end()) next = transfers_.begin();
    if (next->second->stage != Stage::kCopying) continue;
    next_name_ = next->first;
    return next->second;
  }
  return nullptr;
}

absl::Status ReplicaMover::Advance(Transfer& transfer, int64_t now_ns) {
  FutureLog& future = *transfer.future;
  PartitionLog& log = *future.log();
  // A segment that compaction rewrites would have to be copied again.
  if (!log.TryPauseCompaction()) {
    next_step_ns_ = now_ns + kMovePauseNs;
    return absl::OkStatus();
  }
  if (transfer.turn_bytes < 0) {
    GYRE_RETURN_IF_ERROR(CheckRoomForCopy(future));
    transfer.turn_bytes = 2 * log.size_bytes() + FutureLog::kMaxRestBytes;
  }
  const int64_t max_bytes =
      bytes_per_second_ == 0 ? FutureLog::kMaxStepBytes
                             : std::max<int64_t>(bytes_per_second_ / kThrottledStepsPerSecond, 1);
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, future.CopySome(max_bytes));
  copied_bytes_.fetch_add(size_bytes, std::memory_order_relaxed);
  if (throttle_.has_value()) next_step_ns_ = throttle_->Charge(size_bytes, now_ns);
  if (now_ns - std::max(reported_at_ns_, transfer.begun_at_ms * 1'000'000) >=
      kMoveReportIntervalNs) {
    reported_at_ns_ = now_ns;
    LOG(INFO) << log.topic_partition().ToString() << ": copied " << future.size_bytes() << " of "
              << log.size_bytes() << " bytes to " << future.target().path() << "; "
              << transfers_.size() - 1 << " more moves wait";
  }
  transfer.turn_bytes -= size_bytes;
  if (transfer.turn_bytes < 0) {
    EndTurn(transfer);
    return absl::OkStatus();
  }
  if (!future.is_caught_up()) return absl::OkStatus();
  if (transfer.stage == Stage::kConfirmed) return Swap(transfer);
  transfer.stage = Stage::kAnnounced;
  Announce(transfer, &future.target());
  has_news_.store(true, std::memory_order_relaxed);
  return absl::OkStatus();
}

void ReplicaMover::EndTurn(Transfer& transfer) {
  const TopicPartition& name = transfer.partition->topic_partition();
  LOG(WARNING) << name.ToString()
               << ": the partition grows about as fast as it is copied, so other "
               << "moves come first; raise " << kMoveRateName << ", or slow the producers down";
  if (std::exchange(transfer.stage, Stage::kCopying) != Stage::kCopying)
    Announce(transfer, nullptr);
  next_name_ = {name.topic, name.partition + 1};
}

absl::Status ReplicaMover::Swap(Transfer& transfer) {
  FutureLog& future = *transfer.future;
  DataDirectory* const source = logs().DirectoryOf(*future.log());
  if (source == nullptr) return absl::NotFoundError("the partition was deleted");
  GYRE_RETURN_IF_ERROR(future.PrepareToComplete());
  const int64_t bytes_before = future.size_bytes();
  GYRE_ASSIGN_OR_RETURN(std::string old_path, logs().FinishMove(future));
  copied_bytes_.fetch_add(std::max<int64_t>(future.size_bytes() - bytes_before, 0),
                          std::memory_order_relaxed);
  finished_count_.fetch_add(1, std::memory_order_relaxed);
  const TopicPartition& name = transfer.partition->topic_partition();
  LOG(INFO) << name.ToString() << ": moved from " << source->path() << " to "
            << future.target().path() << " after " << options_.clock->NowMs() - transfer.begun_at_ms
            << " ms";
  old_files_.emplace_back(*source, name, std::move(old_path));
  // An assignment from an earlier, cancelled move may have reached the controller late.
  Announce(*End(transfer), nullptr);
  return absl::OkStatus();
}

void ReplicaMover::RemoveOldFile() {
  OldFiles& files = old_files_.front();
  const absl::StatusOr<bool> removed = files.TryRemoveOne();
  if (removed.value_or(false)) return;
  // The directory goes last, because its name tells a start that the partition is not lost.
  logs().ForgetMovedAway(files.directory(), files.topic_partition());
  const absl::Status gone = removed.ok() ? files.RemoveDirectory() : removed.status();
  LOG_IF(WARNING, !gone.ok()) << gone.message() << "; the next start removes the files";
  old_files_.pop_front();
}

void ReplicaMover::CheckInvariants() const {
  MutexLock work_lock(work_mutex_);
  for (const auto& [name, transfer] : transfers_) {
    const PartitionLog& log = transfer->partition->log();
    CHECK(name == log.topic_partition() && transfer->future->log().get() == &log);
    if (transfer->stage == Stage::kConfirmed) {
      CHECK(std::ranges::count(confirmed_, transfer, &std::weak_ptr<Transfer>::lock) > 0)
          << "a confirmed move gets no turn";
    }
    // The next review ends the move of any other replica.
    if (transfer->partition->CheckUsable() != ErrorCode::kNone) continue;
    const DataDirectory* const target = &transfer->future->target();
    CHECK(logs().DirectoryOf(log) != target);
    CHECK_EQ(logs().NextDirectoryOf(log) == target, transfer->stage != Stage::kCopying);
  }
  for (const auto& transfer : cancelled_) CHECK(transfer->stage == Stage::kCopying);
}

void ReplicaMover::Collect(MetricSink& sink) {
  int64_t count = 0;
  int64_t left_bytes = 0;
  int64_t max_lag = 0;
  {
    MutexLock lock(mutex_);
    count = std::ssize(transfers_);
    for (const auto& [name, transfer] : transfers_) {
      const FutureLog& future = *transfer->future;
      left_bytes += std::max<int64_t>(future.log()->size_bytes() - future.size_bytes(), 0);
      max_lag = std::max(max_lag, future.offset_lag());
    }
  }
  const auto value = [](const std::atomic<int64_t>& total) {
    return static_cast<double>(total.load(std::memory_order_relaxed));
  };
  sink.Gauge("kafka_server_replicaalterlogdirsmanager_maxlag",
             "The most offsets by which the copy of a moving replica is behind.", "",
             static_cast<double>(max_lag));
  sink.Gauge("gyre_log_moves", "Replicas on their way to another data directory.", "",
             static_cast<double>(count));
  sink.Gauge("gyre_log_move_remaining_bytes", "Bytes that those moves have yet to copy.", "",
             static_cast<double>(left_bytes));
  sink.Counter("gyre_log_move_copied_bytes_total", "Bytes copied between data directories.", "",
               value(copied_bytes_));
  sink.Counter("gyre_log_moves_finished_total", "Replicas moved to another data directory.", "",
               value(finished_count_));
  sink.Counter("gyre_log_moves_failed_total", "Moves between data directories that failed.", "",
               value(failed_count_));
}

}  // namespace gyre
