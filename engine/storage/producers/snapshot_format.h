// The bytes of a `<offset>.snapshot` file, in Kafka's layout (FORMAT.md). Kafka writes one entry
// per producer, for its last batch. Gyre writes one entry per remembered batch, oldest first; Kafka
// reads such a file and keeps each producer's last entry.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FORMAT_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FORMAT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/storage/producers/producer_state.h"

namespace gyre {

// Equal states give equal bytes.
std::string EncodeProducerSnapshot(const ProducerMap& producers);

// DATA_LOSS when `bytes` are damaged, or name a record at or beyond `end_offset`.
absl::StatusOr<ProducerMap> DecodeProducerSnapshot(absl::string_view bytes, int64_t end_offset);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FORMAT_H_
