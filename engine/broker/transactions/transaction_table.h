// The state machine of one partition of `__transaction_state`: the transactional ids that hash to
// the partition. The table applies the rules of transaction_rules.h, stores each step, sends the
// markers, and keeps the time (decision 0050).
//
// A request that needs the markers of the transaction before waits here. The record that completes
// a transaction is held back for the table's next write, because no answer depends on that record:
// without it, a load merely sends the markers again.
//
// A transaction is expected to use the partitions of the one before. Its first record lists those
// too, so that they join without a write (decision 0086).
//
// Threads: the shard's turn.
// Owns: the ids and their waiting requests.  Borrows: all that the context refers to.
// Invariant: replaying the written and the held-back records gives the same metadata, except for
// `previous_epoch`, for the partitions that have their marker, and for the expected partitions.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_TRANSACTION_TABLE_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_TRANSACTION_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/transaction_config.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/broker/transactions/transaction_counts.h"
#include "engine/broker/transactions/transaction_messages.h"
#include "engine/broker/transactions/transaction_metadata.h"
#include "engine/broker/transactions/transaction_rules.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct TransactionContext {
  const TransactionConfig& config;
  StateMachineHost& host;
  TransactionChannel& channel;
  TransactionCounts& counts;
  std::function<int16_t()> feature_level;  // of transaction.version
  std::function<bool(const TopicPartition& partition)> has_partition;
};

class TransactionTable final : public StateMachine {
 public:
  static constexpr size_t kMaxPartitions = 100'000;  // of one transaction
  // A coordinator's log takes such a record whatever its topic's max.message.bytes and
  // segment.bytes are, so a transaction can end after those were lowered.
  static constexpr size_t kMaxRecordBytes = 1'000'000;
  // Beyond either bound on waiting, a request gets CONCURRENT_TRANSACTIONS and its client retries.
  static constexpr int64_t kMaxWaitMs = 1'000;
  static constexpr size_t kMaxWaitingRequests = 256;  // of one transactional id
  static constexpr int64_t kMaxCompletionDelayMs = 100;
  // An id that is idle for this long forgets its expected partitions.
  static constexpr int64_t kExpectationMs = 10'000;
  // When memory is short, a new id takes the place of ids that have been idle for this long,
  // and for the longest timeout of a transaction.
  static constexpr int64_t kMinIdleMs = 3'600'000;

  explicit TransactionTable(TransactionContext context);
  ~TransactionTable() override;

  // --- Requests; transaction_table_requests.cc.
  void InitProducer(InitProducerRequest request, TransactionAnswer answer);
  void AddPartitions(AddPartitionsRequest request, TransactionAnswer answer);
  void EndTransaction(EndTransactionRequest request, TransactionAnswer answer);

  // --- Reads. The caller holds the result back until the host has committed the records so far.
  // See JudgeWrites.
  std::vector<ErrorCode> CheckWrites(const Verification& verification);
  // Null for an unknown id.
  const TransactionMetadata* Find(absl::string_view transactional_id) const;
  void ForEach(
      absl::FunctionRef<void(absl::string_view id, const TransactionMetadata&)> visit) const;

  // Writes the held-back records now, so that the next start repeats no markers.
  void WriteCompletions();

