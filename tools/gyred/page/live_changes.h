// Remembers the flags that were set over HTTP, since a restart loses their values.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_PAGE_LIVE_CHANGES_H_
#define GYRE_TOOLS_GYRED_PAGE_LIVE_CHANGES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "engine/admin/admin_source.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class LiveChanges {
 public:
  // `before` and `after` list all flags around a successful change of the flag `name`.
  void Record(absl::string_view name, const std::vector<AdminFlag>& before,
              const std::vector<AdminFlag>& after);
  // "--name=value" for each change that was neither undone nor replaced by a stored config.
  std::vector<std::string> InForce(const std::vector<AdminFlag>& flags);

 private:
  struct Change {
    std::string from;
    std::string to;
  };

  Mutex mutex_;
  std::map<std::string, Change> by_name_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_LIVE_CHANGES_H_
