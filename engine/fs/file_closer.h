// Closes the descriptors of files. The last close of a removed file frees its pages and blocks,
// which can take half a second for each GiB. A thread that serves many clients therefore leaves the
// close of a large removed file to the thread `gyre-close`, which ends when no file is left.
//
// Threads: any; each thread has its own setting.
#ifndef GYRE_ENGINE_FS_FILE_CLOSER_H_
#define GYRE_ENGINE_FS_FILE_CLOSER_H_

#include "engine/base/unique_fd.h"

namespace gyre {

// For the calling thread. By default a thread frees a file itself, so that the space is back when
// CloseFile returns.
void SetFreesFilesInBackground(bool value);

// If the system refuses a new thread, the calling thread frees the file whatever its setting.
void CloseFile(UniqueFd fd);

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_FILE_CLOSER_H_
