#include "engine/fs/write_plug.h"

#include <algorithm>
#include <utility>

#include "engine/concurrent/blocking.h"
#include "glog/logging.h"

namespace gyre {
namespace {

thread_local WritePlug* plug_of_thread = nullptr;

}  // namespace

WritePlug::WritePlug(const Clock& clock) : clock_(clock) {
  DCHECK(plug_of_thread == nullptr);
  plug_of_thread = this;
}

WritePlug::~WritePlug() {
  plug_of_thread = nullptr;
  Flush();
}

bool WritePlug::TryHold(std::shared_ptr<Writer> writer, int64_t write_ns) {
  WritePlug* const plug = plug_of_thread;
  if (plug == nullptr) return false;
  if (plug->writer_ != nullptr) return plug->writer_ == writer;
  plug->writer_ = std::move(writer);
  plug->hold_ns_ = std::min(write_ns, kMaxHoldNs);
  return true;
}

void WritePlug::Flush() {
  if (writer_ == nullptr) return;
  deadline_ns_.reset();
  const BlockingScope scope(Blocking::kForbidden);
  std::exchange(writer_, nullptr)->OnUnplugged();
}

bool WritePlug::IsOverdue() {
  const int64_t now_ns = clock_.NowNs();
  if (deadline_ns_.has_value()) return now_ns >= *deadline_ns_;
  deadline_ns_ = now_ns + hold_ns_;
  return false;
}

}  // namespace gyre
