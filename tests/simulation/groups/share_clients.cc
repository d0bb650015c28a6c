#include "tests/simulation/groups/share_clients.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/record/batch_walker.h"
#include "engine/record/record.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/find_coordinator.h"
#include "proto/share_acknowledge.h"
#include "proto/share_group_heartbeat.h"

namespace gyre::sim {
namespace {

constexpr int16_t kShareHeartbeatVersion = 1;
constexpr int16_t kShareSessionVersion = 2;
constexpr int16_t kLetterFetchVersion = 12;

constexpr int8_t kAcceptType = 1;
constexpr int8_t kReleaseType = 2;
constexpr int8_t kRejectType = 3;
constexpr int8_t kRenewType = 4;

template <typename Visit>
void ForEachRecordOf(absl::string_view batches, Visit visit) {
  for (BatchWalker walker(batches); walker.Next();) {
    RecordReader reader(walker.header(), walker.header().payload());
    for (Record record; reader.Next(&record);) visit(record);
  }
}

}  // namespace

// --- ShareMember.

ShareMember::ShareMember(SimClient client, const GroupsWorld& world)
    : TimedWorker(std::move(client), world, kOffsetsTopicName) {}

void ShareMember::Ask() {
  if (!knows_coordinator_)
    return client().Ask(proto::FindCoordinatorRequest{.key = kShareGroup}, 3);
  client().Ask(
      proto::ShareGroupHeartbeatRequest{
          .group_id = kShareGroup,
          .member_id = "member",
          .member_epoch = epoch_,
          .subscribed_topic_names = {{absl::string_view(kJobsTopic)}}},
      kShareHeartbeatVersion);
}

void ShareMember::OnAnswer() {
  RestMs(topic_id_ == Uuid() ? 10 : 150);
  if (!knows_coordinator_) {
    knows_coordinator_ =
        AnswerOf<proto::FindCoordinatorResponse>(client(), 3).error_code == ErrorCode::kNone;
    return;
  }
  const auto answer =
      AnswerOf<proto::ShareGroupHeartbeatResponse>(client(), kShareHeartbeatVersion);
  epoch_ = answer.error_code == ErrorCode::kNone ? answer.member_epoch : 0;
  if (answer.assignment && !answer.assignment->topic_partitions.empty()) {
    topic_id_ = answer.assignment->topic_partitions.front().topic_id;
  }
}

// --- ShareConsumer.

ShareConsumer::ShareConsumer(SimClient client, const GroupsWorld& world, const ShareMember& member,
                             ShareHistory& history)
    : TimedWorker(std::move(client), world, kJobsTopic),
      member_(member),
      history_(history),
      id_(absl::StrCat(random_.Next())) {}

void ShareConsumer::Ask() {
  if (member_.topic_id() == Uuid()) return RestMs(10);
  NoteRequest();
  history_.OnSessionAsked(id_);
  DrawAcknowledgements();
  const bool renews =
      std::ranges::any_of(sent_, [](auto each) { return each.second == kRenewType; });
  request_ =
      renews || (!sent_.empty() && random_.OneIn(2)) ? Request::kAcknowledge : Request::kFetch;
  if (session_epoch_ > 0 && !renews && random_.OneIn(25)) {
    request_ = Request::kClose;
    history_.OnSessionEnded(id_);
  }
  if (request_ != Request::kFetch) {
    auto request = MakeRequest<proto::ShareAcknowledgeRequest>();
    request.is_renew_ack = renews;
    return client().Ask(request, kShareSessionVersion);
  }
  auto request = MakeRequest<proto::ShareFetchRequest>();
  request.max_wait_ms = held_.empty() ? 80 : 5;
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(random_.Between(1, 1000));
  request.max_records = request.batch_size = static_cast<int32_t>(random_.Between(1, 6));
  request.share_acquire_mode = static_cast<int8_t>(random_.Below(2));
  client().Ask(request, kShareSessionVersion);
}

void ShareConsumer::DrawAcknowledgements() {
  for (auto next = held_.begin(); next != held_.end();) {
    const auto each = next++;
    if (random_.OneIn(4)) continue;
    if (random_.OneIn(10)) {
      sent_[each->first] = kRenewType;
    } else {
      history_.OnGivenUp(id_, each->first);
      sent_.insert(held_.extract(each));
    }
  }
}

template <typename Message>
Message ShareConsumer::MakeRequest() const {
  Message request;
  request.group_id = kShareGroup;
  request.member_id = id_;
  request.share_session_epoch = request_ == Request::kClose ? -1 : session_epoch_;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = member_.topic_id();
  auto& batches = topic.partitions.emplace_back().acknowledgement_batches;
  for (const auto& [offset, type] : sent_) {
    if (batches.empty() || batches.back().last_offset + 1 != offset) {
      batches.emplace_back().first_offset = offset;
    }
    batches.back().last_offset = offset;
    batches.back().acknowledge_types.push_back(type);
  }
  return request;
}

void ShareConsumer::OnAnswer() {
  const Exchanged& exchange = NoteAnswer();
  ErrorCode error = ErrorCode::kNone;
  // Returns whether the answer has the partition.
  const auto take_in = [&](const auto& response) {
    error = response.error_code;
    if (error != ErrorCode::kNone) return false;
    history_.OnSessionConfirmed(id_);
    EXPECT_TRUE(sent_.empty() || !response.responses.empty()) << "an acknowledgement has no answer";
    return !response.responses.empty();
  };
  if (request_ == Request::kFetch) {
    const auto response = AnswerOf<proto::ShareFetchResponse>(client(), kShareSessionVersion);
    if (take_in(response)) {
      OnAcknowledged(response.responses[0].partitions.at(0).acknowledge_error_code, exchange);
      OnFetched(response.responses[0].partitions[0], exchange);
    }
  } else if (const auto response =
                 AnswerOf<proto::ShareAcknowledgeResponse>(client(), kShareSessionVersion);
             take_in(response)) {
    OnAcknowledged(response.responses[0].partitions.at(0).error_code, exchange);
  }
  sent_.clear();
  ++session_epoch_;
  if (request_ == Request::kClose) ++world_.total["closed share sessions"];
  if (request_ == Request::kClose || error != ErrorCode::kNone) return EndSession();
  MaybeMisbehave();
}

void ShareConsumer::OnAcknowledged(ErrorCode error, const Exchanged& exchange) {
  // After a reload the broker no longer tracks the offsets, and calls the request invalid.
  const bool is_refused =
      error == ErrorCode::kInvalidRecordState || error == ErrorCode::kInvalidRequest;
  for (const auto& [offset, type] : sent_) {
    if (type == kAcceptType && !is_refused) history_.OnMaybeAccepted(offset);
    if (error != ErrorCode::kNone) {
      held_.erase(offset);
      ++world_.total["refused acknowledgements"];
    } else if (type == kAcceptType || type == kRejectType) {
      history_.OnFinished(offset, exchange);
      ++world_.total["answered acknowledgements"];
    }
  }
}

void ShareConsumer::OnFetched(const proto::ShareFetchResponse::Partition& answer,
                              const Exchanged& exchange) {
  std::map<int64_t, absl::string_view> values;
  ForEachRecordOf(answer.records.bytes(),
                  [&](const Record& record) { values[record.offset] = record.value.value_or(""); });
  for (const auto& range : answer.acquired_records) {
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      ASSERT_TRUE(values.contains(offset)) << "the answer lacks the acquired offset " << offset;
      history_.OnRecordSeen(offset, values[offset]);
      history_.OnDelivered(id_, offset, exchange, exchange.asked_ms + kShareLockMs);
      held_[offset] = random_.OneIn(4)   ? kReleaseType
                      : random_.OneIn(6) ? kRejectType
                                         : kAcceptType;
      ++world_.total[range.delivery_count == 1 ? "first deliveries" : "later deliveries"];
    }
  }
}

