#include "engine/broker/transactions/channel/channel_protocols.h"

#include <map>
#include <set>
#include <tuple>

namespace gyre {
namespace {

// The messages of a batch that share a key. Refers to the batch.
template <typename Protocol>
struct MergedMessages {
  const typename Protocol::Subject* subject = nullptr;
  std::map<absl::string_view, std::set<int32_t>> partitions_by_topic;
};

template <typename Protocol>
auto MergeMessages(const typename Protocol::Batch& batch) {
  std::map<typename Protocol::Key, MergedMessages<Protocol>> by_key;
  for (const ChannelMessage<Protocol>& message : batch) {
    MergedMessages<Protocol>& merged = by_key[Protocol::KeyOf(message.subject)];
    merged.subject = &message.subject;
    for (const auto& [topic, index] : message.partitions) {
      merged.partitions_by_topic[topic].insert(index);
    }
  }
  return by_key;
}

// By key, topic and partition. Refers to the answer.
template <typename KeyView>
using AnsweredErrors = std::map<std::tuple<KeyView, absl::string_view, int32_t>, ErrorCode>;

template <typename Protocol, typename KeyView>
std::optional<ErrorsByMessage> LookUpErrors(const typename Protocol::Batch& batch,
                                            const AnsweredErrors<KeyView>& answered) {
  ErrorsByMessage errors;
  for (const ChannelMessage<Protocol>& message : batch) {
    errors.emplace_back();
    for (const auto& [topic, index] : message.partitions) {
      const auto found = answered.find({Protocol::KeyOf(message.subject), topic, index});
      if (found == answered.end()) return std::nullopt;
      errors.back().push_back(found->second);
    }
  }
  return errors;
}

}  // namespace

std::string MarkerProtocol::Encode(const Batch& batch, int16_t version) {
  Request request;
  for (const auto& [producer_id, merged] : MergeMessages<MarkerProtocol>(batch)) {
    const TransactionMarker& marker = *merged.subject;
    request.markers.push_back({.producer_id = producer_id,
                               .producer_epoch = marker.producer.epoch,
                               .transaction_result = marker.commits,
                               .coordinator_epoch = marker.coordinator_epoch,
                               .transaction_version = static_cast<int8_t>(marker.version)});
    for (const auto& [topic, indexes] : merged.partitions_by_topic) {
      request.markers.back().topics.push_back({topic, {indexes.begin(), indexes.end()}});
    }
  }
  return EncodeBody(request, version);
}

std::optional<ErrorsByMessage> MarkerProtocol::Read(const Batch& batch,
                                                    const Request::Response& answer) {
  AnsweredErrors<int64_t> answered;
  for (const auto& marker : answer.markers) {
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions) {
        answered[{marker.producer_id, topic.name, partition.partition_index}] =
            partition.error_code;
      }
    }
  }
  return LookUpErrors<MarkerProtocol>(batch, answered);
}

std::string VerificationProtocol::Encode(const Batch& batch, int16_t version) {
  Request request;
  for (const auto& [id, merged] : MergeMessages<VerificationProtocol>(batch)) {
    const Subject& subject = *merged.subject;
    request.transactions.push_back({.transactional_id = subject.transactional_id,
                                    .producer_id = subject.producer.id,
                                    .producer_epoch = subject.producer.epoch,
                                    .verify_only = subject.version == TransactionVersion::k1});
    for (const auto& [topic, indexes] : merged.partitions_by_topic) {
      request.transactions.back().topics.push_back({topic, {indexes.begin(), indexes.end()}});
    }
  }
  return EncodeBody(request, version);
}

std::optional<ErrorsByMessage> VerificationProtocol::Read(const Batch& batch,
                                                          const Request::Response& answer) {
  if (answer.error_code != ErrorCode::kNone) {
    ErrorsByMessage errors;
    for (const auto& message : batch) {
      errors.emplace_back(message.partitions.size(), answer.error_code);
    }
    return errors;
  }
  AnsweredErrors<absl::string_view> answered;
  for (const auto& transaction : answer.results_by_transaction) {
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition) {
        answered[{transaction.transactional_id, topic.name, partition.partition_index}] =
            partition.partition_error_code;
      }
    }
  }
  return LookUpErrors<VerificationProtocol>(batch, answered);
}

}  // namespace gyre
