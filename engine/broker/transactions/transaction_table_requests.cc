// The requests of producers to a TransactionTable, and the bounds on what they may add.
#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/transactions/transaction_table.h"

namespace gyre {
namespace {

// Clients retry after most codes until they time out. Java reports this code at once.
constexpr ErrorCode kBeyondTransactionBound = ErrorCode::kPolicyViolation;
// The key's type and length, and the fields that only a prepared transaction has.
constexpr size_t kTransactionRecordSlackBytes = 40;
// After a load the expected partitions count towards the bounds, so they stay far below those.
constexpr size_t kExpectingRecordPart = 16;
// A new id frees the memory of a large transaction in several steps, since the shard has other
// work.
constexpr int kMaxExpirationsPerNewId = 100;

ErrorCode ErrorForUnknownId(absl::string_view transactional_id) {
  if (transactional_id.empty()) return ErrorCode::kInvalidRequest;
  GYRE_LOG_EVERY(WARNING, 10) << "the transactional id " << QuotedForLog(transactional_id)
                              << " is unknown, or has expired; its producer must start anew";
  return ErrorCode::kInvalidProducerIdMapping;
}

}  // namespace

// A producer need not talk to its coordinator before EndTxn, so it may end at a deposed coordinator
// a transaction that only the successor knows. A refusal would be fatal to that producer.
bool TransactionTable::TryConfirmLeadership() {
  if (!context_.host.has_followers()) return true;
  if (context_.host.lacks_replicas() || context_.host.is_disk_full()) return false;
  WriteRecord("", std::nullopt);  // No producer has the empty id.
  return true;
}

// A refusal waits too, because the state on which it rests may be uncommitted or outdated.
void TransactionTable::Answer(TransactionAnswer answer, TransactionResult result) {
  if (result.error != ErrorCode::kNone && !TryConfirmLeadership()) {
    return answer({ErrorCode::kCoordinatorNotAvailable});
  }
  context_.host.WhenCommitted([answer = std::move(answer), result](ErrorCode error) mutable {
    answer(error == ErrorCode::kNone ? result : TransactionResult{error});
  });
}

template <typename Request>
void TransactionTable::AnswerOrWait(Entry& entry, Ruling ruling, Method<Request> method,
                                    Request request, TransactionAnswer answer) {
  if (ruling.step == Ruling::Step::kRepeat) {
    return Answer(std::move(answer), {.producer = entry.metadata.next_producer()});
  }
  if (ruling.step == Ruling::Step::kRefuse) {
    if (ruling.error == ErrorCode::kProducerFenced) {
      GYRE_LOG_EVERY(WARNING, 10)
          << "a producer of " << QuotedForLog(entry.id)
          << " is fenced: its transaction has ended or timed out, or another "
             "producer has taken the transactional id";
    }
    return Answer(std::move(answer), {ruling.error});
  }
  if (entry.ending->waiting.size() == kMaxWaitingRequests) {
    return answer({ErrorCode::kConcurrentTransactions});
  }
  auto resume = [this, method, request = std::move(request),
                 answer = std::move(answer)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return answer({error});
    (this->*method)(std::move(request), std::move(answer));
  };
  Untrack(entry);
  entry.ending->waiting.push_back({context_.host.now_ms() + kMaxWaitMs, std::move(resume)});
  Track(entry);
}

// The space that is left on a full disk is kept for the ends of transactions.
bool TransactionTable::AdmitsWrite(absl::string_view transactional_id) const {
  if (context_.host.lacks_replicas()) return false;
  if (!context_.host.is_disk_full()) return true;
  GYRE_LOG_EVERY(WARNING, 10) << "the producer of " << QuotedForLog(transactional_id)
                              << " may only end its transaction, because the disk of "
                                 "__transaction_state is full; free some space";
  return false;
}

// --- InitProducerId.

ErrorCode TransactionTable::CheckInit(const InitProducerRequest& request) const {
  const absl::string_view id = request.transactional_id;
  if (id.empty() || id.size() > kMaxTransactionalIdBytes) {
    GYRE_LOG_EVERY(WARNING, 10) << "the transactional id " << QuotedForLog(id)
                                << " is refused: an id has 1 to " << kMaxTransactionalIdBytes
                                << " bytes";
    return ErrorCode::kInvalidRequest;
  }
  if (request.timeout_ms <= 0 || request.timeout_ms > context_.config.max_timeout_ms) {
    GYRE_LOG_EVERY(WARNING, 10)
        << "the producer of " << QuotedForLog(id) << " is refused: its transaction.timeout.ms of "
        << request.timeout_ms << " is not between 1 and " << context_.config.max_timeout_ms
        << "; change that setting, or the broker's transaction_max_timeout_ms";
    return ErrorCode::kInvalidTransactionTimeout;
  }
  return ErrorCode::kNone;
}

void TransactionTable::InitProducer(InitProducerRequest request, TransactionAnswer answer) {
  if (const ErrorCode error = CheckInit(request); error != ErrorCode::kNone) return answer({error});
  Entry* const entry = FindEntry(request.transactional_id);
  if (entry == nullptr) return InitNewId(request, std::move(answer));
  const int64_t time_ms = context_.host.wall_time_ms();
  if (JudgeInit(entry->metadata, request).step == Ruling::Step::kFence) {
    if (context_.host.lacks_replicas()) return answer({ErrorCode::kCoordinatorNotAvailable});
    TransactionMetadata fenced = AfterFence(entry->metadata, context_.feature_level(), time_ms);
    // A producer that aborts its own transaction in this way stays the owner.
    if (request.producer.has_value()) fenced.previous_epoch = request.producer->epoch;
    context_.counts.fences.Add(1);
    Store(*entry, std::move(fenced));
    SendMarkers(*entry);
  }
  const Ruling ruling = JudgeInit(entry->metadata, request);
  if (ruling.step != Ruling::Step::kProceed) {
    return AnswerOrWait(*entry, ruling, &TransactionTable::InitProducer, std::move(request),
                        std::move(answer));
  }
  if (!AdmitsWrite(entry->id)) return answer({ErrorCode::kCoordinatorNotAvailable});
  std::optional<TransactionMetadata> next = AfterInit(entry->metadata, request, time_ms);
  if (!next.has_value()) return answer({ErrorCode::kCoordinatorLoadInProgress});
  Store(*entry, std::move(*next));
  Expect(*entry, {});
  Answer(std::move(answer), {.producer = entry->metadata.producer});
}

void TransactionTable::InitNewId(const InitProducerRequest& request, TransactionAnswer answer) {
  const absl::string_view id = request.transactional_id;
  // The producer may have been fenced, and would take the id from a successor that merely pauses.
  if (request.producer.has_value() && MayHaveExpiredEarly()) {
    GYRE_LOG_EVERY(WARNING, 10)
        << "the transactional id " << QuotedForLog(id)
        << " may have expired early for lack of memory, so its producer must "
           "start anew; raise memory_limit_bytes to keep idle ids";
    return Answer(std::move(answer), {ErrorCode::kProducerFenced});
  }
  if (!AdmitsWrite(id)) return answer({ErrorCode::kCoordinatorNotAvailable});
  const std::optional<TransactionMetadata> first =
      AfterInit(TransactionMetadata(), request, context_.host.wall_time_ms());
  if (!first.has_value()) return answer({ErrorCode::kCoordinatorLoadInProgress});

  MakeRoomForNewId();
  const std::string value = EncodeValue(*first);
  if (!context_.counts.memory.AdmitsNewEntry(id) || !FitsRecord(id, value)) {
    return answer({kBeyondTransactionBound});
  }
  WriteRecord(id, value);
  Apply(AddEntry(id), *first);
  Answer(std::move(answer), {.producer = first->producer});
}

// Flink makes an id for each checkpoint. A refusal would stop its jobs until old ids expire.
void TransactionTable::MakeRoomForNewId() {
  // A restored job repeats its checkpoint's commits in order, and fails at an unknown id. The id of
  // an ended transaction must therefore stay until the open ones behind it have timed out.
  const int64_t idle_ms = std::max<int64_t>(kMinIdleMs, context_.config.max_timeout_ms);
  for (int count = 0; count < kMaxExpirationsPerNewId; ++count) {
    if (context_.counts.memory.HasRoomForNewEntry() || !TryExpireOne(idle_ms)) return;
    context_.counts.early_expirations.Add(1);
    GYRE_LOG_EVERY(WARNING, 600) << "transactional ids that have been idle for " << idle_ms
                                 << " ms expire early, to make room for new ids; raise "
                                    "memory_limit_bytes to keep them";
  }
}

// No record tells of an early expiry, so after a restart only the memory in use does.
bool TransactionTable::MayHaveExpiredEarly() const {
  const CoordinatorMemory& memory = context_.counts.memory;
  return context_.counts.early_expirations.value() > 0 ||
         memory.used_bytes() >= memory.share_bytes() / 2;
}

// --- AddPartitionsToTxn.

size_t TransactionTable::max_record_bytes() const {
  return std::min(kMaxRecordBytes, context_.host.max_record_bytes());
}

bool TransactionTable::FitsRecord(absl::string_view transactional_id,
                                  absl::string_view value) const {
  const size_t size_bytes = transactional_id.size() + value.size() + kTransactionRecordSlackBytes;
  const size_t max_bytes = max_record_bytes();
  if (size_bytes <= max_bytes) return true;
  GYRE_LOG_EVERY(WARNING, 10) << "the record of " << QuotedForLog(transactional_id)
                              << " would take " << size_bytes << " bytes, and may take "
                              << max_bytes << "; write to fewer partitions in one transaction"
                              << (max_bytes < kMaxRecordBytes
                                      ? ", or raise max.message.bytes of __transaction_state"
                                      : "");
  return false;
}

bool TransactionTable::AdmitsGrowth(const Entry& entry, const TransactionMetadata& grown) {
  if (grown.partitions.size() > kMaxPartitions) {
    GYRE_LOG_EVERY(WARNING, 10) << "the transaction of " << QuotedForLog(entry.id)
                                << " may not have more than " << kMaxPartitions
                                << " partitions; commit more often";
    return false;
  }
  return context_.counts.memory.AdmitsGrowth(
      entry.id, SizeBytes(entry, grown) - SizeBytes(entry, entry.metadata));
}

bool TransactionTable::IsRecorded(const Entry& entry,
                                  const std::vector<TopicPartition>& partitions) {
  return entry.metadata.state == TransactionState::kOngoing &&
         std::ranges::all_of(partitions, [&](const TopicPartition& partition) {
           return std::ranges::binary_search(entry.expected, partition) ||
                  std::ranges::binary_search(entry.metadata.partitions, partition);
         });
}

std::string TransactionTable::EncodeOngoing(Entry& entry, const TransactionMetadata& ongoing) {
  if (entry.expected.empty()) return EncodeValue(ongoing);
  TransactionMetadata recorded = ongoing;
  recorded.partitions.clear();
  std::ranges::set_union(ongoing.partitions, entry.expected,
                         std::back_inserter(recorded.partitions));
  std::string value = EncodeValue(recorded);
  if (entry.id.size() + value.size() <= max_record_bytes() / kExpectingRecordPart) return value;
  Expect(entry, {});
  return EncodeValue(ongoing);
}

void TransactionTable::AddPartitions(AddPartitionsRequest request, TransactionAnswer answer) {
  Entry* const entry = FindEntry(request.transactional_id);
  if (entry == nullptr) {
    return Answer(std::move(answer), {ErrorForUnknownId(request.transactional_id)});
  }
  const Ruling ruling = JudgeAdd(entry->metadata, request);
  if (ruling.step != Ruling::Step::kProceed) {
    return AnswerOrWait(*entry, ruling, &TransactionTable::AddPartitions, std::move(request),
                        std::move(answer));
  }
  if (!AdmitsWrite(entry->id)) return answer({ErrorCode::kCoordinatorNotAvailable});
  TransactionMetadata grown = AfterAdd(entry->metadata, request, context_.host.wall_time_ms());
  if (!AdmitsGrowth(*entry, grown)) return answer({kBeyondTransactionBound});
  // After a load, version 1 would let a late write into an expected partition.
  if (request.version == TransactionVersion::k1) Expect(*entry, {});
  if (IsRecorded(*entry, request.partitions)) {
    grown.update_time_ms = entry->metadata.update_time_ms;
  } else {
    const std::string value = EncodeOngoing(*entry, grown);
    if (!FitsRecord(entry->id, value)) return answer({kBeyondTransactionBound});
    WriteRecord(entry->id, value);
  }
  Apply(*entry, std::move(grown));
  Answer(std::move(answer), {.producer = entry->metadata.producer});
}

std::vector<ErrorCode> TransactionTable::CheckWrites(const Verification& verification) {
  const absl::string_view id = verification.transactional_id;
  const TransactionMetadata* const metadata = Find(id);
  std::vector<ErrorCode> errors =
      metadata != nullptr ? JudgeWrites(*metadata, verification)
                          : std::vector(verification.partitions.size(), ErrorForUnknownId(id));
  if (std::ranges::count(errors, ErrorCode::kNone) < std::ssize(errors) &&
      !TryConfirmLeadership()) {
    std::ranges::fill(errors, ErrorCode::kCoordinatorNotAvailable);
  }
  return errors;
}

// --- EndTxn, which no bound refuses.

void TransactionTable::EndTransaction(EndTransactionRequest request, TransactionAnswer answer) {
  Entry* const entry = FindEntry(request.transactional_id);
  if (entry == nullptr) {
    return Answer(std::move(answer), {ErrorForUnknownId(request.transactional_id)});
  }
  const Ruling ruling = JudgeEnd(entry->metadata, request);
  if (ruling.step != Ruling::Step::kProceed) {
    return AnswerOrWait(*entry, ruling, &TransactionTable::EndTransaction, std::move(request),
                        std::move(answer));
  }
  if (context_.host.lacks_replicas()) return answer({ErrorCode::kCoordinatorNotAvailable});
  std::optional<TransactionMetadata> prepared =
      AfterEnd(entry->metadata, request, context_.host.wall_time_ms());
  if (!prepared.has_value()) return answer({ErrorCode::kCoordinatorLoadInProgress});
  (request.commits ? context_.counts.commits : context_.counts.aborts).Add(1);
  Store(*entry, std::move(*prepared));
  Expect(*entry, request.version == TransactionVersion::k2 ? entry->metadata.partitions
                                                           : std::vector<TopicPartition>());
  Answer(std::move(answer), {.producer = entry->metadata.next_producer()});
  SendMarkers(*entry);
}

}  // namespace gyre
