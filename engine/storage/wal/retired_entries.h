// The entries of a write-ahead log that no start may replay, because their partition was truncated,
// deleted, moved or set aside. The list is a file of its own, since a log that has failed must stay
// untouched.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_WAL_RETIRED_ENTRIES_H_
#define GYRE_ENGINE_STORAGE_WAL_RETIRED_ENTRIES_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/storage/wal/wal_format.h"

namespace gyre::wal {

class RetiredEntries {
 public:
  static constexpr absl::string_view kFileName = ".gyre-wal-retired";

  explicit RetiredEntries(uint64_t salt = 0) : salt_(salt) {}

  // A list for another salt is outdated, and reads as empty. DATA_LOSS for damaged text.
  static absl::StatusOr<RetiredEntries> Parse(absl::string_view text, uint64_t salt);
  std::string ToText() const;

  // Retires the partition's entries below the number `end_entry`.
  void Add(const PartitionId& id, uint64_t end_entry) { ends_[id] = end_entry; }
  // Forgets the lines that concern only entries below `tail_entry`, which no start reads.
  void DropBelow(uint64_t tail_entry);
  bool Contains(const PartitionId& id, uint64_t entry) const;

 private:
  uint64_t salt_;
  std::map<PartitionId, uint64_t> ends_;
};

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_RETIRED_ENTRIES_H_
