// The directory of a log's files, which changes when the log moves to another disk.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_LOG_LOCATION_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_LOG_LOCATION_H_

#include <string>

#include "engine/fs/file_system.h"

namespace gyre {

struct LogLocation {
  FileSystem* file_system;
  std::string directory;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_LOG_LOCATION_H_
