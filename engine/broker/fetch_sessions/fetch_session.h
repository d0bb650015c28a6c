// One fetch session (KIP-227): the partitions that a client reads, in reading order, each with its
// position and with the offsets last sent. The session expands an incremental request to a full
// one and trims the full response to its news, so the reading code treats all fetches alike.
//
// Threads: handoff, between the cache and one request at a time.
// Invariant: no partition is listed twice.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "proto/fetch.h"

namespace gyre {

// The session id of a fetch without a session.
inline constexpr int32_t kNoFetchSession = 0;

class FetchSession {
 public:
  FetchSession(bool uses_topic_ids, absl::string_view principal)
      : uses_topic_ids_(uses_topic_ids), principal_(principal) {}

  // The most that `request` can add to size_bytes() of a session in Expand.
  static int64_t BytesAddedBy(const proto::FetchRequest& request);

  // Applies the changed, added and forgotten partitions of `request`, then replaces its topics by
  // all partitions of the session. The new topic names point into the session until Trim.
  void Expand(proto::FetchRequest& request);

  // Notes the offsets of `response`. Except in the session's first response, removes partitions
  // without news, and moves partitions with records to the end of the reading order.
  // Precondition: `response` has the partitions of the expanded request, in the same order.
  void Trim(proto::FetchResponse& response);

  // kNoFetchSession until the cache has admitted the session.
  int32_t id() const { return id_; }
  void set_id(int32_t id) { id_ = id; }
  bool uses_topic_ids() const { return uses_topic_ids_; }
  const std::string& principal() const { return principal_; }
  int64_t partition_count() const { return static_cast<int64_t>(entries_.size()); }
  // The memory of the partitions. Takes time in proportion to their number.
  int64_t size_bytes() const;

 private:
  // A topic as requests name it: either the name is empty or the id is zero.
  using TopicKey = std::pair<absl::string_view, Uuid>;

  // The fields of a request's partition that reading needs, in a third of the memory.
  struct Wanted {
    int32_t partition;
    int32_t current_leader_epoch;
    int64_t fetch_offset;
    int32_t last_fetched_epoch;
    int32_t partition_max_bytes;
  };
  struct Entry {
    // With topic ids, the name is empty until a response has resolved the id.
    std::string topic;
    Uuid topic_id;
    Wanted wanted;
    int64_t sent_high_watermark = -1;
    int64_t sent_log_start_offset = -1;
    bool sent_records = false;

    // Returns whether `answer` has news for the client.
    bool NoteSent(const proto::FetchResponse::Partition& answer);
  };

  TopicKey KeyOf(const Entry& entry) const;
  void Update(const std::vector<proto::FetchRequest::Topic>& topics);
  void Forget(const std::vector<proto::FetchRequest::ForgottenTopic>& topics);

  const bool uses_topic_ids_;
  const std::string principal_;
  int32_t id_ = kNoFetchSession;
  std::vector<Entry> entries_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_
