// An open file that has lost a name. Its blocks stay taken until its last descriptor is closed, and
// the thread that closes that descriptor frees them.
//
// Threads: one at a time.
// Owns: a reference to the file, which has a descriptor that is open for writing.
#ifndef GYRE_ENGINE_FS_REMOVED_FILE_H_
#define GYRE_ENGINE_FS_REMOVED_FILE_H_

#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/fs/file.h"

namespace gyre {

class RemovedFile {
 public:
  enum class Users : uint8_t {
    kNone,     // No name, descriptor or mapping of any process leads to the file.
    kReaders,  // Another descriptor or a mapping still does.
    kUnknown,  // The file has another name, or the kernel does not tell.
  };

  explicit RemovedFile(FileRef file) : file_(std::move(file)) {}

  // True also when the kernel does not tell.
  bool HasName() const;
  // On an overlay the answer misses mappings, which hold the file of a layer.
  Users OtherUsers() const;
  // True when the file system has the disk discard the blocks that become free. Never true on
  // an overlay.
  bool IsDiscarded() const;
  // Frees the last `step_count` steps of the file, and returns the size that is left. A step is
  // 4 MiB on a machine with pages of 4 KiB. Precondition: OtherUsers() is kNone.
  absl::StatusOr<int64_t> Shrink(int64_t step_count);

 private:
  FileRef file_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_REMOVED_FILE_H_
