// The kernel interface behind a process's rings: io_uring, or epoll where io_uring is refused.
//
// The choice is the process's, because seccomp filters and the locked-memory limit are too. It
// reaches every ring that does not choose for itself: servers, admin pages and connectors.
//
// Threads: any.
#ifndef GYRE_ENGINE_URING_IO_BACKEND_H_
#define GYRE_ENGINE_URING_IO_BACKEND_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre::uring {

enum class IoBackend : uint8_t {
  kAuto,     // io_uring where the process may use it, else epoll
  kIoUring,  // a refusal is an error
  kEpoll,
};

// The value of --io_backend: "auto", "io_uring" or "epoll".
absl::string_view IoBackendName(IoBackend backend);
// INVALID_ARGUMENT lists the names.
absl::StatusOr<IoBackend> ParseIoBackend(absl::string_view name);

// kAuto until it is set. Set it before filling any options; open rings do not change.
IoBackend DefaultIoBackend();
void SetDefaultIoBackend(IoBackend backend);

// The back ends on which this process has opened rings. There are two when a program chooses both,
// or when the locked-memory limit had room only for the earlier rings.
std::vector<IoBackend> UsedIoBackends();
// Their names, with commas between them.
std::string UsedIoBackendNames();
// For the code that opens rings.
void RecordUsedIoBackend(IoBackend backend);

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_IO_BACKEND_H_
