// The broker's fetch sessions, bounded in number and in bytes (decision 0018). A request borrows
// its session from Begin to Finish, so no work on partitions happens under the cache's lock.
//
// A full cache evicts by Kafka's rules for consumers: first a session that has been idle for over
// two minutes, else the smallest session that is over two minutes old and has fewer partitions than
// the newcomer. A follower's session may also evict any consumer's, and gives way only when it is
// idle. A client that gets no session continues with full fetches. Implicit sessions take no slot,
// and only the bytes that the others leave.
//
// Threads: any.
// Owns: the sessions that no request has borrowed.  Borrows: the clock.
#ifndef GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_CACHE_H_
#define GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_CACHE_H_

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/random.h"
#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/fetch_sessions/implicit_sessions.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "proto/fetch.h"
#include "proto/wire/error_code.h"

namespace gyre {

class FetchSessionCache final : public MetricCollector {
 public:
  static constexpr int64_t kEvictionAgeMs = 120'000;

  // `seed` makes the session ids.
  FetchSessionCache(int32_t max_sessions, int64_t max_bytes, const Clock& clock, uint64_t seed);
  ~FetchSessionCache();

  // Acts on the session id and epoch of `request`, which afterwards names every partition to read.
  // Sets `session` if the fetch has one. An error is the whole response's. A session exists
  // only for the principal and the follower (-1: a consumer) that began the session.
  ErrorCode Begin(proto::FetchRequest& request, bool uses_topic_ids,
                  std::unique_ptr<FetchSession>& session, absl::string_view principal = "",
                  int32_t follower_id = -1) ABSL_LOCKS_EXCLUDED(mutex_);

  // Takes the session of Begin back, trims `response` and sets its session id. The id is 0 if the
  // session has ended or found no room. Precondition: `response` does not point into the session.
  void Finish(std::unique_ptr<FetchSession> session, proto::FetchResponse& response)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // For a request to which Begin gave no session. Returns the reader's implicit session, which has
  // reduced `request`, or null. The request answers for the session's memory until FinishImplicit.
  std::unique_ptr<FetchSession> BeginImplicit(proto::FetchRequest& request, bool uses_topic_ids,
                                              absl::string_view principal,
                                              const FetchSession::Reader& reader, bool may_create)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Follows FetchSession::Complete.
  void FinishImplicit(std::unique_ptr<FetchSession> session) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override;

 private:
  struct Size {
    int64_t partitions = 0;
    int64_t bytes = 0;
  };
  struct Slot : IntrusiveListNode<> {
    int32_t id = 0;
    int32_t next_epoch = 1;
    bool is_of_follower = false;
    int64_t created_ms = 0;
    int64_t used_ms = 0;
    Size size;
    std::string principal;
    std::unique_ptr<FetchSession> session;  // null while borrowed
  };

  void Close(int32_t id, absl::string_view principal) ABSL_LOCKS_EXCLUDED(mutex_);
  ErrorCode Borrow(const proto::FetchRequest& request, bool uses_topic_ids,
                   std::unique_ptr<FetchSession>& session, absl::string_view principal,
                   int32_t follower_id) ABSL_LOCKS_EXCLUDED(mutex_);
  // These two return the slot for a session of `size`, or null if the session is not kept.
  Slot* Admit(Size size, bool is_of_follower, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Slot* Readmit(int32_t id, Size size) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Null when no session has to give way to a newcomer of `size`.
  Slot* ChooseVictim(Size size, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The longest idle session of a consumer; null when there is none.
  Slot* FindConsumer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // A follower need not wait for the memory of ended sessions, which their requests still hold.
  bool HasRoom(int64_t bytes, bool is_of_follower) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Slot* Find(int32_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Touch(Slot& slot, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Resize(Slot& slot, Size size) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Leaves the session in removed_. A borrowed session counts until its Finish.
  void Remove(Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Uncount(int32_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ShrinkImplicit(int64_t now_ms, ImplicitSessions::Dropped& dropped)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int32_t max_sessions_;
  const int64_t max_bytes_;
  const Clock& clock_;

  Mutex mutex_;
  Random random_ ABSL_GUARDED_BY(mutex_);
  absl::node_hash_map<int32_t, Slot> slots_ ABSL_GUARDED_BY(mutex_);
  IntrusiveList<Slot> by_use_ ABSL_GUARDED_BY(mutex_);  // the longest idle first
  // Partition count and id of each consumer's session that was older than kEvictionAgeMs at its
  // last use.
  std::set<std::pair<int64_t, int32_t>> old_by_size_ ABSL_GUARDED_BY(mutex_);
  Size total_ ABSL_GUARDED_BY(mutex_);
  ImplicitSessions implicit_ ABSL_GUARDED_BY(mutex_);  // not part of total_
  // The bytes of each session that has ended while a request holds it. They are part of total_.
  absl::flat_hash_map<int32_t, int64_t> ended_bytes_ ABSL_GUARDED_BY(mutex_);
  int64_t ended_total_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  // Taken by the caller of Remove, and destroyed outside the lock, which processors take too.
  std::vector<std::unique_ptr<FetchSession>> removed_ ABSL_GUARDED_BY(mutex_);
  int64_t eviction_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FETCH_SESSIONS_FETCH_SESSION_CACHE_H_
