// The program's output. Keys, values and file names come from strangers, so no byte outside
// printable ASCII reaches a terminal.
//
// Threads: one at a time.
// Borrows: the streams and the clock.
#ifndef GYRE_TOOLS_LOG_CONSOLE_H_
#define GYRE_TOOLS_LOG_CONSOLE_H_

#include <cstdint>
#include <ostream>

#include "absl/strings/string_view.h"
#include "engine/base/clock.h"

namespace gyre::log_tool {

class Console {
 public:
  // Messages are always escaped, results only if `escapes_results`.
  Console(std::ostream& results, std::ostream& messages, const Clock& clock, bool escapes_results);

  void Print(absl::string_view line);
  void Complain(absl::string_view line);
  // Drops the line unless two seconds have passed since the start and the last progress line.
  void MaybeShowProgress(absl::string_view line);

 private:
  std::ostream& results_;
  std::ostream& messages_;
  const Clock& clock_;
  const bool escapes_results_;
  int64_t last_progress_ns_;
};

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_CONSOLE_H_
