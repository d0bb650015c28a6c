// Marks the stretches in which a thread must not wait for a disk, because it serves other
// connections too. Code that waits calls AssertMayBlock first, so a debug build finds every path
// from such a stretch to a wait.
//
// Threads: each thread has its own state. A thread may block until a scope says otherwise.
#ifndef GYRE_ENGINE_CONCURRENT_BLOCKING_H_
#define GYRE_ENGINE_CONCURRENT_BLOCKING_H_

#include <cstdint>

namespace gyre {

enum class Blocking : uint8_t { kAllowed, kForbidden };

// Sets the calling thread's state until the scope ends. Scopes nest, and the innermost counts.
class BlockingScope {
 public:
  explicit BlockingScope(Blocking blocking);
  ~BlockingScope();
  BlockingScope(const BlockingScope&) = delete;
  BlockingScope& operator=(const BlockingScope&) = delete;

 private:
  const Blocking outer_;
};

// Valid in every build, for code that has a way around a wait.
bool MayBlock();
// Ends a debug build unless MayBlock(). `action` continues "the thread ...": "syncs a file".
void AssertMayBlock(const char* action);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_BLOCKING_H_
