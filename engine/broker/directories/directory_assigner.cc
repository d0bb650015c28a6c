#include "engine/broker/directories/directory_assigner.h"

#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/features.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/log_manager.h"
#include "glog/logging.h"
#include "proto/assign_replicas_to_dirs.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

using AssignmentRequest = proto::AssignReplicasToDirsRequest;

constexpr int64_t kAssignmentTimeoutMs = 10'000;
// Lets the controller's records reach the image, and gathers the replicas of a burst of topics.
constexpr int64_t kAssignmentPauseMs = 200;

absl::Status CheckAssignments(const proto::AssignReplicasToDirsResponse& response) {
  ErrorCode error = response.error_code;
  for (const auto& directory : response.directories) {
    for (const auto& topic : directory.topics) {
      for (const auto& partition : topic.partitions) {
        // The controller is ahead of the image, and knows that the replica is gone.
        const bool is_gone = partition.error_code == ErrorCode::kUnknownTopicId ||
                             partition.error_code == ErrorCode::kNotLeaderOrFollower;
        if (error == ErrorCode::kNone && !is_gone) error = partition.error_code;
      }
    }
  }
  if (error == ErrorCode::kNone) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the controller answers ", ErrorCodeName(error)));
}

}  // namespace

DirectoryAssigner::DirectoryAssigner(DirectoryAssignerOptions options)
    : options_(std::move(options)),
      link_(options_.nodes->Open(options_.contacts->ToController("directories"))) {}

void DirectoryAssigner::OnMetadataPublished(const MetadataChanges& changes,
                                            const std::shared_ptr<const MetadataImage>& image) {
  std::vector<Uuid> topic_ids;
  topic_ids.reserve(changes.topics.size());
  for (const TopicChange& change : changes.topics) topic_ids.push_back(change.topic->id);
  options_.nodes->Post(
      [this, image, topic_ids = std::move(topic_ids)] { Follow(image, topic_ids); });
}

void DirectoryAssigner::OnDirectoryChanged(const Uuid& topic_id) {
  options_.nodes->Post([this, topic_id] {
    if (topics_to_compare_.insert(topic_id).second && image_ != nullptr) MaybeSend();
  });
}

void DirectoryAssigner::Follow(std::shared_ptr<const MetadataImage> image,
                               const std::vector<Uuid>& topic_ids) {
  const bool is_first = std::exchange(image_, std::move(image)) == nullptr;
  topics_to_compare_.insert(topic_ids.begin(), topic_ids.end());
  if (is_first) return Check();
  MaybeSend();
}

// Storage tells nobody of a log or directory that goes offline, so the assigner looks.
void DirectoryAssigner::Check() {
  CheckDirectories();
  std::set<Uuid> offline;
  for (const PartitionRef& partition : options_.replicas->All()) {
    if (partition->log().is_offline()) offline.insert(partition->topic_id());
  }
  if (options_.replicas->unmade_count() > 0) {
    for (const TopicImage* topic : image_->UnsortedTopics()) {
      if (!options_.replicas->UnmadeOf(topic->name).ok()) offline.insert(topic->id);
    }
  }
  // A log that was offline at the last check may be online now.
  topics_to_compare_.merge(offline_topics_);
  topics_to_compare_.insert(offline.begin(), offline.end());
  offline_topics_ = std::move(offline);
  MaybeSend();
  options_.nodes->PostAfter(kCheckIntervalMs, [this] { Check(); });
}

void DirectoryAssigner::CheckDirectories() {
  std::set<Uuid> working;
  for (const DataDirectory* directory : options_.replicas->logs().directories()) {
    working.insert(directory->directory_id());
  }
  known_directories_.insert(working.begin(), working.end());
  // A directory may have failed between the registration and the first image.
  if (const BrokerImage* broker = FindRegistration()) {
    known_directories_.insert(broker->directories.begin(), broker->directories.end());
  }
  std::vector<Uuid> failed;
  absl::c_set_difference(known_directories_, working, std::back_inserter(failed));
  if (failed.size() == failed_directory_count_) return;
  failed_directory_count_ = failed.size();
  options_.on_directories_failed(std::move(failed));
}

const BrokerImage* DirectoryAssigner::FindRegistration() const {
  const auto broker = image_->brokers().find(options_.node_id);
  const bool is_current = broker != image_->brokers().end() &&
                          broker->second.epoch == options_.contacts->broker_epoch();
  return is_current ? &broker->second : nullptr;
}

std::optional<ReplicaPlace> DirectoryAssigner::PlaceOf(const TopicImage& topic,
                                                       int32_t index) const {
  const ReplicaManager& replicas = *options_.replicas;
  const PartitionRef partition = replicas.Find(topic.id, index);
  // The replicas may follow a newer image, in which the partition is gone.
  if (!partition) {
    if (replicas.WhyMissing(topic.name, index) != ErrorCode::kKafkaStorageError)
      return std::nullopt;
    return ReplicaPlace();
  }
  const bool is_offline = partition->log().is_offline();
  const DataDirectory* directory = replicas.logs().NextDirectoryOf(partition->log());
  if (directory == nullptr) return std::nullopt;
  // A directory fails before its logs do, so this order misses no failure.
  const bool has_failed =
      is_offline && !absl::c_linear_search(replicas.logs().directories(), directory);
  return ReplicaPlace{directory->directory_id(), has_failed, is_offline};
}

