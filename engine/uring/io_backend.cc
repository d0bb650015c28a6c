#include "engine/uring/io_backend.h"

#include <atomic>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace gyre::uring {
namespace {

constexpr IoBackend kIoBackends[] = {IoBackend::kAuto, IoBackend::kIoUring, IoBackend::kEpoll};

// Relaxed: neither value publishes other memory.
std::atomic<IoBackend> default_backend{IoBackend::kAuto};
std::atomic<uint32_t> used_backend_bits{0};

constexpr uint32_t BitOf(IoBackend backend) { return 1u << static_cast<int>(backend); }

}  // namespace

absl::string_view IoBackendName(IoBackend backend) {
  switch (backend) {
    case IoBackend::kAuto:
      return "auto";
    case IoBackend::kIoUring:
      return "io_uring";
    case IoBackend::kEpoll:
      return "epoll";
  }
  return "";
}

absl::StatusOr<IoBackend> ParseIoBackend(absl::string_view name) {
  for (const IoBackend backend : kIoBackends) {
    if (IoBackendName(backend) == name) return backend;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown I/O back end \"", name, "\"; valid are auto, io_uring and epoll"));
}

IoBackend DefaultIoBackend() { return default_backend.load(std::memory_order_relaxed); }

void SetDefaultIoBackend(IoBackend backend) {
  default_backend.store(backend, std::memory_order_relaxed);
}

std::vector<IoBackend> UsedIoBackends() {
  const uint32_t bits = used_backend_bits.load(std::memory_order_relaxed);
  std::vector<IoBackend> used;
  for (const IoBackend backend : kIoBackends) {
    if ((bits & BitOf(backend)) != 0) used.push_back(backend);
  }
  return used;
}

std::string UsedIoBackendNames() {
  return absl::StrJoin(UsedIoBackends(), ",", [](std::string* text, IoBackend backend) {
    absl::StrAppend(text, IoBackendName(backend));
  });
}

void RecordUsedIoBackend(IoBackend backend) {
  used_backend_bits.fetch_or(BitOf(backend), std::memory_order_relaxed);
}

}  // namespace gyre::uring
