// Reads a file in large pieces for a caller that looks at a few bytes at a time. After a failed
// read all bytes are zeros, so the caller checks status() once, before it trusts a result.
//
// Threads: one at a time.
// Borrows: the file.
#ifndef GYRE_TOOLS_LOG_FILE_WINDOW_H_
#define GYRE_TOOLS_LOG_FILE_WINDOW_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file.h"

namespace gyre::log_tool {

class FileWindow {
 public:
  explicit FileWindow(const File& file);

  int64_t file_bytes() const { return file_bytes_; }
  const absl::Status& status() const { return status_; }

  // The bytes at `position`, fewer at the end of the file. Valid until the next call.
  absl::string_view At(int64_t position, int64_t size_bytes);
  // Hands out [position, end), which lies inside the file, in pieces of bounded size.
  void ForEachPiece(int64_t position, int64_t end, absl::FunctionRef<void(absl::string_view)> take);

 private:
  const File& file_;
  int64_t file_bytes_ = 0;
  int64_t start_ = 0;
  std::string bytes_;
  absl::Status status_;
};

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_FILE_WINDOW_H_