DirectoryAssigner::Assignments DirectoryAssigner::FindDifferences(const BrokerImage& broker) {
  Assignments assignments;
  size_t count = 0;
  std::erase_if(topics_to_compare_, [&](const Uuid& topic_id) {
    const MetadataImage::TopicPtr topic = image_->FindTopic(topic_id);
    if (topic == nullptr) return true;
    const size_t count_before = count;
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      const PartitionImage& partition = topic->partitions[static_cast<size_t>(index)];
      if (!absl::c_linear_search(partition.replicas, broker.id)) continue;
      const std::optional<ReplicaPlace> place = PlaceOf(*topic, index);
      if (!place.has_value()) continue;
      const std::optional<Uuid> directory = DirectoryToAssign(partition, broker, *place);
      if (!directory.has_value() || count++ >= kMaxAssignmentsPerRequest) continue;
      assignments[*directory][topic_id].push_back(index);
    }
    return count == count_before;
  });
  queued_count_.store(static_cast<int64_t>(count), std::memory_order_relaxed);
  return assignments;
}

void DirectoryAssigner::MaybeSend() {
  const BrokerImage* const broker = FindRegistration();
  if (is_resting_ || broker == nullptr) return;
  if (broker->epoch != compared_epoch_ || broker->directories != compared_directories_) {
    compared_epoch_ = broker->epoch;
    compared_directories_ = broker->directories;
    for (const TopicImage* topic : image_->UnsortedTopics()) topics_to_compare_.insert(topic->id);
  }
  if (image_->FeatureLevel(kMetadataVersionFeature) < kMetadataVersionWithDirectories) {
    compared_epoch_ = -1;
    topics_to_compare_.clear();
  }
  const Assignments assignments = FindDifferences(*broker);
  if (assignments.empty()) return has_assigned_all_.store(true, std::memory_order_relaxed);
  Send(assignments, broker->epoch);
}

void DirectoryAssigner::Send(const Assignments& assignments, int64_t broker_epoch) {
  AssignmentRequest request{.broker_id = options_.node_id, .broker_epoch = broker_epoch};
  for (const auto& [directory_id, topics] : assignments) {
    auto& directory = request.directories.emplace_back();
    directory.id = directory_id;
    for (const auto& [topic_id, partitions] : topics) {
      auto& topic = directory.topics.emplace_back();
      topic.topic_id = topic_id;
      for (const int32_t index : partitions) topic.partitions.push_back({.partition_index = index});
    }
  }
  if (const auto lost = assignments.find(kLostDirectoryId); lost != assignments.end()) {
    const auto& [topic_id, partitions] = *lost->second.begin();
    if (uint64_t suppressed; lost_log_.TryTake(options_.clock->NowNs(), &suppressed)) {
      LOG(WARNING) << "asking the controller to take this broker's offline replicas out of "
                      "service, so that other replicas lead; the first is "
                   << image_->FindTopic(topic_id)->name << "-" << partitions.front()
                   << ", and /health has the reason" << HeldBackSuffix(suppressed);
    }
  }
  is_resting_ = true;
  link_->Ask<AssignmentRequest>(
      {.timeout_ms = kAssignmentTimeoutMs},
      [request = std::move(request)](int16_t version) { return EncodeBody(request, version); },
      [this](const absl::StatusOr<Answered<proto::AssignReplicasToDirsResponse>>& answer) {
        const absl::Status status =
            answer.ok() ? CheckAssignments(answer->response) : answer.status();
        if (!status.ok()) Report(status);
        options_.nodes->PostAfter(status.ok() ? kAssignmentPauseMs : kCheckIntervalMs, [this] {
          is_resting_ = false;
          MaybeSend();
        });
      });
}

void DirectoryAssigner::Report(const absl::Status& failure) {
  failure_count_.fetch_add(1, std::memory_order_relaxed);
  if (uint64_t suppressed; failure_log_.TryTake(options_.clock->NowNs(), &suppressed)) {
    LOG(WARNING) << "cannot tell the controller the directories of "
                 << queued_count_.load(std::memory_order_relaxed)
                 << " replicas: " << failure.message()
                 << "; the broker keeps trying; check the active controller"
                 << HeldBackSuffix(suppressed);
  }
}

void DirectoryAssigner::Collect(MetricSink& sink) {
  sink.Gauge("kafka_server_assignmentsmanager_queuedreplicatodirassignments",
             "Replicas whose directory the metadata does not name yet.", "",
             static_cast<double>(queued_count_.load(std::memory_order_relaxed)));
  sink.Counter("gyre_directory_assignment_failures_total",
               "Requests with the directories of replicas that failed, wholly or in part.", "",
               static_cast<double>(failure_count_.load(std::memory_order_relaxed)));
}

}  // namespace gyre
