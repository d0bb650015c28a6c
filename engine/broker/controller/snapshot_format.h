// The bytes of a metadata snapshot (KIP-630): a control batch with the header and the quorum's
// records, data batches that rebuild the image, and a control batch with the footer.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_SNAPSHOT_FORMAT_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_SNAPSHOT_FORMAT_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// `timestamp_ms` is the time of the image's last record. Every batch carries that time.
std::string EncodeMetadataSnapshot(const MetadataImage& image, const QuorumRecords& quorum,
                                   int64_t timestamp_ms);

// DATA_LOSS unless `bytes` are whole batches with correct checksums, from a header to a footer.
absl::Status CheckMetadataSnapshot(absl::string_view bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_SNAPSHOT_FORMAT_H_
