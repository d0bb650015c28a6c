#include "engine/broker/fetch_sessions/fetch_session_cache.h"

#include <iterator>

namespace gyre {
namespace {

// Like kNoSessionEpoch, marks a full fetch and closes the session that the request names.
constexpr int32_t kNewSessionEpoch = 0;
// A session that found no room after its request would be built anew for each fetch. So a new
// implicit session needs this multiple of its estimate, which lacks the names of topic ids.
constexpr int64_t kRoomPerImplicitByte = 3;

constexpr int32_t NextEpoch(int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }
static_assert(NextEpoch(1) == 2 && NextEpoch(INT32_MAX) == 1);

}  // namespace

FetchSessionCache::FetchSessionCache(int32_t max_sessions, int64_t max_bytes, const Clock& clock,
                                     uint64_t seed)
    : max_sessions_(max_sessions), max_bytes_(max_bytes), clock_(clock), random_(seed) {}

FetchSessionCache::~FetchSessionCache() {
  for (auto& [id, slot] : slots_) slot.Unlink();
}

ErrorCode FetchSessionCache::Begin(proto::FetchRequest& request, bool uses_topic_ids,
                                   std::unique_ptr<FetchSession>& session,
                                   absl::string_view principal, int32_t follower_id) {
  if (request.session_epoch == kNoSessionEpoch) {
    Close(request.session_id, principal);
    return ErrorCode::kNone;
  }
  // A session copies the topic's name for each partition, which may far exceed the request.
  const bool can_fit = max_sessions_ > 0 && FetchSession::BytesAddedBy(request) <= max_bytes_;
  if (request.session_epoch == kNewSessionEpoch) {
    Close(request.session_id, principal);
    if (!can_fit) return ErrorCode::kNone;
    session = std::make_unique<FetchSession>(uses_topic_ids, principal, follower_id);
  } else {
    if (!can_fit) Close(request.session_id, principal);
    const ErrorCode error = Borrow(request, uses_topic_ids, session, principal, follower_id);
    if (error != ErrorCode::kNone) return error;
  }
  session->Expand(request);
  return ErrorCode::kNone;
}

void FetchSessionCache::Finish(std::unique_ptr<FetchSession> session,
                               proto::FetchResponse& response) {
  session->Trim(response);
  const Size size = {session->partition_count(), session->size_bytes()};
  std::vector<std::unique_ptr<FetchSession>> removed;
  MutexLock lock(mutex_);
  const int64_t now_ms = clock_.NowMs();
  Slot* const slot = session->id() == kNoFetchSession
                         ? Admit(size, session->follower_id() >= 0, now_ms)
                         : Readmit(session->id(), size);
  Uncount(session->id());
  removed.swap(removed_);
  response.session_id = slot == nullptr ? kNoFetchSession : slot->id;
  if (slot == nullptr) return;
  if (session->id() == kNoFetchSession) slot->principal = session->principal();
  session->set_id(slot->id);
  slot->session = std::move(session);
  Resize(*slot, size);
  Touch(*slot, now_ms);
  ShrinkImplicit(now_ms, removed);
}

std::unique_ptr<FetchSession> FetchSessionCache::BeginImplicit(proto::FetchRequest& request,
                                                               bool uses_topic_ids,
                                                               absl::string_view principal,
                                                               const FetchSession::Reader& reader,
                                                               bool may_create) {
  if (max_sessions_ == 0) return nullptr;
  const int64_t bytes = FetchSession::BytesAddedBy(request);
  std::unique_ptr<FetchSession> session;
  {
    MutexLock lock(mutex_);
    session = implicit_.Take(reader);
    const int64_t needed_bytes = session == nullptr ? kRoomPerImplicitByte * bytes : bytes;
    if (!HasRoom(needed_bytes, /*is_of_follower=*/false)) return nullptr;
  }
  // Another user's connection may have had the port before.
  if (session == nullptr || session->principal() != principal) {
    if (!may_create) return nullptr;
    session = std::make_unique<FetchSession>(uses_topic_ids, principal, reader);
  }
  return session->TryReduce(request) ? std::move(session) : nullptr;
}

void FetchSessionCache::FinishImplicit(std::unique_ptr<FetchSession> session) {
  ImplicitSessions::Dropped dropped;
  MutexLock lock(mutex_);
  const int64_t now_ms = clock_.NowMs();
  implicit_.Put(std::move(session), now_ms, dropped);
  ShrinkImplicit(now_ms, dropped);
}

void FetchSessionCache::ShrinkImplicit(int64_t now_ms, ImplicitSessions::Dropped& dropped) {
  implicit_.Shrink(max_bytes_ - total_.bytes, now_ms - kEvictionAgeMs, dropped);
}

void FetchSessionCache::Close(int32_t id, absl::string_view principal) {
  if (id == kNoFetchSession) return;
  std::vector<std::unique_ptr<FetchSession>> removed;
  MutexLock lock(mutex_);
  Slot* const slot = Find(id);
  if (slot != nullptr && slot->principal == principal) Remove(*slot);
  removed.swap(removed_);
}

ErrorCode FetchSessionCache::Borrow(const proto::FetchRequest& request, bool uses_topic_ids,
                                    std::unique_ptr<FetchSession>& session,
                                    absl::string_view principal, int32_t follower_id) {
  MutexLock lock(mutex_);
  Slot* const slot = Find(request.session_id);
  if (slot == nullptr || slot->principal != principal) return ErrorCode::kFetchSessionIdNotFound;
  // A client moves to the next epoch when it has the answer, so no epoch is valid before that.
  if (slot->session == nullptr || slot->next_epoch != request.session_epoch) {
    return ErrorCode::kInvalidFetchSessionEpoch;
  }
  if (slot->session->follower_id() != follower_id) return ErrorCode::kFetchSessionIdNotFound;
  if (slot->session->uses_topic_ids() != uses_topic_ids)
    return ErrorCode::kFetchSessionTopicIdError;
  slot->next_epoch = NextEpoch(slot->next_epoch);
  Touch(*slot, clock_.NowMs());
  session = std::move(slot->session);
  return ErrorCode::kNone;
}

FetchSessionCache::Slot* FetchSessionCache::Admit(Size size, bool is_of_follower, int64_t now_ms) {
  if (size.bytes > max_bytes_) return nullptr;
  while (std::ssize(slots_) >= max_sessions_ || !HasRoom(size.bytes, is_of_follower)) {
    Slot* victim = ChooseVictim(size, now_ms);
    if (victim == nullptr && is_of_follower) victim = FindConsumer();
    if (victim == nullptr) return nullptr;
    Remove(*victim);
    ++eviction_count_;
  }
  int32_t id = kNoFetchSession;
  while (id == kNoFetchSession || slots_.contains(id) || ended_bytes_.contains(id))
    id = static_cast<int32_t>(random_.Below(INT32_MAX));
  Slot& slot = slots_[id];
  slot.id = id;
  slot.is_of_follower = is_of_follower;
  slot.created_ms = now_ms;
  return &slot;
}

FetchSessionCache::Slot* FetchSessionCache::Readmit(int32_t id, Size size) {
  Slot* const slot = Find(id);
  // The session may have been closed or evicted while it was borrowed.
  if (slot == nullptr || slot->session != nullptr) return nullptr;
  const int64_t added_bytes = size.bytes - slot->size.bytes;
  while (slot->is_of_follower && size.bytes <= max_bytes_ && !HasRoom(added_bytes, true)) {
    Slot* const victim = FindConsumer();
    if (victim == nullptr) break;
    Remove(*victim);
    ++eviction_count_;
  }
  const bool fits = added_bytes <= 0 || HasRoom(added_bytes, slot->is_of_follower);
  if (fits && size.partitions > 0) return slot;
  if (!fits) ++eviction_count_;
  Remove(*slot);
  return nullptr;
}

FetchSessionCache::Slot* FetchSessionCache::ChooseVictim(Size size, int64_t now_ms) {
  Slot* const idlest = by_use_.front();
  if (idlest != nullptr && now_ms - idlest->used_ms > kEvictionAgeMs) return idlest;
  if (old_by_size_.empty()) return nullptr;
  const auto [partitions, id] = *old_by_size_.begin();
  return partitions < size.partitions ? Find(id) : nullptr;
}

FetchSessionCache::Slot* FetchSessionCache::FindConsumer() {
  Slot* slot = by_use_.front();
  while (slot != nullptr && slot->is_of_follower) slot = by_use_.Next(slot);
  return slot;
}

bool FetchSessionCache::HasRoom(int64_t bytes, bool is_of_follower) const {
  return total_.bytes - (is_of_follower ? ended_total_bytes_ : 0) + bytes <= max_bytes_;
}

FetchSessionCache::Slot* FetchSessionCache::Find(int32_t id) {
  const auto found = slots_.find(id);
  return found == slots_.end() ? nullptr : &found->second;
}

void FetchSessionCache::Touch(Slot& slot, int64_t now_ms) {
  slot.used_ms = now_ms;
  slot.Unlink();
  by_use_.PushBack(&slot);
  if (!slot.is_of_follower && now_ms - slot.created_ms > kEvictionAgeMs)
    old_by_size_.insert({slot.size.partitions, slot.id});
}

void FetchSessionCache::Resize(Slot& slot, Size size) {
  if (size.partitions != slot.size.partitions) old_by_size_.erase({slot.size.partitions, slot.id});
  total_.partitions += size.partitions - slot.size.partitions;
  total_.bytes += size.bytes - slot.size.bytes;
  slot.size = size;
}

void FetchSessionCache::Remove(Slot& slot) {
  old_by_size_.erase({slot.size.partitions, slot.id});
  if (slot.session == nullptr) {
    ended_bytes_[slot.id] = slot.size.bytes;
    ended_total_bytes_ += slot.size.bytes;
    Resize(slot, {.bytes = slot.size.bytes});
  } else {
    removed_.push_back(std::move(slot.session));
    Resize(slot, {});
  }
  slot.Unlink();
  slots_.erase(slots_.find(slot.id));
}

void FetchSessionCache::Uncount(int32_t id) {
  const auto node = ended_bytes_.extract(id);
  if (node.empty()) return;
  total_.bytes -= node.mapped();
  ended_total_bytes_ -= node.mapped();
}

void FetchSessionCache::Collect(MetricSink& sink) {
  MutexLock lock(mutex_);
  sink.Gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions",
             "Fetch sessions in the cache.", "", static_cast<double>(slots_.size()));
  sink.Gauge("kafka_server_fetchsessioncache_numincrementalfetchpartitionscached",
             "Partitions of all fetch sessions.", "", static_cast<double>(total_.partitions));
  sink.Counter("kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total",
               "Fetch sessions that were ended because the cache was full.", "",
               static_cast<double>(eviction_count_));
  sink.Gauge("gyre_fetch_session_cache_bytes", "Memory of the partitions of all fetch sessions.",
             "", static_cast<double>(total_.bytes));
  sink.Gauge("gyre_fetch_implicit_session_bytes",
             "Memory of the implicit fetch sessions that lie between two requests.", "",
             static_cast<double>(implicit_.size_bytes()));
}

}  // namespace gyre
