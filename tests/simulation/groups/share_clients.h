// The clients of one share group, which consumes partition 0 of one topic.
//
// Threads: one.  Borrows: the world and the history.
#ifndef GYRE_TESTS_SIMULATION_GROUPS_SHARE_CLIENTS_H_
#define GYRE_TESTS_SIMULATION_GROUPS_SHARE_CLIENTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/uuid.h"
#include "proto/share_fetch.h"
#include "tests/simulation/groups/share_history.h"
#include "tests/simulation/groups/timed_worker.h"

namespace gyre::sim {

inline constexpr char kShareGroup[] = "workers";
inline constexpr char kJobsTopic[] = "jobs";
inline constexpr char kLettersTopic[] = "dlq.jobs";
inline constexpr int64_t kShareLockMs = 250;

// Stays in the group, and so has the share-partition initialized. A leader does not check the
// membership, so one member serves all consumers.
class ShareMember final : public TimedWorker {
 public:
  ShareMember(SimClient client, const GroupsWorld& world);

  // Zero until the member has had an assignment.
  const Uuid& topic_id() const { return topic_id_; }

 private:
  void Ask() override;
  void OnAnswer() override;

  bool knows_coordinator_ = false;
  int32_t epoch_ = 0;
  Uuid topic_id_;
};

// Fetches in both modes, and accepts, releases, rejects and renews at random. Now and then the
// consumer outsleeps its locks, closes its session, or vanishes and returns under another id.
class ShareConsumer final : public TimedWorker {
 public:
  ShareConsumer(SimClient client, const GroupsWorld& world, const ShareMember& member,
                ShareHistory& history);

 private:
  enum class Request : uint8_t { kFetch, kAcknowledge, kClose };

  void Ask() override;
  void OnAnswer() override;
  void OnLost() override;
  void DrawAcknowledgements();
  template <typename Message>
  Message MakeRequest() const;
  void OnAcknowledged(ErrorCode error, const Exchanged& exchange);
  void OnFetched(const proto::ShareFetchResponse::Partition& answer, const Exchanged& exchange);
  void MaybeMisbehave();
  void EndSession();

  const ShareMember& member_;
  ShareHistory& history_;
  std::string id_;
  int32_t session_epoch_ = 0;
  Request request_ = Request::kFetch;
  std::map<int64_t, int8_t> held_;  // the offsets, with the type that each will get
  std::map<int64_t, int8_t> sent_;  // in the request under way
};

// Reports the dead letters to the history.
class LetterReader final : public TimedWorker {
 public:
  LetterReader(SimClient client, const GroupsWorld& world, ShareHistory& history)
      : TimedWorker(std::move(client), world, kLettersTopic), history_(history) {}

 private:
  void Ask() override;
  void OnAnswer() override;

  ShareHistory& history_;
  int64_t next_offset_ = 0;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_GROUPS_SHARE_CLIENTS_H_
