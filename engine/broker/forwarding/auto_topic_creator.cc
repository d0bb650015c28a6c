#include "engine/broker/forwarding/auto_topic_creator.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"
#include "proto/create_topics.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// Every controller of a KRaft cluster has this version.
constexpr int16_t kAutoCreationVersion = 7;
constexpr int32_t kAutoCreationTimeoutMs = 20'000;

std::string EncodeCreation(const std::vector<NewTopic>& topics) {
  proto::CreateTopicsRequest request;
  request.timeout_ms = kAutoCreationTimeoutMs;
  for (const NewTopic& topic : topics) {
    auto& wanted = request.topics.emplace_back();
    wanted.name = topic.name;
    wanted.num_partitions = topic.num_partitions;
    wanted.replication_factor = topic.replication_factor;
    for (const auto& [key, value] : topic.configs) {
      wanted.configs.push_back({.name = key, .value = value});
    }
  }
  return EncodeBody(request, kAutoCreationVersion);
}

const char* ReplicationFactorFlagOf(absl::string_view topic) {
  if (topic == kOffsetsTopicName) return "offsets_topic_replication_factor";
  if (topic == kTransactionsTopicName) return "transaction_state_log_replication_factor";
  if (topic == kShareGroupsTopicName) return "share_coordinator_state_topic_replication_factor";
  return "default_replication_factor";
}

// Empty if the topic exists now.
std::string WhyNotCreated(absl::string_view name, const proto::CreateTopicsResponse& response) {
  const auto result =
      std::ranges::find(response.topics, name, &proto::CreateTopicsResponse::Topic::name);
  if (result == response.topics.end()) return "the controller's answer lacks the topic";
  const ErrorCode error = result->error_code;
  if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) return "";
  return absl::StrCat("the controller answers ", ErrorCodeName(error), " (",
                      result->error_message.value_or(""), ")");
}

}  // namespace

absl::Status AutoTopicCreator::CreateInternal(const NewTopic& topic) {
  GYRE_RETURN_IF_ERROR(CheckLiveBrokers(topic));
  absl::Status last_outcome;
  {
    MutexLock lock(mutex_);
    last_outcome = internal_outcomes_[topic.name];
    if (!busy_names_.insert(topic.name).second) return last_outcome;
  }
  link_.Ask<proto::CreateTopicsRequest>(
      {kAutoCreationVersion, kAutoCreationVersion, kAutoCreationTimeoutMs},
      [body = EncodeCreation({topic})](int16_t) mutable { return std::move(body); },
      [this, name = topic.name](absl::StatusOr<Answered<proto::CreateTopicsResponse>> answer) {
        if (!answer.ok()) return OnAnswer({name}, answer.status());
        OnAnswer({name}, std::move(answer->response));
      });
  return last_outcome;
}

void AutoTopicCreator::CreateFor(Requester client, std::vector<NewTopic> topics) {
  std::erase_if(topics, [this](const NewTopic& topic) {
    if (!CheckLiveBrokers(topic).ok()) return true;
    MutexLock lock(mutex_);
    return busy_names_.size() >= kMaxBusyNames || !busy_names_.insert(topic.name).second;
  });
  if (topics.empty()) return;
  std::vector<std::string> names;
  names.reserve(topics.size());
  for (const NewTopic& topic : topics) names.push_back(topic.name);
  forwarder_.Forward(
      {std::move(client), ApiKey::kCreateTopics, kAutoCreationVersion, 0, EncodeCreation(topics)},
      [this, names = std::move(names)](const ForwardedRequest& request,
                                       const absl::StatusOr<NodeAnswer>& answer) mutable {
        if (absl::IsCancelled(answer.status())) return;
        if (!answer.ok()) return OnAnswer(std::move(names), answer.status());
        proto::CreateTopicsResponse response;
        if (!TryDecodeForwarded(answer->body, answer->version, response)) {
          return OnAnswer(std::move(names), forwarder_.RejectAnswer(request));
        }
        OnAnswer(std::move(names), std::move(response));
      });
}

absl::Status AutoTopicCreator::CheckLiveBrokers(const NewTopic& topic) {
  const std::shared_ptr<const MetadataImage> image = metadata_.Current();
  const auto live_count = std::ranges::count_if(image->brokers(), [](const auto& entry) {
    return !entry.second.fenced && !entry.second.in_controlled_shutdown;
  });
  if (topic.replication_factor <= live_count) return absl::OkStatus();
  MutexLock lock(mutex_);
  return Report(topic.name, absl::StrCat("its replication factor is ", topic.replication_factor,
                                         ", and the number of live brokers is ", live_count,
                                         "; start more brokers, or lower --",
                                         ReplicationFactorFlagOf(topic.name)));
}

void AutoTopicCreator::OnAnswer(std::vector<std::string> names,
                                const absl::StatusOr<proto::CreateTopicsResponse>& answer) {
  {
    MutexLock lock(mutex_);
    for (const std::string& name : names) {
      const std::string why =
          answer.ok() ? WhyNotCreated(name, *answer) : std::string(answer.status().message());
      if (why.empty()) attempts_.End(name, "");
      const absl::Status outcome = why.empty() ? absl::OkStatus() : Report(name, why);
      const auto internal = internal_outcomes_.find(name);
      if (internal != internal_outcomes_.end()) internal->second = outcome;
    }
  }
  // The rest also lets a new topic reach this broker's image.
  nodes_.PostAfter(kRestMs, [this, names = std::move(names)] {
    MutexLock lock(mutex_);
    for (const std::string& name : names) busy_names_.erase(name);
  });
}

absl::Status AutoTopicCreator::Report(absl::string_view name, absl::string_view why) {
  ++failure_count_;
  attempts_.End(name, why);
  const std::string message = absl::StrCat(name, " cannot be made: ", why);
  if (uint64_t suppressed; failure_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(WARNING) << "the topic " << message << HeldBackSuffix(suppressed);
  }
  return absl::UnavailableError(message);
}

void AutoTopicCreator::Collect(MetricSink& sink) {
  MutexLock lock(mutex_);
  sink.Counter("gyre_auto_topic_failures_total",
               "Attempts to create a topic on its first use that have failed.", "",
               static_cast<double>(failure_count_));
}

}  // namespace gyre
