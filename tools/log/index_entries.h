// Reads index files without trusting their order, and compares each entry with the log.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_INDEX_ENTRIES_H_
#define GYRE_TOOLS_LOG_INDEX_ENTRIES_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

struct IndexEntry {
  int64_t offset = 0;
  int64_t value = 0;  // a position or a timestamp
};

// `name` is that of an offset index or a time index. Kafka preallocates its indexes, so entries of
// zeros at the end are left out.
std::vector<IndexEntry> ParseIndex(const FileName& name, absl::string_view bytes);

// DATA_LOSS at the first entry that the whole batches in the first `log_bytes` of `log` contradict.
absl::Status CheckIndex(const FileName& name, absl::string_view bytes, const File& log,
                        int64_t log_bytes);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_INDEX_ENTRIES_H_
