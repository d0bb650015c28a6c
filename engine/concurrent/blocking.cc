#include "engine/concurrent/blocking.h"

#include <utility>

#include "glog/logging.h"

namespace gyre {
namespace {

thread_local Blocking current_blocking = Blocking::kAllowed;

}  // namespace

BlockingScope::BlockingScope(Blocking blocking)
    : outer_(std::exchange(current_blocking, blocking)) {}

BlockingScope::~BlockingScope() { current_blocking = outer_; }

bool MayBlock() { return current_blocking == Blocking::kAllowed; }

void AssertMayBlock(const char* action) {
  DCHECK(MayBlock()) << "a thread that must not block " << action;
}

}  // namespace gyre
