// A leader's side of replication by Kafka's rules, in memory. It shares no code with the broker.
#ifndef GYRE_TESTS_UNIT_BROKER_FOLLOWER_MODEL_LEADER_H_
#define GYRE_TESTS_UNIT_BROKER_FOLLOWER_MODEL_LEADER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "proto/fetch.h"
#include "proto/list_offsets.h"

namespace gyre {

struct ModelLog {
  struct Batch {
    int64_t base_offset;
    int64_t end_offset;
    int32_t epoch;
    std::string bytes;
  };

  int64_t end_offset() const { return batches.empty() ? start_offset : batches.back().end_offset; }
  // Appends a batch of the present epoch, `gap` offsets behind the end.
  void Add(int record_count = 1, size_t value_bytes = 20, int64_t gap = 0);
  void DeleteBefore(int64_t offset);
  // The batches that end beyond `offset`.
  std::string BytesFrom(int64_t offset) const;
  proto::FetchResponse::DivergingEpoch EndOfEpoch(int32_t asked) const;

  int32_t leader_id = 1;
  int32_t epoch = 0;
  int64_t start_offset = 0;
  int64_t high_watermark = 0;
  std::vector<Batch> batches;
  int added_count = 0;  // makes every batch unique
};

// One broker, which serves the partitions of one topic that name it as their leader.
class ModelLeader {
 public:
  ModelLeader(int32_t id, const std::deque<ModelLog>& logs) : id_(id), logs_(logs) {}

  // Takes the request's changes into the session. False when the session is not the request's.
  bool TryTake(const proto::FetchRequest& request);
  // The news of the session. The records are valid until the next call.
  proto::FetchResponse Answer(const Uuid& topic_id, int64_t max_bytes);
  proto::ListOffsetsResponse Answer(const proto::ListOffsetsRequest& request) const;
  void EvictSession() { session_id_ = 0; }
  // None when the session lacks the partition.
  std::optional<proto::FetchRequest::Partition> Find(int32_t partition) const;

  bool keeps_sessions = true;

 private:
  struct Cached {
    proto::FetchRequest::Partition asked;
    int64_t told_high_watermark = -1;
    int64_t told_start_offset = -1;
  };

  ErrorCode CheckEpoch(int32_t partition, int32_t epoch) const;
  proto::FetchResponse::Partition Read(const proto::FetchRequest::Partition& asked,
                                       int64_t room_bytes, bool is_first);

  const int32_t id_;
  const std::deque<ModelLog>& logs_;
  int32_t session_id_ = 0;
  int32_t session_count_ = 0;
  int32_t next_epoch_ = 0;
  std::vector<Cached> session_;
  std::deque<std::string> records_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_FOLLOWER_MODEL_LEADER_H_
