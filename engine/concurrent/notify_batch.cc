#include "engine/concurrent/notify_batch.h"

#include <algorithm>
#include <utility>

namespace gyre {
namespace {

// A woken thread goes on until nothing is left, and a wake costs as much as a few small tasks.
constexpr uint32_t kNotifiesPerWake = 4;

thread_local NotifyBatch* current = nullptr;

}  // namespace

NotifyBatch::NotifyBatch() : outer_(std::exchange(current, this)) {}

NotifyBatch::~NotifyBatch() {
  current = outer_;
  for (const std::function<void()>* wake : wakes_) (*wake)();
  if (event_ != nullptr) event_->Notify((count_ + kNotifiesPerWake - 1) / kNotifiesPerWake);
}

void NotifyBatch::NotifyOne(EventCount& event) {
  if (current == nullptr || (current->event_ != nullptr && current->event_ != &event)) {
    return event.NotifyOne();
  }
  current->event_ = &event;
  ++current->count_;
}

void NotifyBatch::Wake(const std::function<void()>& wake) {
  if (current == nullptr) return wake();
  if (std::ranges::count(current->wakes_, &wake) == 0) current->wakes_.push_back(&wake);
}

}  // namespace gyre
