#include "tests/unit/broker/follower/follower_fixture.h"

#include <cstddef>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/metrics/exposition.h"
#include "glog/logging.h"
#include "proto/config_record.h"
#include "proto/feature_level_record.h"
#include "proto/list_offsets.h"
#include "proto/register_broker_record.h"

namespace gyre {

FollowerFixture::FollowerFixture() {
  config_.node_id = kFollowerId;
  contacts_.set_broker_epoch(kBrokerEpoch);
  SetMetadataVersion(33);
  for (const int32_t id : {1, 2}) {
    leaders_.try_emplace(id, id, model_);
    const proto::RegisterBrokerRecord record = {
        .broker_id = id,
        .end_points = {{.name = "PLAINTEXT", .host = "leader", .port = static_cast<uint16_t>(id)}}};
    ApplyRecord(EncodeMetadataRecord(record, 3));
  }
}

void FollowerFixture::ApplyRecord(const std::string& record) {
  MetadataDelta delta(metadata_.Current());
  ASSERT_EQ(delta.Apply(record), absl::OkStatus());
  metadata_.Publish(delta.Finish(metadata_.Current()->offset() + 1, 1));
}

void FollowerFixture::SetMetadataVersion(int16_t level) {
  ApplyRecord(EncodeMetadataRecord(proto::FeatureLevelRecord{kMetadataVersionFeature, level}, 0));
}

void FollowerFixture::SetThrottleRate(int64_t bytes_per_second) {
  const std::string rate = absl::StrCat(bytes_per_second);
  ApplyRecord(EncodeMetadataRecord(
      proto::ConfigRecord{4, "3", "follower.replication.throttled.rate", rate}, 0));
}

void FollowerFixture::Follow(size_t partition_count) {
  model_.resize(partition_count);
  Start();
  thread_ = std::make_unique<FakeNodeThread>(clock_);
  throttle_ =
      std::make_unique<ReplicationThrottle>(ReplicationThrottle::Side::kFollower, config_, clock_);
  fetchers_ = std::make_unique<ReplicaFetchers>(ReplicaFetchersOptions{
      .config = &config_,
      .clock = &clock_,
      .threads = {thread_.get()},
      .contacts = &contacts_,
      .find_replica = [this](const Uuid&,
                             int32_t index) { return partitions_.at(static_cast<size_t>(index)); },
      .throttle = throttle_.get(),
      .memory_bytes = memory_bytes_});
  Publish();
}

void FollowerFixture::StopFetchers() {
  if (thread_ != nullptr) thread_->Stop();
  fetchers_.reset();
  thread_.reset();
  partitions_.clear();
  taken_.clear();
}

void FollowerFixture::Publish() {
  auto topic = std::make_shared<TopicImage>(TopicImage{"t", kTopicId, {}, topic_configs_});
  for (size_t i = 0; i < model_.size(); ++i) {
    if (i == partitions_.size()) {
      const absl::StatusOr<LogRef> log =
          manager_->Create({"t", static_cast<int32_t>(i)}, kTopicId, options_.default_config);
      ASSERT_TRUE(log.ok()) << log.status();
      partitions_.push_back(MakeRef<Partition>(kTopicId, *log, kFollowerId));
    }
    const ReplicaAssignment assignment = {
        .leader = model_[i].leader_id,
        .leader_epoch = model_[i].epoch,
        .partition_epoch = model_[i].epoch,
        .replicas = {1, 2, kFollowerId},
        .isr = is_in_sync_ ? std::vector{1, 2, kFollowerId} : std::vector{1, 2}};
    if (partitions_[i]) ASSERT_EQ(partitions_[i]->Assign(assignment), absl::OkStatus());
    topic->partitions.push_back({assignment.leader, assignment.leader_epoch,
                                 assignment.partition_epoch, assignment.replicas, assignment.isr});
    if (is_eligible_) topic->partitions.back().eligible_leader_replicas = {kFollowerId};
  }
  const MetadataChanges changes = {.topics = {TopicChange::Whole(topic)}};
  throttle_->OnMetadataPublished(changes, metadata_.Current());
  fetchers_->OnMetadataPublished(changes, metadata_.Current());
  thread_->Run();
}

FakeNodeLink* FollowerFixture::LinkTo(int32_t leader_id) {
  return thread_->FindLink("replica-fetcher", static_cast<uint16_t>(leader_id));
}

proto::FetchRequest FollowerFixture::Waiting() {
  thread_->Run();
  return CHECK_NOTNULL(LinkTo(1))->Request<proto::FetchRequest>();
}

void FollowerFixture::CheckAcknowledgesOnlyDurable(const proto::FetchRequest& request) {
  if (config_.cluster.replication.ack != ReplicaAck::kDisk) return;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    for (const proto::FetchRequest::Partition& asked : topic.partitions) {
      const ModelLog& log = model_.at(static_cast<size_t>(asked.partition));
      if (asked.current_leader_epoch != log.epoch || asked.fetch_offset < log.high_watermark)
        continue;
      EXPECT_LE(asked.fetch_offset, Log(asked.partition).durable_offset());
    }
  }
}