void ShareConsumer::MaybeMisbehave() {
  if (held_.empty() || !random_.OneIn(8)) return RestMs(random_.Between(0, 5));
  RestMs(random_.Between(kShareLockMs / 2, 2 * kShareLockMs));
  if (random_.OneIn(2)) {
    ++world_.total["sleeping consumers"];
    return;
  }
  // The connection may outlast the consumer, as when its machine has lost power.
  ++world_.total["vanished consumers"];
  if (random_.OneIn(2)) client().Close();
  EndSession();
}

void ShareConsumer::OnLost() {
  for (const auto& [offset, type] : std::exchange(sent_, {})) {
    if (type == kAcceptType) history_.OnMaybeAccepted(offset);
  }
  EndSession();
}

void ShareConsumer::EndSession() {
  history_.OnSessionEnded(id_);
  held_.clear();
  session_epoch_ = 0;
  // The end of the old connection could close a new session of the same id, and release its locks.
  id_ = absl::StrCat(random_.Next());
}

// --- LetterReader.

void LetterReader::Ask() {
  proto::FetchRequest request = {.max_wait_ms = 150, .min_bytes = 1};
  request.topics.push_back(
      {.topic = kLettersTopic,
       .partitions = {{.fetch_offset = next_offset_, .partition_max_bytes = 1 << 20}}});
  client().Ask(request, kLetterFetchVersion);
}

void LetterReader::OnAnswer() {
  const auto response = AnswerOf<proto::FetchResponse>(client(), kLetterFetchVersion);
  ForEachRecordOf(
      response.responses.at(0).partitions.at(0).records.bytes(), [&](const Record& letter) {
        const auto header = std::ranges::find(
            letter.headers, absl::string_view("__dlq.errors.offset"), &RecordHeader::key);
        int64_t offset = -1;
        ASSERT_TRUE(header != letter.headers.end() &&
                    absl::SimpleAtoi(header->value.value_or(""), &offset));
        history_.OnDeadLetter(offset, letter.value);
        next_offset_ = letter.offset + 1;
        ++world_.total["dead letters"];
      });
}

}  // namespace gyre::sim
