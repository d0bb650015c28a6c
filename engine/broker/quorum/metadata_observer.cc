#include "engine/broker/quorum/metadata_observer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/quorum/lacking_features.h"
#include "engine/broker/quorum/metadata_copy.h"
#include "engine/broker/quorum/metadata_fetcher.h"
#include "engine/broker/quorum/voters.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kStoreRetryNs = 1'000'000'000;

bool IsRecordError(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsUnimplemented(status);
}

absl::Status WithRemedyForRecords(const absl::Status& error) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the metadata cannot be applied: ", error.message(),
      absl::IsUnimplemented(error)
          ? "; the cluster is newer than this program, so run a newer release of Gyre"
          : "; remove __cluster_metadata-0 from the data directory to fetch the metadata anew, "
            "and if that fails too, check the controller's log with kafka-dump-log.sh"));
}

}  // namespace

MetadataObserver::MetadataObserver(const MetadataObserverOptions& options) : options_(options) {}

MetadataObserver::~MetadataObserver() = default;

absl::Status MetadataObserver::Open() {
  LogManager& logs = options_.replicas->logs();
  copy_ = std::make_unique<MetadataCopy>(*options_.config, logs, *options_.file_io);
  absl::StatusOr<FetchedLog> opened = copy_->Open();
  if (IsRecordError(opened.status())) return WithRemedyForRecords(opened.status());
  GYRE_ASSIGN_OR_RETURN(FetchedLog log, std::move(opened), "metadata log");
  high_watermark_ = log.high_watermark();
  fetcher_ = std::make_unique<MetadataFetcher>(
      ObserverState(*options_.config, logs.directory().directory_id(), std::move(log),
                    copy_->own_last_batch()),
      options_.config->cluster.quorum, *options_.clock, *options_.nodes, *options_.contacts,
      wakeup_);
  TakeImage();
  fetcher_->Start();
  return absl::OkStatus();
}

// --- Calls from other threads.

void MetadataObserver::Request(std::atomic<bool>& wish) {
  wish.store(true, std::memory_order_relaxed);
  wakeup_.NotifyOne();
}

void MetadataObserver::StartPublishing() { Request(may_publish_); }

void MetadataObserver::RetryUnmadePartitions() {
  if (options_.replicas->needs_retry()) Request(wants_retry_);
}

void MetadataObserver::MaintainSnapshots() { Request(wants_snapshot_); }

void MetadataObserver::Close() { WriteSnapshots(); }

ObserverStatus MetadataObserver::status() const {
  ObserverStatus status = fetcher_ == nullptr ? ObserverStatus() : fetcher_->status();
  MutexLock lock(mutex_);
  status.applied_offset = progress_.applied_offset;
  status.has_caught_up = progress_.has_caught_up;
  status.has_published = progress_.has_published;
  if (!progress_.store_error.empty()) status.last_error = progress_.store_error;
  status.fatal.Update(progress_.fatal);
  if (!status.fatal.ok()) status.last_error = std::string(status.fatal.message());
  return status;
}

std::string MetadataObserver::DescribeLackingFeatures() const {
  MutexLock lock(mutex_);
  return progress_.lacking_features;
}

// --- The observer's thread.

bool MetadataObserver::RunOnce(int64_t now_ns) {
  if (has_failed_) return false;
  // Edits wait for the committed records, because a snapshot or kCaughtUp presumes those.
  return TryPublishFirstImage() || TryUpkeep() || TryApply() || TryStore(now_ns);
}

int64_t MetadataObserver::NextDeadlineNs() const {
  return refused_edit_.has_value() && !has_failed_ ? retry_at_ns_ : kNever;
}

bool MetadataObserver::TryStore(int64_t now_ns) {
  const bool is_retry = refused_edit_.has_value();
  if (is_retry && now_ns < retry_at_ns_) return false;
  std::optional<LogEdit> edit =
      is_retry ? std::exchange(refused_edit_, std::nullopt) : fetcher_->TakeEdit();
  if (!edit.has_value()) return false;
  const absl::Status stored = CarryOut(*edit);
  if (IsRecordError(stored)) {
    FailToApply(stored);
  } else if (!stored.ok() && copy_->is_offline()) {
    Fail(absl::DataLossError(absl::StrCat("the metadata cannot be stored: ", stored.message(),
                                          "; mend or replace the disk, and start the broker")));
  } else if (!stored.ok()) {
    const std::string error =
        absl::StrCat("the metadata cannot be stored: ", stored.message(),
                     "; the broker follows no change until there is room on that file system");
    if (uint64_t suppressed = 0; store_log_.TryTake(now_ns, &suppressed)) LOG(ERROR) << error;
    refused_edit_ = std::move(edit);
    retry_at_ns_ = now_ns + kStoreRetryNs;
    MutexLock lock(mutex_);
    progress_.store_error = error;
    ++progress_.store_error_count;
  } else if (is_retry) {
    LOG(INFO) << "the metadata is stored again";
    MutexLock lock(mutex_);
    progress_.store_error.clear();
  }
  return true;
}

