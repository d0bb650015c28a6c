// All that the consumers of one share-partition have seen, and the judgement of it.
//
// A deposed leader goes on delivering until it learns of its successor, as in Kafka, and a new
// leader knows no locks. The judgement therefore compares the leader epochs under which the brokers
// have answered.
//
// Threads: one.
#ifndef GYRE_TESTS_SIMULATION_GROUPS_SHARE_HISTORY_H_
#define GYRE_TESTS_SIMULATION_GROUPS_SHARE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "tests/simulation/groups/timed_worker.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {

class ShareHistory {
 public:
  // The beginnings of the lines in anomalies().
  static constexpr char kRedelivered[] = "delivered after its acknowledgement";
  static constexpr char kHeldTwice[] = "held by two members";

  // The member holds the offset until `lock_end_ms` at least, unless its session ends.
  void OnDelivered(const std::string& member, int64_t offset, const Exchanged& exchange,
                   int64_t lock_end_ms);
  // The member is about to acknowledge the offset.
  void OnGivenUp(const std::string& member, int64_t offset);
  // A request in the member's session is made, and later succeeds. The session has then lasted
  // until the request.
  void OnSessionAsked(const std::string& member);
  void OnSessionConfirmed(const std::string& member);
  void OnSessionEnded(const std::string& member);
  // The broker has confirmed an accept or a reject.
  void OnFinished(int64_t offset, const Exchanged& exchange);
  // The broker has not refused an accept. The answer may have been lost.
  void OnMaybeAccepted(int64_t offset) { maybe_accepted_.insert(offset); }
  void OnRecordSeen(int64_t offset, absl::string_view value);
  // A letter has no value if its broker had just lost the partition's replica.
  void OnDeadLetter(int64_t offset, std::optional<absl::string_view> value);

  // The first of `records` that was neither accepted nor has a dead letter.
  std::optional<int64_t> FindUnsettled(const RecordsByOffset& records) const;
  // A line for each violation.
  const std::string& anomalies() const { return anomalies_; }

 private:
  struct Hold {
    Exchanged exchange;
    int64_t lock_end_ms = 0;
  };

  void Report(absl::string_view what, int64_t offset);

  std::map<std::string, std::map<int64_t, Hold>> holds_;  // by member and offset
  // The offsets that another member got during a member's hold. That is right only if the first
  // member's session had ended.
  std::map<std::string, std::set<int64_t>> contested_;
  std::map<std::string, std::set<int64_t>> on_trial_;  // contested before the request under way
  std::map<int64_t, Exchanged> finished_;
  std::set<int64_t> maybe_accepted_;
  std::set<int64_t> with_letters_;
  std::map<int64_t, std::string> values_;
  std::string anomalies_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_GROUPS_SHARE_HISTORY_H_
