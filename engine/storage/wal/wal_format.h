// The bytes of a write-ahead log; FORMAT.md has the tables.
//
//   | header | header | frame .. | frame ...... | frame .. |  zeros, or frames of an earlier lap |
//                     ^ kFirstPosition          ^ every frame begins on a fresh block
//
// A frame is one durable write and holds entries. An entry is one run of batches of one partition.
// Entries are numbered consecutively, so a frame of an earlier lap never passes for the next frame.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_FORMAT_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_FORMAT_H_

#include <compare>
#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/round_up.h"
#include "engine/base/uuid.h"
#include "engine/fs/file.h"

namespace gyre::wal {

inline constexpr absl::string_view kFileName = ".gyre-wal";
inline constexpr int64_t kBlockBytes = File::kPageBytes;
inline constexpr int64_t kFirstPosition = 2 * kBlockBytes;
inline constexpr int64_t kFrameHeaderBytes = 24;
inline constexpr int64_t kEntryHeaderBytes = 28;
inline constexpr int32_t kMaxFrameBytes = 1 << 20;

constexpr int64_t RoundUpToBlock(int64_t bytes) { return RoundUp(bytes, kBlockBytes); }

struct Header {
  // A clean stop leaves this as tail_position: the file has no entries.
  static constexpr int64_t kClosed = 0;

  uint64_t sequence = 0;  // Of the two headers, the one with the higher sequence counts.
  // Every frame repeats the salt. Each start draws a secret new one, so neither a frame of an
  // earlier start nor a producer's record can pass for a frame.
  uint64_t salt = 0;
  // The oldest frame that may be needed lies here, or else at kFirstPosition.
  int64_t tail_position = kClosed;
  uint64_t tail_entry = 0;  // the number of that frame's first entry
};

// Fills one block.
void EncodeHeader(const Header& header, char* block);
// DATA_LOSS for a torn or damaged block; FAILED_PRECONDITION for a header of a later release.
absl::StatusOr<Header> DecodeHeader(absl::string_view block);

struct FrameHeader {
  int64_t size_bytes = 0;  // with this header, without the padding
  uint64_t salt = 0;
  uint64_t first_entry = 0;
};

// Completes the frame whose entries follow the room for the header at `frame`: writes the header
// and pads the last block. `entries_crc` is the CRC-32C of those entries.
void FinishFrame(const FrameHeader& header, uint32_t entries_crc, char* frame);
// None when `bytes` are too few or the size is impossible. Does not look at the checksum.
std::optional<FrameHeader> DecodeFrameHeader(absl::string_view bytes);
// Checks the checksum of `frame`, which has the size that its header names.
bool IsIntact(absl::string_view frame);

struct PartitionId {
  Uuid topic_id;
  int32_t partition = 0;

  auto operator<=>(const PartitionId&) const = default;
};

struct Entry {
  PartitionId id;
  // The checksum of the batch before these batches in their segment; 0 at the segment's start.
  uint32_t previous_crc = 0;
  absl::string_view batches;  // as the segment stores them
  int64_t base_offset = 0;
  int64_t end_offset = 0;
  int32_t leader_epoch = 0;  // of the first batch
};

void EncodeEntryHeader(const PartitionId& id, uint32_t previous_crc, int64_t batches_bytes,
                       char* to);
// As ExtendCrc32c over `entry`, but reads no record. Precondition: the entry holds one or more
// whole batches, whose own checksums are right.
uint32_t ExtendCrcByEntry(uint32_t crc, absl::string_view entry);
// Takes one entry off the front of `entries`. None unless the entry holds whole batches.
std::optional<Entry> ConsumeEntry(absl::string_view& entries);

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_FORMAT_H_