absl::Status MetadataObserver::CarryOut(const LogEdit& edit) {
  switch (edit.kind) {
    case LogEdit::Kind::kAppend:
      return copy_->Append(edit.bytes, edit.border);
    case LogEdit::Kind::kTruncate:
      LOG(INFO) << "dropping the metadata from offset " << edit.border.end_offset
                << " on, which was never committed";
      return copy_->TruncateTo(edit.border.end_offset);
    case LogEdit::Kind::kSnapshot:
      GYRE_RETURN_IF_ERROR(copy_->Replace(edit.bytes, edit.border));
      LOG(INFO) << "the controller's snapshot up to offset " << edit.border.end_offset << " ("
                << edit.bytes.size() << " bytes) replaces the copy of the metadata log";
      high_watermark_ = edit.border.end_offset;
      if (is_publishing_) {
        const ImagePtr image = copy_->replayer().Finish();
        if (TryAccept(*image, image->Topics())) options_.publisher->PublishImage(image);
        ListenToReplayer();
      }
      TakeImage();
      break;
    case LogEdit::Kind::kCommit:
      high_watermark_ = edit.border.end_offset;
      break;
    case LogEdit::Kind::kCaughtUp:
      OnCaughtUp();
      break;
  }
  return absl::OkStatus();
}

bool MetadataObserver::TryApply() {
  if (copy_->replayed_offset() >= high_watermark_) return false;
  const absl::Status applied = copy_->ApplySlice(high_watermark_);
  if (applied.ok()) {
    TakeImage();
  } else {
    FailToApply(applied);
  }
  return true;
}

void MetadataObserver::TakeImage() {
  image_ = copy_->replayer().Finish();
  FollowVoters();
  if (has_failed_) return;
  if (is_publishing_ && image_ != options_.publisher->image()) options_.publisher->Advance(image_);
  std::string lacking = is_publishing_ ? "" : LackingLevelsOf(*image_);
  MutexLock lock(mutex_);
  progress_.applied_offset = image_->offset();
  progress_.applied_timestamp_ms = copy_->replayer().last_timestamp_ms();
  progress_.lacking_features = std::move(lacking);
}

void MetadataObserver::FollowVoters() {
  const MetadataReplayer& replayer = copy_->replayer();
  if (replayer.quorum_records() == followed_quorum_) return;
  followed_quorum_ = replayer.quorum_records();
  const std::string& listener = options_.config->cluster.quorum.controller_listener_name;
  fetcher_->SetVoters(ReadVoters(replayer, listener).endpoints);
  // kraft.version changes without a delta.
  if (is_publishing_) TryAccept(*image_, {});
}

void MetadataObserver::OnCaughtUp() {
  const int32_t node_id = options_.config->node_id;
  const std::vector<ControllerEndpoint>& configured = options_.config->cluster.quorum.controllers;
  if (ReadVoters(copy_->replayer(), "").ids.contains(node_id) ||
      fetcher_->status().controller_id == node_id ||
      std::ranges::count(configured, node_id, &ControllerEndpoint::node_id) > 0) {
    return Fail(absl::FailedPreconditionError(
        absl::StrCat("node id ", node_id,
                     " belongs to a controller; give this broker a --node_id that no "
                     "controller and no other broker has, and an empty data directory")));
  }
  fetcher_->RevealNodeId();
  LOG(INFO) << "caught up with the metadata log at offset " << image_->offset()
            << ", metadata.version " << image_->FeatureLevel(kMetadataVersionFeature);
  MutexLock lock(mutex_);
  progress_.has_caught_up = true;
}

bool MetadataObserver::TryPublishFirstImage() {
  if (is_publishing_ || !may_publish_.load(std::memory_order_relaxed)) return false;
  // Records that are committed by now may take back a role that image_ gives.
  if (copy_->replayed_offset() < high_watermark_) return false;
  if (!TryAccept(*image_, image_->Topics())) return true;
  options_.replicas->RemoveStrayLogs(*image_, copy_->TakeRemovedTopicIds());
  options_.publisher->PublishImage(image_);
  is_publishing_ = true;
  ListenToReplayer();
  MutexLock lock(mutex_);
  progress_.has_published = true;
  return true;
}

void MetadataObserver::ListenToReplayer() {
  copy_->replayer().Listen(
      [this](const MetadataDelta& delta, const ImagePtr& image) { Publish(delta, image); });
}

