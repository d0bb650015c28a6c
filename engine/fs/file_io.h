// Asynchronous file operations, carried out by one thread that owns a ring
// (uring/file_ring.h) or by the simulated disk. Their main uses are the
// writes of the write-ahead log and the fdatasync of segments.
//
// Threads: Submit from any; on_done runs on the I/O thread and must not block
// (it marks something complete and posts it elsewhere).
#ifndef GYRE_ENGINE_FS_FILE_IO_H_
#define GYRE_ENGINE_FS_FILE_IO_H_

#include <sys/uio.h>

#include <cstdint>
#include <memory>

#include "engine/base/io_result.h"
#include "engine/concurrent/mpsc_queue.h"
#include "engine/fs/file.h"

namespace gyre {

// One operation; owned by the caller, who keeps it and what it points to alive
// until on_done. Reusable afterwards.
struct FileOperation : MpscNode {
  // kWriteDurably has one part, and the bytes that it reports are on the disk.
  enum class Kind : uint8_t { kRead, kWrite, kSync, kWriteDurably };

  Kind kind = Kind::kSync;
  FileRef file;
  int64_t position = 0;          // not kSync
  const iovec* parts = nullptr;  // not kSync
  int part_count = 0;
  IoResult result;  // bytes, or the error; short results happen
  void (*on_done)(FileOperation* operation) = nullptr;
  void* context = nullptr;
  // May be null. For kWriteDurably: memory that holds the part, and stays mapped for as long as the
  // pointer is held. A ring registers the first arena that it meets, and keeps the pointer.
  std::shared_ptr<const iovec> arena;
  // For kWriteDurably: a processor that submits the operation may use its own ring, and then runs
  // on_done too (uring/inline_writer.h).
  bool may_be_inline = false;
  // For kSync, unless 0: only this many bytes at the file's start need to become durable.
  int64_t prefix_bytes = 0;
  // For kWriteDurably: asks for a plain write and an fdatasync (uring/durable_write.h). A ring
  // that uses RWF_DSYNC all the same clears the field.
  bool has_separate_sync = false;
};

// Performs `operation` on this thread, which waits for the disk. Does not call on_done.
IoResult CarryOut(const FileOperation& operation);

class FileIo {
 public:
  virtual ~FileIo() = default;
  virtual void Submit(FileOperation* operation) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_FILE_IO_H_
