#include "engine/broker/coordinator/shard_transactions.h"

#include <vector>

#include "engine/base/limited_log.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/storage/producers/producer_state.h"
#include "glog/logging.h"

namespace gyre {

Producer ShardTransactions::Find(int64_t producer_id) const {
  if (const auto found = unwritten_.find(producer_id); found != unwritten_.end()) {
    return found->second.producer;
  }
  Producer producer;
  log_.VisitProducers([&](const ProducerMap& producers) {
    if (const auto found = producers.find(producer_id); found != producers.end()) {
      producer = found->second;
    }
  });
  return producer;
}

// --- Writes in a transaction.

void ShardTransactions::Run(ShardTransaction transaction, ShardOperation operation,
                            StateMachine& machine) {
  const Producer producer = Find(transaction.producer.id);
  if (transaction.producer.epoch < producer.epoch) {
    return operation.done(ErrorCode::kInvalidProducerEpoch);
  }
  if (transaction.producer.epoch > producer.epoch || !producer.has_open_transaction()) {
    return Verify(std::move(transaction), std::move(operation), machine);
  }
  RunAdmitted(transaction.producer, producer, std::move(operation), machine);
}

void ShardTransactions::Verify(ShardTransaction transaction, ShardOperation operation,
                               StateMachine& machine) {
  const GuardKey key = {transaction.producer.id, ++verification_count_};
  const VerificationGuard guard =
      guards_.Issue(transaction.producer, /*sequence=*/0, writer_.now_ms());
  guarded_.emplace(key, Guarded{transaction.producer, guard, std::move(operation)});
  // The poster drops the step once the state machine is gone, which is before this object.
  auto on_verdict = [this, key, &machine, post = writer_.poster()](std::vector<ErrorCode> errors) {
    post([this, key, &machine, error = errors.front()] { OnVerified(key, error, machine); });
  };
  transaction.channel->Verify({std::move(transaction.transactional_id),
                               transaction.producer,
                               transaction.version,
                               {log_.topic_partition()}},
                              std::move(on_verdict));
}

void ShardTransactions::OnVerified(GuardKey key, ErrorCode error, StateMachine& machine) {
  Guarded guarded = std::move(guarded_.extract(key).mapped());
  const ProducerIdAndEpoch id = guarded.producer;
  const Producer producer = Find(id.id);
  if (error == ErrorCode::kProducerFenced || id.epoch < producer.epoch) {
    error = ErrorCode::kInvalidProducerEpoch;
  } else if (error == ErrorCode::kNone && !guards_.LowestSequence(id, guarded.guard).has_value()) {
    error = ErrorCode::kInvalidTxnState;
  }
  const auto other = guarded_.lower_bound({id.id, 0});
  if (other == guarded_.end() || other->first.first != id.id) guards_.Withdraw({id.id, INT16_MAX});
  if (error != ErrorCode::kNone) return guarded.operation.done(error);
  RunAdmitted(id, producer, std::move(guarded.operation), machine);
}

void ShardTransactions::RunAdmitted(ProducerIdAndEpoch id, Producer producer,
                                    ShardOperation operation, StateMachine& machine) {
  const int64_t count_before = writer_.pending_record_count();
  operation.run(machine);
  writer_.EndAtomicWrite();
  if (writer_.pending_record_count() > count_before) {
    producer.SetEpoch(id.epoch);
    // The rules ask only whether a transaction is open, and not from which offset.
    producer.transaction_first_offset = 0;
    unwritten_[id.id] = {producer, writer_.batch_count()};
  }
  writer_.WhenCommitted(std::move(operation.done));
}

// --- Markers.

void ShardTransactions::WriteMarker(const TransactionMarker& marker, StateMachineHost::Done done,
                                    StateMachine& machine) {
  const int64_t producer_id = marker.producer.id;
  if (producer_id < 0) return done(ErrorCode::kInvalidRecord);
  Producer producer = Find(producer_id);
  if (const ProducerVerdict verdict = producer.CheckMarker(marker); !verdict.is_new_batch()) {
    GYRE_LOG_EVERY(WARNING, 10) << log_.topic_partition().ToString() << ": " << verdict.message;
    return done(verdict.error);
  }
  guards_.OnMarker(marker);
  producer.ApplyMarker(marker, writer_.wall_time_ms());
  writer_.WriteMarker(marker);
  unwritten_[producer_id] = {producer, writer_.batch_count()};
  machine.OnTransactionEnded(producer_id, marker.commits);
  writer_.WhenCommitted(std::move(done));
}

// --- Upkeep.

void ShardTransactions::ForgetWritten() {
  if (unwritten_.empty()) return;
  absl::erase_if(unwritten_, [this](const auto& entry) {
    return entry.second.batch_count <= writer_.ended_count();
  });
}

void ShardTransactions::Reset() {
  unwritten_.clear();
  guards_.Clear();
  for (auto& [key, guarded] : std::exchange(guarded_, {})) {
    guarded.operation.done(ErrorCode::kNotCoordinator);
  }
}

void ShardTransactions::CheckInvariants() const {
  CHECK(writer_.is_open() || (unwritten_.empty() && guarded_.empty()));
  CHECK(!guarded_.empty() || guards_.count() == 0);
  for (const auto& [producer_id, unwritten] : unwritten_) {
    CHECK_GT(unwritten.batch_count, writer_.ended_count()) << producer_id;
    CHECK_LE(unwritten.batch_count, writer_.batch_count()) << producer_id;
  }
}

}  // namespace gyre
