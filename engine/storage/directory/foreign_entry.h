// Tells the directories of partitions from other entries of a data directory whose names only look
// like "<topic>-<number>": a socket that a killed process left, "notes-1", "backup-2024/".
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_FOREIGN_ENTRY_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_FOREIGN_ENTRY_H_

#include <string>

#include "engine/fs/file_system.h"

namespace gyre {

// True when `path` is no directory, or a directory that holds entries but no file of a log.
// An entry that cannot be examined is not foreign, so that opening it reports the error.
bool IsForeignEntry(FileSystem& file_system, const std::string& path);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_FOREIGN_ENTRY_H_
