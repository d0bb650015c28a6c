// Arbitrary records of `__share_group_state`: the table stays consistent, and the snapshots that it
// writes afterwards can be loaded again.
//
//   tools/dev/fuzz 60 //tests/unit/broker/share_state:share_records_fuzz
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/share/state/share_records.h"
#include "glog/logging.h"
#include "tests/unit/broker/share_state/pruned_table.h"

// The input is a series of a mode byte, a length byte and that many bytes. Most modes supply a
// sound key, so that the fuzzer spends its time on values and their merge.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::PrunedTable host;
  for (absl::string_view rest(reinterpret_cast<const char*>(data), size); rest.size() >= 2;) {
    const auto mode = static_cast<uint8_t>(rest[0]);
    const absl::string_view bytes = rest.substr(2, static_cast<uint8_t>(rest[1]));
    rest.remove_prefix(2 + bytes.size());
    const gyre::SharePartitionKey key{"g", {1, 1}, mode / 4 % 2};
    gyre::FakeHost::Entry entry{gyre::EncodeShareSnapshotKey(key), std::string(bytes)};
    if (mode % 4 == 1) entry.key = gyre::EncodeShareUpdateKey(key);
    if (mode % 4 == 2) entry.value.reset();
    if (mode % 4 == 3) entry.key = std::string(bytes);
    if (host.table->TryReplay(entry.key, entry.value)) host.entries.push_back(entry);
    host.table->CheckInvariants();
  }
  const int64_t count = host.counts.share_partitions;
  host.AdvanceMs(host.config.cold_snapshot_interval_ms);
  host.AdvanceMs(host.config.prune_interval_ms);
  host.Reload();
  CHECK_EQ(host.counts.share_partitions, count);
  return 0;
}
