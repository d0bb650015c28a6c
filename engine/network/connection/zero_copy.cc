#include "engine/network/connection/zero_copy.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "glog/logging.h"

namespace gyre {

using uring::Completion;
using uring::OpKind;
using uring::Token;

namespace {

// The kernel charges a whole page for each small part. A receiver on this machine sees that charge
// and shrinks its window below one segment, which stalls the connection (decision 0038). A single
// header between large parts does no harm.
bool IsScattered(const iovec* parts, int count, int64_t min_bytes) {
  const auto are_small = [min_bytes](const iovec& first, const iovec& second) {
    return std::cmp_less(std::max(first.iov_len, second.iov_len), min_bytes);
  };
  return std::adjacent_find(parts, parts + count, are_small) != parts + count;
}

}  // namespace

ZeroCopySends::ZeroCopySends(uring::Ring& ring, const SlabPool& slab,
                             const ProcessorOptions& options, NetworkMetrics& metrics)
    : ring_(ring),
      slab_(slab),
      options_(options.connection),
      metrics_(metrics),
      available_(ring.send_zero_copy_available() && ring.zero_copy_is_reported()) {}

bool ZeroCopySends::ShouldUse(const ConnectionSlot& slot, int64_t bytes) const {
  // A migration waits for pinned bytes, and pushes could pin new bytes for ever.
  if (slot.connection.linked() && slot.connection.migrating()) return false;
  const int64_t min_bytes = options_.zero_copy_min_bytes;
  const int64_t max_bytes = options_.zero_copy_max_pinned_bytes;
  return available_ && min_bytes >= 0 && bytes >= min_bytes && bytes > 0 && !slot.zero_copy_off &&
         bytes <= max_bytes / kConnectionShare - slot.zero_copy_pinned_bytes;
}

bool ZeroCopySends::ShouldUse(const ConnectionSlot& slot, const iovec* parts, int count,
                              int64_t bytes) const {
  if (!ShouldUse(slot, bytes) || IsScattered(parts, count, options_.zero_copy_min_bytes)) {
    return false;
  }
  const int64_t max_bytes = options_.zero_copy_max_pinned_bytes;
  return slot.output.GatheredBufferBytes(count) <=
         std::min(max_bytes - held_bytes_,
                  max_bytes / kConnectionHeldShare - slot.zero_copy_held_bytes);
}

void ZeroCopySends::Start(ConnectionSlot& slot, const iovec* parts, int count, int64_t bytes,
                          const msghdr* message, bool more_follows) {
  if (free_.empty()) {
    const auto made = static_cast<uint32_t>(records_.size());
    records_.push_back(std::make_unique<Record>(made));
    records_.back()->buffers.reserve(kGatherParts);
    free_.reserve(records_.capacity());
    free_.push_back(made);
  }
  const uint32_t index = free_.back();
  free_.pop_back();
  Record& record = *records_[index];
  record.slot = &slot;
  record.bytes = bytes;
  ++record.generation;
  slot.output.HoldGathered(count, &record.buffers);
  record.held_bytes = slot.output.GatheredBufferBytes(count);
  slot.zero_copy_held_bytes += static_cast<uint32_t>(record.held_bytes);
  held_bytes_ += record.held_bytes;
  slot.zero_copy_record = index;
  slot.zero_copy_pinned_bytes += static_cast<uint32_t>(bytes);
  pinned_bytes_ += bytes;
  slot.connection.OnZeroCopyPinned();
  metrics_.zero_copy_sends.Increment();
  metrics_.zero_copy_pinned_bytes.Add(bytes);
  metrics_.zero_copy_held_bytes.Add(record.held_bytes);

  const Token token{OpKind::kSendZeroCopy, index, record.generation};
  if (message != nullptr) {
    ring_.SendMessageZeroCopy(token, slot.fd, message, more_follows);
    return;
  }
  const char* const from = static_cast<const char*>(parts[0].iov_base);
  const size_t size_bytes = parts[0].iov_len;
  ring_.SendZeroCopy(token, slot.fd, from, size_bytes,
                     slab_registered_ ? slab_.RegisteredIndex(from, size_bytes) : -1, more_follows);
}

ZeroCopySends::Record* ZeroCopySends::Find(const Token& token) {
  if (token.slot >= records_.size()) return nullptr;
  Record& record = *records_[token.slot];
  return record.slot != nullptr && record.generation == token.generation ? &record : nullptr;
}

ConnectionSlot* ZeroCopySends::SlotOf(const Completion& completion) {
  const Record* record = Find(completion.token);
  return record == nullptr ? nullptr : record->slot;
}

bool ZeroCopySends::IsShort(const Completion& completion) {
  return completion.result.bytes() < Find(completion.token)->bytes;
}

bool ZeroCopySends::OnSent(const Completion& completion) {
  Record& record = *Find(completion.token);
  ConnectionSlot& slot = *record.slot;
  // The next send pins the rest again.
  Unpin(record, record.bytes - completion.result.bytes());
  // No notification follows: nothing was pinned in the end.
  if (!completion.more) Free(record);
  const int error = completion.result.error();
  // The socket cannot, or the limit of locked memory is reached: as if it had not
  // been tried.
  if (error != EOPNOTSUPP && error != ENOMEM && error != ENOBUFS) return false;
  slot.zero_copy_off = true;
  return true;
}

void ZeroCopySends::OnNotification(const Completion& completion) {
  Record& record = *Find(completion.token);
  ConnectionSlot& slot = *record.slot;
  // The kernel also reports a copy for a send that took no byte, as into a full socket.
  if (record.bytes == 0) return Free(record);
  if (completion.zero_copy_copied) {
    metrics_.zero_copy_copied.Increment();
    if (!slot.zero_copy_off) slot.zero_copy_off = ++slot.zero_copy_copied >= kMaxCopied;
  } else {
    slot.zero_copy_copied = -kToleratedCopied;
  }
  Free(record);
}

void ZeroCopySends::Unpin(Record& record, int64_t bytes) {
  if (bytes == 0) return;
  record.bytes -= bytes;
  record.slot->zero_copy_pinned_bytes -= static_cast<uint32_t>(bytes);
  pinned_bytes_ -= bytes;
  metrics_.zero_copy_pinned_bytes.Add(-bytes);
}

void ZeroCopySends::Free(Record& record) {
  Unpin(record, record.bytes);
  ConnectionSlot& slot = *std::exchange(record.slot, nullptr);
  slot.connection.OnZeroCopyReleased();
  slot.zero_copy_held_bytes -= static_cast<uint32_t>(record.held_bytes);
  held_bytes_ -= record.held_bytes;
  metrics_.zero_copy_held_bytes.Add(-record.held_bytes);
  record.buffers.clear();
  free_.push_back(record.index);
}

void ZeroCopySends::Cancel(ConnectionSlot& slot) {
  const Record& record = *records_[slot.zero_copy_record];
  DCHECK(record.slot == &slot);
  slot.connection.OnOperationSubmitted();
  ring_.Cancel(slot.TokenFor(OpKind::kCancel, Operation::kSend),
               Token{OpKind::kSendZeroCopy, slot.zero_copy_record, record.generation});
}

}  // namespace gyre
