// The appends of a Produce request with transactional batches (KIP-890, decision 0054).
//
//   kAwaitsTurn -> kAppends -> kVerifies -> kAppendsVerified
//
// A log takes the batch of a transaction that is open there, and the steps end with kAppends. For
// the other batches the logs hand out guards. One verification asks the coordinator about all their
// partitions, and the batches are appended again with their guards.
//
// Threads: the steps run on the starting thread and then on handlers, one at a time.
// Borrows: the services, the transactional id and the batches, until `done`.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_TRANSACTIONAL_APPENDS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_TRANSACTIONAL_APPENDS_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/handlers/records/produce_order.h"
#include "engine/broker/partitions/partition.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/log/append_request.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct ProduceTransaction {
  absl::string_view transactional_id;
  ProducerIdAndEpoch producer;
};

class TransactionalAppends final : public DelayedOperation {
 public:
  using Done = absl::AnyInvocable<void()>;

  TransactionalAppends(const BrokerServices& services, const ProduceTransaction& transaction,
                       int16_t produce_version, int64_t request_bytes);

  // `append` is ready but for its callback and the fields of transactions.
  void Add(Partition& partition, AppendRequest& append);
  // `done` runs exactly once, on any thread, when each append holds its outcome. A stopping broker
  // refuses the waiting batches with NOT_LEADER_OR_FOLLOWER. Call once, after the last Add.
  void Start(Done done);

 private:
  enum class Step : uint8_t { kAwaitsTurn, kAppends, kVerifies, kAppendsVerified };
  struct Batch {
    Partition* partition;
    AppendRequest* append;
    absl::string_view records;  // the client's bytes; the log changes the view in `append`
  };

  ~TransactionalAppends() override = default;
  bool TryComplete() override;
  void OnComplete() override { ReleaseHold(); }
  void OnDrop() override { ReleaseHold(); }

  // Holds between two steps. The log's threads own an append's fields during kAppends and
  // kAppendsVerified.
  void CheckInvariants() const;
  // False: the step waits.
  bool TryEndStep();
  void AppendUndecided();
  static void OnAppended(AppendRequest* append);
  void ReleaseHold();
  void Verify();
  void RefuseUnverified();
  void Refuse(const Batch& batch, ErrorCode verification_error) const;
  void Finish();

  const BrokerServices& services_;
  const ProduceTransaction transaction_;
  const int16_t produce_version_;
  const int64_t request_bytes_;
  ProduceOrder::Place place_;
  Done done_;
  Step step_ = Step::kAwaitsTurn;
  std::vector<Batch> undecided_;
  // The appends in the logs' hands, plus one until the operation is completed or dropped. The
  // thread that reaches zero finishes; acq_rel lets that thread see every append's outcome.
  std::atomic<int32_t> hold_count_{1};
  std::vector<ErrorCode> verdicts_;        // one for each undecided batch
  std::atomic<bool> has_verdicts_{false};  // stored with release after verdicts_
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_TRANSACTIONAL_APPENDS_H_
