// Tells whether a process has a data directory.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_GYRED_DIRECTORY_LOCK_H_
#define GYRE_TOOLS_GYRED_DIRECTORY_LOCK_H_

#include <string>

namespace gyre {

// Does not take the lock, which could make a start fail. False if the lock's file cannot be read.
bool IsDirectoryLocked(const std::string& directory);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_DIRECTORY_LOCK_H_
