// One fetch session (KIP-227): the partitions that a client reads, in reading order, each with its
// position and with the offsets last sent. The session expands an incremental request to the
// partitions that may have news, and trims the response to the news, so the reading code treats all
// fetches alike.
//
// A partition that was read to its end rests: requests leave it out until the client names it or
// its watch fires. A request therefore costs time only for the partitions that are awake.
//
// An implicit session serves a client that knows of no session (decision 0083). There TryReduce
// takes the place of Expand, and Complete that of Trim.
//
// Threads: handoff, between the cache and one request at a time.
// Invariants: no partition is listed twice; the watch of a resting partition is armed or has fired.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/fetch_sessions/delay_choice.h"
#include "engine/broker/fetch_sessions/full_fetch_response.h"
#include "engine/broker/partitions/partition_watch.h"
#include "engine/network/endpoint.h"
#include "proto/fetch.h"

namespace gyre {

// The session id of a fetch without a session.
inline constexpr int32_t kNoFetchSession = 0;
// The epoch of a Fetch that wants no session.
inline constexpr int32_t kNoSessionEpoch = -1;

class FetchSession {
 public:
  // The offsets of a partition in the session's latest answer; -1 before the first good answer.
  struct Sent {
    int64_t high_watermark = -1;
    int64_t log_start_offset = -1;
  };

  // Tells implicit sessions apart: the connection, and the fields of its requests on which the
  // answer for a resting partition depends.
  struct Reader {
    AddressKey address = {};
    uint16_t port = 0;
    int16_t version = 0;
    bool has_rack = false;

    bool operator==(const Reader&) const = default;
    template <typename H>
    friend H AbslHashValue(H hash, const Reader& reader) {
      return H::combine(std::move(hash), reader.address, reader.port);
    }
  };

  // `follower_id` is -1 for a consumer.
  FetchSession(bool uses_topic_ids, absl::string_view principal, int32_t follower_id = -1)
      : uses_topic_ids_(uses_topic_ids), follower_id_(follower_id), principal_(principal) {}
  // An implicit session.
  FetchSession(bool uses_topic_ids, absl::string_view principal, const Reader& reader)
      : uses_topic_ids_(uses_topic_ids),
        is_implicit_(true),
        reader_(reader),
        principal_(principal) {}

  // The most that `request` can add to size_bytes() of a session in Expand.
  static int64_t BytesAddedBy(const proto::FetchRequest& request);

  // Applies the changed, added and forgotten partitions of `request`, then replaces its topics by
  // the partitions that are awake. The new topic names point into the session until Trim.
  void Expand(proto::FetchRequest& request);
  // Adds the resting partitions whose watches have fired to the expanded request, and appends them
  // to `topics`. Returns whether the watch of any partition has fired, of an awake one too.
  bool ExpandByFired(std::vector<proto::FetchRequest::Topic>& topics);
  // Adds all resting partitions in the same way, if `acls_version` differs from the last call's.
  void ExpandAfterAclChange(uint64_t acls_version, std::vector<proto::FetchRequest::Topic>& topics);

  // The watch of the expanded request's partition at `index`. A partition whose watch was never
  // armed does not rest; any other watch must be armed before each read.
  PartitionWatch& watch(size_t index) { return *awake_[index]; }
  Sent sent(size_t index) const { return awake_[index]->sent; }
  // Keeps that partition from resting after this request, whatever the answer says.
  void KeepAwake(size_t index) { awake_[index]->stays_awake = true; }
  PartitionWatcher& watcher() { return watcher_; }
  DelayChoice& delay_choice() { return delay_choice_; }
  bool has_resting() const { return awake_.size() < entries_.size(); }

  // Notes the offsets of `response`. Except in the session's first response, removes partitions
  // without news, and moves partitions with records to the end of the reading order.
  // Precondition: `response` has the partitions of the expanded request, in the same order.
  void Trim(proto::FetchResponse& response);