bool FollowerFixture::Serve(int32_t leader_id) {
  thread_->Run();
  fetchers_->CheckInvariants();
  FakeNodeLink* const link = LinkTo(leader_id);
  if (link == nullptr || !link->has_request()) return false;
  ModelLeader& leader = leaders_.at(leader_id);
  if (link->sent().back().api == ApiKey::kListOffsets) {
    link->Answer(leader.Answer(link->Request<proto::ListOffsetsRequest>()));
    return true;
  }
  const auto request = link->Request<proto::FetchRequest>();
  Taken& taken = taken_[leader_id];
  if (taken.sent != &link->sent().back()) {
    taken = {&link->sent().back(), clock_.NowMs() + request.max_wait_ms};
    CheckAcknowledgesOnlyDurable(request);
    if (!leader.TryTake(request)) {
      link->Answer(proto::FetchResponse{.error_code = ErrorCode::kFetchSessionIdNotFound});
      return true;
    }
  }
  proto::FetchResponse response = leader.Answer(kTopicId, request.max_bytes);
  if (response.responses.empty() && clock_.NowMs() < taken.until_ms) return false;
  if (falsify_) falsify_(response);
  link->Answer(response);
  return true;
}

void FollowerFixture::RunFor(int64_t ms) {
  constexpr int64_t kTickMs = 5;
  for (const int64_t end_ms = clock_.NowMs() + ms; clock_.NowMs() < end_ms;) {
    for (int round = 0;; ++round) {
      ASSERT_LT(round, 1000) << "the fetcher never rests";
      file_io_.RunAll();
      const bool has_served = Serve(1);
      if (!Serve(2) && !has_served) break;
    }
    thread_->AdvanceMs(kTickMs);
  }
}

std::string FollowerFixture::StoredFrom(int partition, int64_t offset) {
  std::string stored;
  for (const PartitionLog& log = Log(partition); offset < log.log_end_offset();) {
    const ReadResult read = log.Read(offset, INT32_MAX, INT64_MAX, true);
    if (read.slice.size_bytes == 0) break;
    std::string bytes(static_cast<size_t>(read.slice.size_bytes), '\0');
    EXPECT_TRUE(read.slice.file->ReadExactly(read.slice.position, bytes.data(), bytes.size()).ok());
    stored += bytes;
    offset = read.next_offset;
  }
  return stored;
}

void FollowerFixture::ExpectEqualLogs() {
  for (int i = 0; i < std::ssize(model_); ++i) {
    SCOPED_TRACE(absl::StrCat("partition ", i, ": ", StatusOf(i).problem));
    const ModelLog& log = model_[static_cast<size_t>(i)];
    EXPECT_EQ(Log(i).log_start_offset(), log.start_offset);
    EXPECT_EQ(Log(i).log_end_offset(), log.end_offset());
    EXPECT_TRUE(StoredFrom(i, log.start_offset) == log.BytesFrom(log.start_offset));
    EXPECT_EQ(StatusOf(i).problem, "");
    partitions_[static_cast<size_t>(i)]->CheckInvariants();
  }
}

FollowerStatus FollowerFixture::StatusOf(int partition) {
  return fetchers_->StatusOf(kTopicId, partition).value_or(FollowerStatus());
}

double FollowerFixture::Metric(absl::string_view name, absl::string_view labels) {
  MetricSink sink;
  fetchers_->Collect(sink);
  return sink.Value(name, labels).value_or(-1);
}

}  // namespace gyre
