#include "tests/simulation/cluster/routed_client.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"
#include "proto/fetch.h"
#include "proto/frame.h"
#include "proto/init_producer_id.h"
#include "proto/list_offsets.h"
#include "proto/produce.h"
#include "proto/share_acknowledge.h"
#include "proto/share_fetch.h"

namespace gyre::sim {
namespace {

template <typename Request>
Request DecodeToRoute(wire::Reader& body, int16_t version) {
  Request request;
  CHECK(request.Decode(body, version));
  return request;
}

bool IsForGroupCoordinator(ApiKey api) {
  return api == ApiKey::kJoinGroup || api == ApiKey::kSyncGroup || api == ApiKey::kOffsetCommit ||
         api == ApiKey::kOffsetFetch || api == ApiKey::kTxnOffsetCommit ||
         api == ApiKey::kShareGroupHeartbeat || api == ApiKey::kStreamsGroupHeartbeat;
}

}  // namespace

RoutedClient::RoutedClient(uint64_t seed, std::unique_ptr<SimWorker> worker,
                           const RouteOptions& options, const Clock& clock, const QuorumLog& log)
    : random_(seed),
      worker_(std::move(worker)),
      client_(worker_->client()),
      options_(options),
      clock_(clock),
      log_(log) {}

int64_t RoutedClient::NextDeadlineNs() const {
  if (done()) return ThreadBody::kNever;
  const int64_t rest_end_ns = worker_->rest_end_ns();
  return rest_end_ns != ThreadBody::kNever ? rest_end_ns : due_ms_ * 1'000'000;
}

bool RoutedClient::Step() {
  if (done() || worker_->rest_end_ns() != ThreadBody::kNever) return false;
  const bool is_due = clock_.NowMs() >= due_ms_;
  if (!client_.waiting()) {
    if (is_due) Ask();
    return is_due;
  }
  const SimClient::Event event = is_due ? SimClient::Event::kLost : client_.Step();
  if (event == SimClient::Event::kLost) GiveUp();
  if (event == SimClient::Event::kAnswer) {
    worker_->OnAnswer();
    due_ms_ = clock_.NowMs() + random_.Between(0, options_.max_pause_ms);
  }
  return event != SimClient::Event::kIdle;
}

void RoutedClient::Ask() {
  if (clock_.NowMs() >= refresh_ms_) {
    metadata_ = log_.committed();
    refresh_ms_ = clock_.NowMs() + random_.Between(0, options_.max_metadata_age_ms);
  }
  worker_->Ask();
  if (!client_.waiting()) return;
  const int32_t broker_id = Route();
  if (broker_id == kNoLeader) return GiveUp();
  client_.Redirect(AddressOfBroker(broker_id));
  if (!client_.connected() && !client_.Connect()) return GiveUp();
  due_ms_ = clock_.NowMs() + options_.request_timeout_ms;
}

void RoutedClient::GiveUp() {
  client_.Close();
  worker_->OnLost();
  refresh_ms_ = 0;
  due_ms_ = clock_.NowMs() + random_.Between(1, 2 * options_.max_pause_ms);
}

template <typename Request>
int32_t RoutedClient::RouteById(wire::Reader& body, int16_t version) const {
  const auto asked = DecodeToRoute<Request>(body, version).topics.at(0);
  const MetadataImage::TopicPtr topic = metadata_->FindTopic(asked.topic_id);
  return topic == nullptr ? kNoLeader
                          : Find(topic->name, asked.partitions.at(0).partition_index).leader;
}

int32_t RoutedClient::Route() {
  const std::string frame = client_.unsent();
  wire::Reader body(absl::string_view(frame).substr(proto::kFrameSizePrefix));
  proto::RequestHeader header;
  CHECK(proto::DecodeRequestHeader(body, header));
  const auto api = static_cast<ApiKey>(header.request_api_key);
  const int16_t version = header.request_api_version;
  if (api == ApiKey::kFetch) return RouteFetch(body, version);
  if (api == ApiKey::kListOffsets) return RouteListOffsets(body, version);
  if (api == ApiKey::kProduce) {
    const auto topic = DecodeToRoute<proto::ProduceRequest>(body, version).topic_data.at(0);
    return Find(topic.name, topic.partition_data.at(0).index).leader;
  }
  if (api == ApiKey::kShareFetch) return RouteById<proto::ShareFetchRequest>(body, version);
  if (api == ApiKey::kShareAcknowledge)
    return RouteById<proto::ShareAcknowledgeRequest>(body, version);
  if (api == ApiKey::kFindCoordinator ||
      (api == ApiKey::kInitProducerId &&
       !DecodeToRoute<proto::InitProducerIdRequest>(body, version).transactional_id.has_value())) {
    const auto& brokers = metadata_->brokers();
    return std::next(brokers.begin(), random_.Between(0, std::ssize(brokers) - 1))->first;
  }
  return Find(IsForGroupCoordinator(api) ? kOffsetsTopicName : kTransactionsTopicName, 0).leader;
}

int32_t RoutedClient::RouteFetch(wire::Reader& body, int16_t version) {
  auto request = DecodeToRoute<proto::FetchRequest>(body, version);
  auto& asked = request.topics.at(0).partitions.at(0);
  const PartitionImage& partition = Find(request.topics[0].topic, asked.partition);
  asked.current_leader_epoch = partition.leader_epoch;
  client_.Ask(request, version);
  if (!options_.fetches_from_followers || partition.replicas.empty()) return partition.leader;
  return partition.replicas[random_.Below(partition.replicas.size())];
}

int32_t RoutedClient::RouteListOffsets(wire::Reader& body, int16_t version) {
  auto request = DecodeToRoute<proto::ListOffsetsRequest>(body, version);
  auto& asked = request.topics.at(0).partitions.at(0);
  const PartitionImage& partition = Find(request.topics[0].name, asked.partition_index);
  asked.current_leader_epoch = partition.leader_epoch;
  client_.Ask(request, version);
  return partition.leader;
}

const PartitionImage& RoutedClient::Find(absl::string_view topic, int32_t index) const {
  static const PartitionImage kUnknown;
  const MetadataImage::TopicPtr found = metadata_->FindTopic(topic);
  return found == nullptr ? kUnknown : found->partitions.at(static_cast<size_t>(index));
}

}  // namespace gyre::sim
