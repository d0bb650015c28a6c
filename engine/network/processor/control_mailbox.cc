#include "engine/network/processor/control_mailbox.h"

#include <chrono>

namespace gyre {

bool ConnectionList::full() const {
  MutexLock lock(mutex_);
  return connections_.size() >= max_count_;
}

void ConnectionList::Add(ConnectionInfo connection) {
  MutexLock lock(mutex_);
  if (connections_.size() < max_count_) connections_.push_back(std::move(connection));
}

void ConnectionList::AwaitOneMore() {
  MutexLock lock(mutex_);
  ++pending_;
}

void ConnectionList::OnProcessorDone() {
  MutexLock lock(mutex_);
  if (--pending_ == 0) done_.NotifyAll();
}

std::vector<ConnectionInfo> ConnectionList::Await(int64_t timeout_ms) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  MutexLock lock(mutex_);
  while (pending_ > 0) {
    const int64_t left_ns = (deadline - std::chrono::steady_clock::now()).count();
    if (left_ns <= 0) break;
    done_.WaitFor(mutex_, left_ns);
  }
  return std::move(connections_);
}

void ControlMailbox::Post(Posted orders) {
  MutexLock lock(mutex_);
  if (orders.options.has_value()) posted_.options = orders.options;
  for (auto& list : orders.lists) posted_.lists.push_back(std::move(list));
  posted_.drain |= orders.drain;
  posted_.close_all |= orders.close_all;
  if (orders.rebalance_to != nullptr) posted_.rebalance_to = orders.rebalance_to;
  if (orders.retire_to != nullptr) posted_.retire_to = orders.retire_to;
  posted_flag_.store(true, std::memory_order_seq_cst);
}

ControlMailbox::Posted ControlMailbox::Take() {
  MutexLock lock(mutex_);
  posted_flag_.store(false, std::memory_order_seq_cst);
  return std::exchange(posted_, Posted());
}

}  // namespace gyre
