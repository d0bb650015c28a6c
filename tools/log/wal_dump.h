// Prints a write-ahead log: its two headers, and the frames and entries that a start would read.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_WAL_DUMP_H_
#define GYRE_TOOLS_LOG_WAL_DUMP_H_

#include <string>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"
#include "tools/log/console.h"
#include "tools/log/file_dump.h"
#include "tools/log/wal_survey.h"

namespace gyre::log_tool {

// Prints everything readable, also behind damage. The result is DATA_LOSS if there was damage.
// `partitions` gives the entries their names.
absl::Status DumpWal(FileSystem& file_system, const std::string& directory,
                     const PartitionsById& partitions, Detail detail, Console& console);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_WAL_DUMP_H_
