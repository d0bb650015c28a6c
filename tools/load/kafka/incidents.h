// The refusals and delays that a run has met and outlived. They explain a verdict, and become
// notes.
//
// Threads: any.
#ifndef GYRE_TOOLS_LOAD_KAFKA_INCIDENTS_H_
#define GYRE_TOOLS_LOAD_KAFKA_INCIDENTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/mutex.h"
#include "proto/wire/error_code.h"

namespace gyre::load {

class Incidents {
 public:
  // `api` is a literal. The first `message` for each error is kept.
  void OnRefused(absl::string_view api, ErrorCode error, absl::string_view message = "");
  // Ignores a time of 0.
  void OnThrottled(absl::string_view api, int32_t throttle_time_ms);

  std::vector<std::string> Notes() const;

 private:
  mutable Mutex mutex_;
  std::map<std::pair<absl::string_view, ErrorCode>, std::string> messages_ ABSL_GUARDED_BY(mutex_);
  std::map<absl::string_view, int32_t> longest_throttles_ms_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_INCIDENTS_H_
