// The broker's data directories, as DescribeLogDirs and AlterReplicaLogDirs name them.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_LISTED_DIRECTORIES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_LISTED_DIRECTORIES_H_

#include <string>
#include <vector>

#include "engine/broker/api/broker_services.h"
#include "engine/storage/directory/data_directory.h"

namespace gyre {

struct ListedDirectory {
  std::string path;                    // absolute
  DataDirectory* directory = nullptr;  // null: offline
  bool is_cordoned = false;            // by the config cordoned.log.dirs
};

// Asks the file system.
std::vector<ListedDirectory> ListDirectories(const BrokerServices& services);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_LISTED_DIRECTORIES_H_