  // Makes the partitions of `request` the session's, and leaves the request only those that are
  // awake. False for a request that names a partition twice; only the session is spoilt then.
  bool TryReduce(proto::FetchRequest& request);
  // The place at which the client has named the reduced request's partition at `index`.
  size_t place_in_request(size_t index) const {
    return named_.size() - 1 - (last_turn_ - awake_[index]->turn);
  }
  // Notes the offsets of `response`, and returns the answer to the client's whole request.
  // The precondition is Trim's.
  FullFetchResponse Complete(proto::FetchResponse response, bool lists_aborted);
  bool is_implicit() const { return is_implicit_; }
  const Reader& reader() const { return reader_; }

  // kNoFetchSession until the cache has admitted the session.
  int32_t id() const { return id_; }
  void set_id(int32_t id) { id_ = id; }
  bool uses_topic_ids() const { return uses_topic_ids_; }
  int32_t follower_id() const { return follower_id_; }
  const std::string& principal() const { return principal_; }
  int64_t partition_count() const { return static_cast<int64_t>(entries_.size()); }
  // The memory of the partitions.
  int64_t size_bytes() const;

 private:
  // A partition as requests name it: either the topic's name is empty or its id is zero.
  using Key = std::tuple<absl::string_view, Uuid, int32_t>;

  // The fields of a request's partition that reading needs, in less than half the memory.
  struct Wanted {
    int32_t partition;
    int32_t current_leader_epoch;
    int64_t fetch_offset;
    int32_t last_fetched_epoch;
    int32_t partition_max_bytes;
    int64_t log_start_offset;

    bool operator==(const Wanted&) const = default;
  };
  struct Entry : PartitionWatch {
    using PartitionWatch::PartitionWatch;

    Key key() const {
      return {topic_id.is_zero() ? absl::string_view(topic) : "", topic_id, wanted.partition};
    }
    // Returns whether `answer` has news for the client.
    bool NoteSent(const proto::FetchResponse::Partition& answer);

    // With topic ids, the name is empty until a response has resolved the id.
    std::string topic;
    Uuid topic_id;
    Wanted wanted = {};
    Sent sent;
    uint64_t turn = 0;  // The reading order is that of ascending turns; 0: the entry is new.
    bool is_awake = false;
    bool stays_awake = false;
  };
  // Hashes and compares entries by their keys.
  struct ByKey {
    using is_transparent = void;

    static Key Of(const Key& key) { return key; }
    static Key Of(const std::unique_ptr<Entry>& entry) { return entry->key(); }
    size_t operator()(const auto& value) const { return absl::Hash<Key>()(Of(value)); }
    bool operator()(const auto& a, const auto& b) const { return Of(a) == Of(b); }
  };

  // With the allocator's header and the places in the table and in awake_.
  static constexpr size_t kEntryBytes = sizeof(Entry) + 48;

  static Wanted WantedOf(const proto::FetchRequest::Partition& partition);
  Entry& FindOrAdd(const Key& key);
  void Remove(const std::vector<Key>& keys);
  void LearnName(Entry& entry, absl::string_view name);
  void Update(const std::vector<proto::FetchRequest::Topic>& topics);
  void Forget(const std::vector<proto::FetchRequest::ForgottenTopic>& topics);
  void Wake(Entry& entry);
  bool WakeFired();
  // Sorts awake_ from `first` on, and appends those entries to `topics`.
  void List(size_t first, std::vector<proto::FetchRequest::Topic>& topics);
  void ListAwake(proto::FetchRequest& request);

  const bool uses_topic_ids_;
  const bool is_implicit_ = false;
  const Reader reader_ = {};
  const int32_t follower_id_ = -1;
  const std::string principal_;
  int32_t id_ = kNoFetchSession;
  PartitionWatcher watcher_;  // outlives the entries
  absl::flat_hash_set<std::unique_ptr<Entry>, ByKey, ByKey> entries_;
  std::vector<Entry*> awake_;  // between Expand and Trim, in the order of the expanded request
  // An implicit session's latest request, in its order. The topics last until Complete.
  std::vector<Entry*> named_;
  std::vector<FullFetchResponse::Topic> named_topics_;
  std::string topic_names_;
  size_t name_bytes_ = 0;
  uint64_t last_turn_ = 0;
  uint64_t acls_version_ = 0;
  DelayChoice delay_choice_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_H_
