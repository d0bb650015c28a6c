#include "engine/broker/handlers/records/transactional_appends.h"

#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/prefetch_list.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/codec_memory.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int16_t kFirstProduceWithAbortableError = 11;
constexpr int16_t kFirstProduceThatAddsPartitions = 12;

TransactionVersion TransactionVersionOfProduce(int16_t version) {
  return version >= kFirstProduceThatAddsPartitions ? TransactionVersion::k2
                                                    : TransactionVersion::k1;
}

// Producers repeat a batch after NOT_ENOUGH_REPLICAS without asking for metadata.
ErrorCode ProduceErrorOfVerification(ErrorCode error, int16_t version) {
  if (error == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (error == ErrorCode::kTransactionAbortable && version < kFirstProduceWithAbortableError) {
    return ErrorCode::kInvalidTxnState;
  }
  const bool is_passing =
      error == ErrorCode::kNetworkException || error == ErrorCode::kCoordinatorLoadInProgress ||
      error == ErrorCode::kCoordinatorNotAvailable || error == ErrorCode::kNotCoordinator ||
      (error == ErrorCode::kConcurrentTransactions && version < kFirstProduceThatAddsPartitions);
  return is_passing ? ErrorCode::kNotEnoughReplicas : error;
}

std::string ExplainVerification(ErrorCode error) {
  if (error == ErrorCode::kTransactionAbortable || error == ErrorCode::kInvalidTxnState) {
    return "the partition is not in an open transaction of the producer; abort the transaction, "
           "and raise transaction.timeout.ms if it has timed out";
  }
  if (error == ErrorCode::kProducerFenced || error == ErrorCode::kInvalidProducerEpoch) {
    return "the producer's epoch is over, because its transaction has timed out or another "
           "producer has taken its transactional.id";
  }
  if (error == ErrorCode::kInvalidProducerIdMapping) {
    return "the transactional.id has expired or has another producer id; make a new producer";
  }
  if (error == ErrorCode::kPolicyViolation) {
    return "the coordinator has no room for the transaction; use fewer partitions in one "
           "transaction, or raise memory_limit_bytes";
  }
  return absl::StrCat("the transaction's coordinator answered ", ErrorCodeName(error));
}

void RefuseTransactionalBatch(AppendRequest& append, ErrorCode error, std::string message) {
  append.error = error;
  append.message = std::move(message);
  append.needs_verification = false;
}

}  // namespace

TransactionalAppends::TransactionalAppends(const BrokerServices& services,
                                           const ProduceTransaction& transaction,
                                           int16_t produce_version, int64_t request_bytes)
    // Every verification ends by the coordinator's own timeouts, and so does the wait for a turn.
    : DelayedOperation(kNoTimeout),
      services_(services),
      transaction_(transaction),
      produce_version_(produce_version),
      request_bytes_(request_bytes),
      place_(transaction.transactional_id, *this) {}

void TransactionalAppends::Add(Partition& partition, AppendRequest& append) {
  append.transaction_version = TransactionVersionOfProduce(produce_version_);
  append.on_done = &OnAppended;
  append.context = this;
  undecided_.push_back({&partition, &append, append.records});
  place_.AddPartition(partition.topic_id(), partition.topic_partition().partition);
}

void TransactionalAppends::Start(Done done) {
  done_ = std::move(done);
  services_.produce_order->Enter(place_);
  services_.replicas.produce_purgatory().TryCompleteElseWatch(RefPtr<DelayedOperation>(this), {});
}

bool TransactionalAppends::TryComplete() {
  while (!undecided_.empty()) {
    if (DCHECK_IS_ON()) CheckInvariants();
    if (!TryEndStep()) return false;
  }
  return ForceComplete();
}

void TransactionalAppends::CheckInvariants() const {
  const bool has_verdicts = has_verdicts_.load(std::memory_order_acquire);
  CHECK(step_ == Step::kVerifies || has_verdicts == (step_ == Step::kAppendsVerified));
  CHECK(step_ == Step::kAwaitsTurn || place_.has_turn());
  const int32_t append_count = hold_count_.load(std::memory_order_acquire) - 1;
  CHECK(append_count >= 0 && append_count <= std::ssize(undecided_));
  if (step_ == Step::kAppends || step_ == Step::kAppendsVerified) return;
  CHECK_EQ(append_count, 0) << "a log still has an append";
  for (const Batch& batch : undecided_) {
    CHECK_EQ(batch.append->needs_verification, step_ == Step::kVerifies);
  }
}

