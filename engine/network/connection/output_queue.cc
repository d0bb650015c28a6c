#include "engine/network/connection/output_queue.h"

#include <algorithm>
#include <utility>

#include "glog/logging.h"

namespace gyre {

void OutputQueue::Push(ConnectionRequest* request) {
  request->next_in_order = nullptr;
  request->previous_in_order = last_;
  if (last_ != nullptr) {
    last_->next_in_order = request;
  } else {
    first_ = request;
  }
  last_ = request;
  if (first_unready_ == nullptr) first_unready_ = request;
}

void OutputQueue::TellPeerFinished() {
  for (ConnectionRequest* next = first_unready_; next != nullptr; next = next->next_in_order) {
    if (!next->ready) next->OnPeerFinished();
  }
}

ConnectionRequest* OutputQueue::LastBeforePush(uint64_t number) const {
  ConnectionRequest* next = first_unready_;
  while (next != nullptr && (next->is_parcel || next->RepliedBeforePush(number))) {
    next = next->next_in_order;
  }
  if (next == nullptr) return last_;
  return next == first_ ? nullptr : next->previous_in_order;
}

void OutputQueue::InsertAfter(ConnectionRequest* previous, ConnectionRequest* batch) {
  ConnectionRequest* const next =
      std::exchange(previous == nullptr ? first_ : previous->next_in_order, batch);
  (next == nullptr ? last_ : next->previous_in_order) = batch;
  batch->previous_in_order = previous;
  batch->next_in_order = next;
  if (first_unready_ == next) first_unready_ = batch;
}

int32_t OutputQueue::MarkReady(ConnectionRequest* request) {
  request->ready = true;
  int32_t count = 0;
  while (first_unready_ != nullptr && first_unready_->ready) {
    first_unready_ = first_unready_->next_in_order;
    ++count;
  }
  return count;
}

int OutputQueue::Gather(iovec* parts, int max_parts, int64_t max_bytes, int64_t* bytes,
                        bool* more_follows) {
  *bytes = 0;
  *more_follows = false;
  int count = 0;
  uint32_t index = part_;
  int64_t offset = part_offset_;
  for (ConnectionRequest* request = first_; request != first_unready_;
       request = request->next_in_order) {
    if (request->response_kind() == ResponseKind::kCloseConnection) return count;
    auto& list = request->response().parts();
    for (; index < list.size(); ++index) {
      const Buffer* buffer = std::get_if<Buffer>(&list[index]);
      if (buffer == nullptr || count == max_parts || *bytes >= max_bytes) {
        *more_follows = true;
        return count;
      }
      const int64_t left = buffer->size_bytes() - offset;
      const int64_t take = std::min(left, max_bytes - *bytes);
      parts[count].iov_base = buffer->data() + offset;
      parts[count].iov_len = static_cast<size_t>(take);
      *bytes += take;
      offset = 0;
      ++count;
      if (take < left) {
        *more_follows = true;
        return count;
      }
    }
    index = 0;
  }
  return count;
}

template <typename Visit>
void OutputQueue::ForEachGathered(int count, Visit visit) const {
  uint32_t index = part_;
  for (ConnectionRequest* request = first_; count > 0; request = request->next_in_order) {
    const auto& list = request->response().parts();
    for (; index < list.size() && count > 0; ++index, --count) {
      visit(request->response(), std::get<Buffer>(list[index]));
    }
    index = 0;
  }
}

void OutputQueue::HoldGathered(int count, std::vector<Buffer>* out) const {
  ForEachGathered(count,
                  [out](const NetworkSend&, const Buffer& buffer) { out->push_back(buffer); });
}

int64_t OutputQueue::GatheredBufferBytes(int count) const {
  int64_t bytes = 0;
  const BufferBlock* counted = nullptr;
  ForEachGathered(count, [&](const NetworkSend& response, const Buffer& buffer) {
    if (buffer.block() == nullptr || response.IsCached(buffer)) {
      bytes += buffer.size_bytes();
    } else if (std::exchange(counted, buffer.block()) != buffer.block()) {
      bytes += counted->capacity_bytes;
    }
  });
  return bytes;
}

bool OutputQueue::more_after_part() const {
  if (part_ + 1 < first_->response().parts().size()) return true;
  const ConnectionRequest* next = first_->next_in_order;
  return next != first_unready_ && next->response_kind() == ResponseKind::kSend &&
         !next->response_empty();
}

void OutputQueue::InsertBeforeSlice(Buffer bytes) {
  auto& list = front_parts();
  FileSlice& slice = std::get<FileSlice>(list[part_]);
  const int64_t used = part_offset_ + bytes.size_bytes();
  DCHECK_LE(used, slice.size_bytes);
  slice.position += used;
  slice.size_bytes -= used;
  part_offset_ = 0;
  if (slice.size_bytes == 0) {
    list[part_] = std::move(bytes);
  } else if (part_ > 0) {
    // In the place of one that has left.
    list[--part_] = std::move(bytes);
  } else {
    list.insert(list.begin(), std::move(bytes));
  }
}

void OutputQueue::Advance(int64_t bytes) {
  auto& list = front_parts();
  while (bytes > 0) {
    if (part_ == list.size()) {
      carried_bytes_ += static_cast<int32_t>(bytes);
      return;
    }
    const int64_t left = NetworkSend::SizeOf(list[part_]) - part_offset_;
    const int64_t take = std::min(left, bytes);
    bytes -= take;
    part_offset_ += take;
    if (take < left) return;
    list[part_] = Buffer();
    part_offset_ = 0;
    ++part_;
  }
}

void OutputQueue::TrimFront() {
  auto& list = front_parts();
  list.erase(list.begin(), list.begin() + std::exchange(part_, 0));
  const int64_t bytes = std::exchange(part_offset_, 0);
  if (bytes == 0) return;
  if (Buffer* buffer = std::get_if<Buffer>(&list.front())) {
    return buffer->RemovePrefix(static_cast<uint32_t>(bytes));
  }
  FileSlice& slice = std::get<FileSlice>(list.front());
  slice.position += bytes;
  slice.size_bytes -= bytes;
}

void OutputQueue::Remove(ConnectionRequest* request) {
  ConnectionRequest* const next = request->next_in_order;
  request->previous_in_order->next_in_order = next;
  (next == nullptr ? last_ : next->previous_in_order) = request->previous_in_order;
}

void OutputQueue::RemoveFrom(ConnectionRequest* request) {
  last_ = request == first_ ? nullptr : request->previous_in_order;
  (last_ == nullptr ? first_ : last_->next_in_order) = nullptr;
  if (first_unready_ == request) first_unready_ = nullptr;
}

ConnectionRequest* OutputQueue::Pop() {
  ConnectionRequest* request = first_;
  first_ = request->next_in_order;
  if (first_unready_ == request) first_unready_ = first_;
  if (first_ == nullptr) last_ = nullptr;
  part_ = 0;
  part_offset_ = 0;
  if (const int64_t carried = std::exchange(carried_bytes_, 0); carried > 0) Advance(carried);
  return request;
}

void OutputQueue::CheckInvariants(int32_t request_count, int32_t ready_count) const {
  const ConnectionRequest* previous = nullptr;
  bool is_ready = true;
  for (const ConnectionRequest* entry = first_; entry != nullptr; entry = entry->next_in_order) {
    CHECK(previous == nullptr || entry->previous_in_order == previous);
    CHECK(!is_ready || entry->ready == (entry != first_unready_));
    is_ready = is_ready && entry->ready;
    if (is_ready) --ready_count;
    if (!entry->is_parcel) --request_count;
    previous = entry;
  }
  CHECK(previous == last_ && is_ready == (first_unready_ == nullptr));
  CHECK(request_count == 0 && ready_count == 0)
      << "the queue lacks " << request_count << " requests and " << ready_count << " ready entries";
  CHECK(front() != nullptr || (part_ == 0 && part_offset_ == 0));
  CHECK_EQ(carried_bytes_, 0) << "a response that has left is still in the queue";
}

}  // namespace gyre
