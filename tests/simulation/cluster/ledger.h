// The checker of one replicated partition. Clients tell the ledger what brokers have acknowledged
// and shown. Each such record is committed, so its offset must hold that record for ever.
//
// Threads: one.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_LEDGER_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_LEDGER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace gyre::sim {

// Whole batches, by base offset.
using Batches = std::map<int64_t, std::string>;
// Fails the test at bytes that are no whole batch with a correct checksum.
Batches SplitBatches(absl::string_view bytes);

class Ledger {
 public:
  Ledger(std::string topic, int32_t partition) : topic_(std::move(topic)), partition_(partition) {}

  const std::string& topic() const { return topic_; }
  int32_t partition() const { return partition_; }
  std::string name() const;

  // `batch` is as the producer sent it.
  void OnAcknowledged(int64_t base_offset, absl::string_view batch);
  void OnRead(absl::string_view batch);
  // Compares the ledger with a replica's log at the end of the run. Retention may have removed the
  // start of the log, unless `is_whole`.
  void Judge(const Batches& log, bool is_whole) const;

  // The end of the records that were acknowledged or read.
  int64_t end_offset() const { return end_offset_; }

 private:
  struct Entry {
    uint32_t crc = 0;  // covers the records and the producer's sequence, but not the offset
    bool is_acknowledged = false;
  };

  Entry& Note(int64_t base_offset, absl::string_view batch);
  void JudgeSequences(const Batches& log) const;

  const std::string topic_;
  const int32_t partition_;
  std::map<int64_t, Entry> entries_;  // by base offset
  int64_t end_offset_ = 0;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_LEDGER_H_
