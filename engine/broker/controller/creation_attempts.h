// Remembers the latest attempts to create topics for clients that do not wait for the outcome, so
// that a later request can tell the client of a failure. It also spaces those attempts.
//
// Threads: any; locks briefly.
// Invariant: at most kMaxTopics topics are remembered.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_CREATION_ATTEMPTS_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_CREATION_ATTEMPTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class CreationAttempts {
 public:
  static constexpr size_t kMaxTopics = 256;
  static constexpr int64_t kRestMs = 1000;

  // False if the topic, or kMaxTopics others, had an attempt within the last kRestMs.
  bool TryBegin(absl::string_view topic, int64_t now_ms) ABSL_LOCKS_EXCLUDED(mutex_);
  // `failure` is empty for a success. Does nothing for a topic that TryBegin has not seen.
  void End(absl::string_view topic, absl::string_view failure) ABSL_LOCKS_EXCLUDED(mutex_);
  // Empty unless the topic's latest finished attempt has failed.
  std::string LastFailure(absl::string_view topic) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Attempt {
    int64_t begin_ms = 0;
    std::string failure;
  };

  mutable Mutex mutex_;
  std::map<std::string, Attempt, std::less<>> attempts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_CREATION_ATTEMPTS_H_
