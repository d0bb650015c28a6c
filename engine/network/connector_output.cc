#include "engine/network/connector_output.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace gyre {
namespace {

constexpr size_t kMaxParts = 64;

}  // namespace

void ConnectorOutput::Push(std::string bytes) {
  size_bytes_ += bytes.size();
  queue_.push_back(std::move(bytes));
}

const msghdr* ConnectorOutput::Gather() {
  if (batch_.empty()) {
    std::swap(batch_, queue_);
    batch_bytes_ = size_bytes_;
    batch_sent_bytes_ = 0;
  }
  parts_.clear();
  size_t skip_bytes = batch_sent_bytes_;
  auto room_bytes = static_cast<size_t>(lead_.Limit(static_cast<int64_t>(size_bytes_)));
  for (std::string& bytes : batch_) {
    if (skip_bytes >= bytes.size()) {
      skip_bytes -= bytes.size();
      continue;
    }
    if (parts_.size() == kMaxParts || room_bytes == 0) break;
    parts_.push_back({bytes.data() + skip_bytes, std::min(bytes.size() - skip_bytes, room_bytes)});
    room_bytes -= parts_.back().iov_len;
    skip_bytes = 0;
  }
  message_.msg_iov = parts_.data();
  message_.msg_iovlen = parts_.size();
  return &message_;
}

void ConnectorOutput::OnSent(size_t sent_bytes) {
  lead_.OnSend(static_cast<int64_t>(sent_bytes), /*more_follows=*/false);
  batch_sent_bytes_ += sent_bytes;
  size_bytes_ -= sent_bytes;
  if (batch_sent_bytes_ == batch_bytes_) batch_.clear();
}

}  // namespace gyre
