// A change of the local copy of the metadata log, on its way from the thread that fetches to the
// thread that writes.
//
// Threads: handoff.
#ifndef GYRE_ENGINE_BROKER_QUORUM_LOG_EDIT_H_
#define GYRE_ENGINE_BROKER_QUORUM_LOG_EDIT_H_

#include <cstdint>
#include <string>

#include "engine/storage/log/offset.h"

namespace gyre {

// The end of a batch or of a snapshot.
struct LogBorder {
  Offset end_offset;  // exclusive
  int32_t epoch = 0;  // of the last record

  bool operator==(const LogBorder&) const = default;
};

struct LogEdit {
  enum class Kind : uint8_t {
    kAppend,    // `bytes` are batches that end at `border`
    kTruncate,  // to `border`
    kSnapshot,  // `bytes` are a checked snapshot that ends at `border` and replaces the whole copy
    kCommit,    // the records below border.end_offset are committed
    kCaughtUp,  // once: the earlier edits hold all that the leader had committed
  };

  Kind kind = Kind::kCommit;
  LogBorder border;
  std::string bytes;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_LOG_EDIT_H_
