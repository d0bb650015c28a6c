// The zeros that may follow the batches of a log's last segment. A direct write fills its last
// page with zeros, and a buffered write of a busy log fills its last folio (decision 0091).
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_PADDING_H_
#define GYRE_ENGINE_STORAGE_DIRECT_PADDING_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "engine/base/round_up.h"
#include "engine/fs/file.h"

namespace gyre {

// The largest folio that the kernel takes from a CPU's own list of free pages.
inline constexpr int32_t kPaddedFolioBytes = 32 << 10;

constexpr int64_t PaddedEnd(int64_t end) { return RoundUp(end, File::kPageBytes); }

// The end of a file that a crash may have left padded.
struct FileEnd {
  // The bytes from here on are zeros, and few enough to be padding. A batch may end among them.
  int64_t zeros_position = 0;
  // The file's end without its whole pages of such zeros. A kill interrupts a write between two
  // pages, so a damaged batch that crosses this position may be unfinished.
  int64_t written_end = 0;
};

absl::StatusOr<FileEnd> ReadFileEnd(const File& file, int64_t file_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_PADDING_H_