bool TransactionalAppends::TryEndStep() {
  switch (step_) {
    case Step::kAwaitsTurn:
      if (!place_.has_turn()) return false;
      step_ = Step::kAppends;
      AppendUndecided();
      return true;
    case Step::kVerifies:
      if (!has_verdicts_.load(std::memory_order_acquire)) return false;
      RefuseUnverified();
      step_ = Step::kAppendsVerified;
      AppendUndecided();
      return true;
    case Step::kAppends:
    case Step::kAppendsVerified:
      break;
  }
  if (hold_count_.load(std::memory_order_acquire) > 1) return false;
  std::erase_if(undecided_, [](const Batch& batch) { return !batch.append->needs_verification; });
  if (undecided_.empty()) return true;
  // A log's answer to a batch with a guard is final.
  DCHECK(step_ == Step::kAppends);
  step_ = Step::kVerifies;
  Verify();
  return true;
}

void TransactionalAppends::AppendUndecided() {
  // After a wait, the scope of the request's start is over.
  const CodecScope codecs(services_.codec_memory, CodecScope::ExpansionOf(request_bytes_));
  PrefetchList logs;
  for (const Batch& batch : undecided_) logs.Add(batch.partition->log().working_set());
  for (const Batch& batch : undecided_) {
    logs.Advance();
    batch.append->records = batch.records;
    batch.append->must_not_block = !MayBlock();
    hold_count_.fetch_add(1, std::memory_order_relaxed);
    AddReference();
    batch.partition->AppendAsLeader(batch.append);
  }
}

void TransactionalAppends::OnAppended(AppendRequest* append) {
  RefPtr<TransactionalAppends>::Adopt(static_cast<TransactionalAppends*>(append->context))
      ->ReleaseHold();
}

void TransactionalAppends::ReleaseHold() {
  const int32_t left_count = hold_count_.fetch_sub(1, std::memory_order_acq_rel) - 1;
  if (left_count == 1) RequestCheck();
  if (left_count == 0) Finish();
}

void TransactionalAppends::Verify() {
  Verification verification{.transactional_id = std::string(transaction_.transactional_id),
                            .producer = transaction_.producer,
                            .version = TransactionVersionOfProduce(produce_version_)};
  verification.partitions.reserve(undecided_.size());
  for (const Batch& batch : undecided_) {
    verification.partitions.push_back(batch.partition->topic_partition());
  }
  services_.transaction_channel->Verify(
      std::move(verification),
      [self = RefPtr<TransactionalAppends>(this)](std::vector<ErrorCode> errors) {
        self->verdicts_ = std::move(errors);
        self->has_verdicts_.store(true, std::memory_order_release);
        self->RequestCheck();
      });
}

void TransactionalAppends::RefuseUnverified() {
  CHECK_EQ(verdicts_.size(), undecided_.size());
  for (size_t i = 0; i < undecided_.size(); ++i) {
    if (verdicts_[i] != ErrorCode::kNone) Refuse(undecided_[i], verdicts_[i]);
  }
  std::erase_if(undecided_, [](const Batch& batch) { return !batch.append->needs_verification; });
}

void TransactionalAppends::Refuse(const Batch& batch, ErrorCode verification_error) const {
  const ErrorCode error = ProduceErrorOfVerification(verification_error, produce_version_);
  RefuseTransactionalBatch(*batch.append, error, ExplainVerification(verification_error));
  // Producers repeat these two by themselves.
  if (error == ErrorCode::kNotEnoughReplicas || error == ErrorCode::kConcurrentTransactions) return;
  GYRE_LOG_EVERY(WARNING, 10) << batch.partition->topic_partition().ToString()
                              << " refuses a batch of transactional id "
                              << QuotedForLog(transaction_.transactional_id) << ": "
                              << batch.append->message;
}

void TransactionalAppends::Finish() {
  // Only a drop leaves batches undecided.
  for (const Batch& batch : undecided_) {
    if (step_ != Step::kAwaitsTurn && !batch.append->needs_verification) continue;
    RefuseTransactionalBatch(*batch.append, ErrorCode::kNotLeaderOrFollower, "the broker stops");
  }
  services_.produce_order->Leave(place_);
  std::exchange(done_, nullptr)();
}

}  // namespace gyre
