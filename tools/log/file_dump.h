// Prints one file in the lines of Apache Kafka's kafka-dump-log.sh, so that scripts written for
// that tool keep working.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_FILE_DUMP_H_
#define GYRE_TOOLS_LOG_FILE_DUMP_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file_system.h"
#include "tools/log/console.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

// Each level includes the levels before it.
enum class Detail : uint8_t { kSegments, kBatches, kRecords, kData };

// Prints everything readable, also behind damage. The result is DATA_LOSS if there was damage.
absl::Status DumpFile(FileSystem& file_system, const std::string& path, const FileName& name,
                      Detail detail, Console& console);

// Prints batches that lie in memory, as DumpFile does; positions count from the start of `batches`.
// False when a batch is damaged. Precondition: the batches have valid shapes.
bool PrintBatches(absl::string_view batches, Detail detail, Console& console);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_FILE_DUMP_H_
