#include "engine/broker/transactions/transaction_rules.h"

#include <algorithm>
#include <utility>

#include "engine/storage/directory/topic_partition.h"

namespace gyre {
namespace {

constexpr int16_t kLastProducerEpoch = TransactionMetadata::kLastEpoch;

Ruling RefusalWith(ErrorCode error) { return {Ruling::Step::kRefuse, error}; }

int8_t ClientVersionOf(TransactionVersion version) {
  return version == TransactionVersion::k2 ? 2 : 0;
}

// kNone if `producer` owns the transactional id. After the answer to its EndTxn, the owner shows
// the next pair although markers are still missing.
ErrorCode CheckOwner(const TransactionMetadata& metadata, ProducerIdAndEpoch producer) {
  const ProducerIdAndEpoch owner = metadata.next_producer();
  if (producer == owner && owner.epoch <= kLastProducerEpoch) return ErrorCode::kNone;
  return producer.id == owner.id || producer.id == metadata.producer.id
             ? ErrorCode::kProducerFenced
             : ErrorCode::kInvalidProducerIdMapping;
}

// True if `producer` was the owner until the latest change of epoch, and may have missed the
// answer.
bool IsPreviousOwner(const TransactionMetadata& metadata, ProducerIdAndEpoch producer) {
  return producer.epoch >= 0 &&
         producer == ProducerIdAndEpoch{metadata.previous_producer_id, metadata.previous_epoch};
}

bool IsInTransaction(const TransactionMetadata& metadata, const TopicPartition& partition) {
  return metadata.state == TransactionState::kOngoing &&
         std::ranges::binary_search(metadata.partitions, partition);
}

void Enter(TransactionMetadata& metadata, TransactionState state, int64_t time_ms) {
  metadata.previous_producer_id = metadata.producer.id;
  metadata.state = state;
  metadata.update_time_ms = time_ms;
}

Ruling JudgeEndOfVersion1(const TransactionMetadata& metadata,
                          const EndTransactionRequest& request) {
  const ErrorCode error = CheckOwner(metadata, request.producer);
  if (error != ErrorCode::kNone) return RefusalWith(error);
  if (metadata.state == TransactionState::kOngoing) return {Ruling::Step::kProceed};
  if (metadata.state == TransactionState::kEmpty || metadata.commits() != request.commits) {
    return RefusalWith(ErrorCode::kInvalidTxnState);
  }
  // A retry must not wait for the markers: judged later, it could end the next transaction.
  return {Ruling::Step::kRepeat};
}

Ruling JudgeEndOfVersion2(const TransactionMetadata& metadata,
                          const EndTransactionRequest& request) {
  if (metadata.state != TransactionState::kEmpty && IsPreviousOwner(metadata, request.producer)) {
    if (metadata.commits() != request.commits) return RefusalWith(ErrorCode::kInvalidTxnState);
    if (metadata.next_producer().epoch <= kLastProducerEpoch) return {Ruling::Step::kRepeat};
    // A timeout has used up the epochs, so the producer needs a new id to go on with.
    return {metadata.is_prepared() ? Ruling::Step::kWait : Ruling::Step::kProceed};
  }
  const ErrorCode error = CheckOwner(metadata, request.producer);
  if (error != ErrorCode::kNone) return RefusalWith(error);
  if (metadata.state != TransactionState::kOngoing && request.commits) {
    return RefusalWith(ErrorCode::kInvalidTxnState);
  }
  // A producer cannot know whether a failed write began a transaction, so it may abort nothing.
  return {metadata.is_prepared() ? Ruling::Step::kWait : Ruling::Step::kProceed};
}

}  // namespace

Ruling JudgeInit(const TransactionMetadata& metadata, const InitProducerRequest& request) {
  if (request.producer.has_value() && CheckOwner(metadata, *request.producer) != ErrorCode::kNone &&
      !IsPreviousOwner(metadata, *request.producer)) {
    return RefusalWith(ErrorCode::kProducerFenced);
  }
  if (metadata.state == TransactionState::kOngoing) return {Ruling::Step::kFence};
  return {metadata.is_prepared() ? Ruling::Step::kWait : Ruling::Step::kProceed};
}

Ruling JudgeAdd(const TransactionMetadata& metadata, const AddPartitionsRequest& request) {
  const ErrorCode error = CheckOwner(metadata, request.producer);
  if (error != ErrorCode::kNone) return RefusalWith(error);
  if (metadata.is_prepared()) return {Ruling::Step::kWait};
  const bool has_all =
      metadata.state == TransactionState::kOngoing &&
      std::ranges::all_of(request.partitions, [&](const TopicPartition& partition) {
        return IsInTransaction(metadata, partition);
      });
  return {has_all ? Ruling::Step::kRepeat : Ruling::Step::kProceed};
}

Ruling JudgeEnd(const TransactionMetadata& metadata, const EndTransactionRequest& request) {
  return request.version == TransactionVersion::k2 ? JudgeEndOfVersion2(metadata, request)
                                                   : JudgeEndOfVersion1(metadata, request);
}

// A write that meets a prepared transaction is late, since the next transaction's
// AddPartitionsToTxn has not been answered. If that write waited, it could join the next
// transaction.
std::vector<ErrorCode> JudgeWrites(const TransactionMetadata& metadata,
                                   const Verification& verification) {
  std::vector<ErrorCode> errors(verification.partitions.size(),
                                CheckOwner(metadata, verification.producer));
  for (size_t i = 0; i < errors.size(); ++i) {
    if (errors[i] == ErrorCode::kNone && !IsInTransaction(metadata, verification.partitions[i])) {
      errors[i] = ErrorCode::kTransactionAbortable;
    }
  }
  return errors;
}

std::optional<TransactionMetadata> AfterInit(TransactionMetadata metadata,
                                             const InitProducerRequest& request, int64_t time_ms) {
  const bool is_new = metadata.producer.id < 0;
  const bool has_missed_its_epoch = !is_new && request.producer.has_value() &&
                                    *request.producer != metadata.producer &&
                                    metadata.producer.epoch <= kLastProducerEpoch;
  Enter(metadata, TransactionState::kEmpty, time_ms);
  metadata.timeout_ms = request.timeout_ms;
  metadata.start_time_ms = -1;
  metadata.previous_epoch = !is_new && request.producer ? request.producer->epoch : int16_t{-1};
  if (has_missed_its_epoch) {
    metadata.previous_producer_id = request.producer->id;
  } else if (!is_new && metadata.producer.epoch < kLastProducerEpoch) {
    ++metadata.producer.epoch;
  } else {
    if (!request.spare_producer_id.has_value()) return std::nullopt;
    metadata.producer = {*request.spare_producer_id, 0};
    if (is_new) metadata.previous_producer_id = metadata.producer.id;
  }
  return metadata;
}

TransactionMetadata AfterAdd(TransactionMetadata metadata, const AddPartitionsRequest& request,
                             int64_t time_ms) {
  if (metadata.state != TransactionState::kOngoing) metadata.start_time_ms = time_ms;
  Enter(metadata, TransactionState::kOngoing, time_ms);
  metadata.previous_epoch = -1;  // The producer has shown the present epoch.
  metadata.client_version = ClientVersionOf(request.version);
  std::vector<TopicPartition>& partitions = metadata.partitions;
  partitions.reserve(partitions.size() + request.partitions.size());
  const auto added =
      partitions.insert(partitions.end(), request.partitions.begin(), request.partitions.end());
  std::sort(added, partitions.end());
  std::ranges::inplace_merge(partitions, added);
  partitions.erase(std::ranges::unique(partitions).begin(), partitions.end());
  // Spare capacity is not counted, and shrink_to_fit does nothing in a build without exceptions.
  if (partitions.capacity() > partitions.size()) partitions = std::vector(partitions);
  return metadata;
}

std::optional<TransactionMetadata> AfterEnd(TransactionMetadata metadata,
                                            const EndTransactionRequest& request, int64_t time_ms) {
  if (metadata.state != TransactionState::kOngoing) metadata.start_time_ms = time_ms;
  Enter(metadata,
        request.commits ? TransactionState::kPrepareCommit : TransactionState::kPrepareAbort,
        time_ms);
  metadata.client_version = ClientVersionOf(request.version);
  if (request.version == TransactionVersion::k1) return metadata;
  metadata.previous_epoch = request.producer.epoch;
  metadata.producer.epoch = static_cast<int16_t>(request.producer.epoch + 1);
  if (request.producer.epoch < kLastProducerEpoch) return metadata;
  if (!request.spare_producer_id.has_value()) return std::nullopt;
  metadata.next_producer_id = *request.spare_producer_id;
  return metadata;
}

TransactionMetadata AfterFence(TransactionMetadata metadata, int16_t feature_level,
                               int64_t time_ms) {
  Enter(metadata, TransactionState::kPrepareAbort, time_ms);
  metadata.client_version = 0;
  // Only another program's record can have an ongoing transaction in the highest epoch.
  if (metadata.producer.epoch > kLastProducerEpoch) return metadata;
  metadata.client_version = static_cast<int8_t>(std::clamp<int16_t>(feature_level, 0, 2));
  if (metadata.client_version == 2) metadata.previous_epoch = metadata.producer.epoch;
  ++metadata.producer.epoch;
  return metadata;
}

TransactionMetadata AfterMarkers(TransactionMetadata metadata, int64_t time_ms) {
  Enter(metadata,
        metadata.commits() ? TransactionState::kCompleteCommit : TransactionState::kCompleteAbort,
        time_ms);
  metadata.producer = metadata.next_producer();
  metadata.next_producer_id = -1;
  metadata.partitions = std::vector<TopicPartition>();
  return metadata;
}

}  // namespace gyre