  // --- StateMachine.
  bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) override;
  void OnLoaded() override;
  int64_t next_deadline_ms() const override;
  void OnDeadline() override;
  void DismissWaiting() override;
  void CheckInvariants() const override;

 private:
  struct WaitingRequest {
    int64_t deadline_ms;
    absl::AnyInvocable<void(ErrorCode error)> resume;  // kNone has the request judged again
  };
  // The part of an entry that only a prepared transaction needs.
  struct Ending {
    int64_t retry_pause_ms = 0;
    std::vector<WaitingRequest> waiting;  // in the order of arrival
  };
  struct Entry {
    absl::string_view id;  // the key in entries_
    TransactionMetadata metadata;
    // Ongoing: the timeout. Prepared: the time to send the markers, or kNoDeadline while they are
    // on their way. Else: the time since which the id is idle.
    int64_t time_ms = 0;
    std::unique_ptr<Ending> ending;  // set exactly while the transaction is prepared
    // Sorted. The record of an ongoing transaction lists these partitions beside its own.
    std::vector<TopicPartition> expected;
  };
  // The ids point into entries_.
  using Schedule = std::set<std::pair<int64_t, absl::string_view>>;

  Entry* FindEntry(absl::string_view transactional_id);
  Entry& AddEntry(absl::string_view transactional_id);
  void RemoveEntry(Entry& entry);
  static int64_t SizeBytes(const Entry& entry, const TransactionMetadata& metadata);
  static int64_t ScheduledMs(const Entry& entry);
  // The schedules and the counts follow from the entries, so every change of an entry stands
  // between Untrack and Track.
  void Track(const Entry& entry);
  void Untrack(const Entry& entry);
  void PublishOldestStart();
  // Gives the entry its next metadata, and the deadline that follows from the new state.
  void Apply(Entry& entry, TransactionMetadata metadata);
  // Expects nothing if memory is scarce. Precondition: no record of an ongoing transaction lacks
  // one of `partitions`.
  void Expect(Entry& entry, std::vector<TopicPartition> partitions);
  std::string EncodeValue(const TransactionMetadata& metadata) const;
  // A null value is a tombstone.
  void WriteRecord(absl::string_view transactional_id, std::optional<absl::string_view> value);
  void Store(Entry& entry, TransactionMetadata metadata);

  void SendMarkers(Entry& entry);
  void OnMarkersAnswered(Entry& entry, const std::vector<ErrorCode>& errors);
  void Complete(Entry& entry);
  // Takes the waiting requests whose deadline is at most `until_ms`.
  std::vector<WaitingRequest> TakeWaiting(Entry& entry, int64_t until_ms);
  void OnEntryDue(Entry& entry);
  // Forgets the id that has been idle longest. False: no id has been idle for `idle_ms`.
  bool TryExpireOne(int64_t idle_ms);

  // transaction_table_requests.cc
  // Makes the next answer wait for a commit that only the true coordinator gets. False: nothing
  // can be committed now.
  bool TryConfirmLeadership();
  void Answer(TransactionAnswer answer, TransactionResult result);
  template <typename Request>
  using Method = void (TransactionTable::*)(Request, TransactionAnswer);
  // Follows every ruling but kProceed and kFence.
  template <typename Request>
  void AnswerOrWait(Entry& entry, Ruling ruling, Method<Request> method, Request request,
                    TransactionAnswer answer);
  ErrorCode CheckInit(const InitProducerRequest& request) const;
  void InitNewId(const InitProducerRequest& request, TransactionAnswer answer);
  void MakeRoomForNewId();
  bool MayHaveExpiredEarly() const;
  // Whether the record of the ongoing transaction lists all of `partitions`.
  static bool IsRecorded(const Entry& entry, const std::vector<TopicPartition>& partitions);
  // With the expected partitions, which the entry forgets if they make the record large.
  std::string EncodeOngoing(Entry& entry, const TransactionMetadata& ongoing);
  size_t max_record_bytes() const;
  // These three log a refusal.
  bool AdmitsWrite(absl::string_view transactional_id) const;
  bool AdmitsGrowth(const Entry& entry, const TransactionMetadata& grown);
  bool FitsRecord(absl::string_view transactional_id, absl::string_view value) const;

  TransactionContext context_;
  TransactionCounts::OfShard shard_counts_;
  const int64_t load_start_ms_;

  // Ordered, so that a seeded run can be repeated.
  std::map<std::string, Entry, std::less<>> entries_;
  Schedule deadlines_;    // of the open transactions
  Schedule start_times_;  // of the open transactions, by the wall clock
  Schedule idle_times_;   // of all other ids
  Schedule expecting_;    // the part of idle_times_ with expected partitions

  // Keys and values of the held-back records.
  std::vector<std::pair<std::string, std::string>> completions_;
  int64_t completions_due_ms_ = kNoDeadline;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_TRANSACTION_TABLE_H_
