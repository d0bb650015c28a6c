#include "engine/concurrent/notify_batch.h"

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
  if (event_ != nullptr) event_->Notify((count_ + kNotifiesPerWake - 1) / kNotifiesPerWake);
}

void NotifyBatch::NotifyOne(EventCount& event) {
  if (current == nullptr || (current->event_ != nullptr && current->event_ != &event)) {
    return event.NotifyOne();
  }
  current->event_ = &event;
  ++current->count_;
}

}  // namespace gyre
