// Reads the entries of a data directory's write-ahead log, oldest first, without the retired ones.
// The entries end at the first frame that is torn or missing, unless an intact later frame shows
// that no crash explains the gap. The reader changes nothing, and holds one frame in memory.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_READER_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_READER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/file.h"
#include "engine/fs/file_system.h"
#include "engine/storage/wal/retired_entries.h"
#include "engine/storage/wal/wal_format.h"

namespace gyre::wal {

// The facts about a file besides its entries. A missing file reads as a closed one.
struct Contents {
  Header header;
  uint64_t end_entry = 0;  // the number after the last entry
  RetiredEntries retired;
  // A sentence for each damage that may have cost entries.
  std::vector<std::string> damage;
};

// `entry` is valid during the call. `frame_position` is the place of its frame in the file.
using EntryVisitor = absl::FunctionRef<void(const Entry& entry, int64_t frame_position)>;

// Fails for a read error, a damaged list of retired entries and a file of a later release.
absl::StatusOr<Contents> ReadEntries(FileSystem& file_system, const std::string& directory,
                                     EntryVisitor visit);

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_READER_H_