void MetadataObserver::Publish(const MetadataDelta& delta, const ImagePtr& image) {
  if (has_failed_ || !TryAccept(*image, delta.ChangedTopics())) return;
  options_.publisher->Publish(delta, image, [](const absl::Status& flags) {
    LOG_IF(WARNING, !flags.ok()) << "a broker config of the cluster is not applied: "
                                 << flags.message();
  });
}

bool MetadataObserver::TryAccept(const MetadataImage& image,
                                 const std::vector<MetadataImage::TopicPtr>& topics) {
  if (const std::string lacking = LackingLevelsOf(image); !lacking.empty()) {
    Fail(absl::FailedPreconditionError(lacking));
    return false;
  }
  for (const MetadataImage::TopicPtr& topic : topics) {
    // The name becomes a part of paths.
    if (WhyTopicNameIsInvalid(topic->name) == nullptr && topic->name != kMetadataTopicName)
      continue;
    FailToApply(absl::InvalidArgumentError(
        absl::StrCat("no topic may be named \"",
                     absl::CHexEscape(topic->name.substr(0, kMaxTopicNameLength)), "\"")));
    return false;
  }
  return true;
}

std::string MetadataObserver::LackingLevelsOf(const MetadataImage& image) {
  const std::string address = fetcher_->status().controller_address;
  return DescribeLackingLevels(image, copy_->replayer().quorum_records(),
                               address.empty() ? "HOST:PORT" : address);
}

bool MetadataObserver::TryUpkeep() {
  if (!is_publishing_) return false;
  if (wants_retry_.exchange(false, std::memory_order_relaxed)) {
    options_.replicas->RetryUnmade();
    return true;
  }
  if (!wants_snapshot_.exchange(false, std::memory_order_relaxed)) return false;
  WriteSnapshots();
  return true;
}

void MetadataObserver::WriteSnapshots() {
  // Before the first image a snapshot would drop removals whose logs are still on the disk.
  if (!is_publishing_ || has_failed_ || refused_edit_.has_value()) return;
  const absl::Status status = copy_->MaintainSnapshots(*image_);
  LOG_IF(WARNING, !status.ok()) << "metadata snapshots: " << status.message()
                                << "; the broker will try again";
}

void MetadataObserver::FailToApply(const absl::Status& error) {
  {
    MutexLock lock(mutex_);
    ++(is_publishing_ ? progress_.apply_error_count : progress_.load_error_count);
  }
  Fail(WithRemedyForRecords(error));
}

void MetadataObserver::Fail(const absl::Status& error) {
  has_failed_ = true;
  fetcher_->Stop();
  MutexLock lock(mutex_);
  progress_.fatal.Update(error);
}

// --- Checks and metrics.

void MetadataObserver::CheckInvariants() const {
  options_.publisher->CheckInvariants();
  if (fetcher_ == nullptr) return;
  fetcher_->CheckInvariants();
  CHECK_EQ(is_publishing_, options_.publisher->image() != nullptr);
  if (has_failed_) return;
  CHECK_LT(Offset(image_->offset()), copy_->replayed_offset());
  CHECK_LE(copy_->replayed_offset(), high_watermark_);
  if (is_publishing_) CHECK(options_.publisher->image() == image_);
}

void MetadataObserver::Collect(MetricSink& sink) {
  if (fetcher_ == nullptr) return;
  fetcher_->Collect(sink);
  sink.Gauge("gyre_quorum_metadata_lag", "Committed records of metadata that are not applied.", "",
             static_cast<double>(status().lag()));
  const auto add = [&sink](MetricType type, absl::string_view name, absl::string_view help,
                           int64_t value) {
    sink.Add(type, absl::StrCat("kafka_server_broker_metadata_metrics_", name), help, "",
             static_cast<double>(value));
  };
  MutexLock lock(mutex_);
  const int64_t timestamp_ms = progress_.applied_timestamp_ms;
  add(MetricType::kGauge, "last_applied_record_offset", "The last applied record of metadata.",
      progress_.applied_offset);
  add(MetricType::kGauge, "last_applied_record_timestamp",
      "The time at which the controller wrote the last applied record.", timestamp_ms);
  add(MetricType::kGauge, "last_applied_record_lag_ms", "The age of the last applied record.",
      timestamp_ms < 0 ? 0 : options_.clock->WallTimeMs() - timestamp_ms);
  add(MetricType::kUntyped, "metadata_load_error_count",
      "Records of metadata that did not apply before the first image.", progress_.load_error_count);
  add(MetricType::kUntyped, "metadata_apply_error_count",
      "Records of metadata that did not apply after the first image.", progress_.apply_error_count);
  sink.Counter("gyre_quorum_store_errors_total",
               "Writes of fetched metadata that the disk refused.", "",
               static_cast<double>(progress_.store_error_count));
}

}  // namespace gyre
