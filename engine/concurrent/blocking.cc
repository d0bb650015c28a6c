#include "engine/concurrent/blocking.h"

#include <utility>

#include "glog/logging.h"

namespace gyre {
namespace {

thread_local Blocking current = Blocking::kAllowed;

}  // namespace

BlockingScope::BlockingScope(Blocking blocking) : outer_(std::exchange(current, blocking)) {}

BlockingScope::~BlockingScope() { current = outer_; }

bool MayBlock() { return current == Blocking::kAllowed; }

void AssertMayBlock(const char* action) {
  DCHECK(MayBlock()) << "a thread that must not block " << action;
}

}  // namespace gyre
