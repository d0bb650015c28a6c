// Fuzzes the reading of metadata snapshots and of the records in them.
//
//   tools/dev/fuzz 60 //tests/unit/broker/metadata_snapshots:metadata_snapshot_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/unit/broker/metadata_snapshots/snapshot_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  gyre::CheckSnapshotBytes({reinterpret_cast<const char*>(data), size_bytes});
  return 0;
}
