#include "tools/load/kafka/kafka_part.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/memory/memory.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "tools/load/kafka/kafka_load.h"
#include "tools/load/kafka/read_progress.h"
#include "tools/load/kafka/setup.h"
#include "tools/load/kafka/transaction_load.h"
#include "tools/load/load_ring.h"

namespace gyre::load {
namespace {

constexpr int64_t kMaxPartWaitNs = 50'000'000;

}  // namespace

absl::StatusOr<std::unique_ptr<KafkaPart>> KafkaPart::Prepare(
    Part& part, const std::atomic<bool>& interrupted) {
  auto prepared = absl::WrapUnique(new KafkaPart(part));
  GYRE_RETURN_IF_ERROR(SetUpKafka(part, interrupted, &prepared->shared_));
  return prepared;
}

std::unique_ptr<ThreadLoad> KafkaPart::MakeLoad(int32_t thread) {
  if (part_.options.workload == Workload::kTransactions) {
    auto load = std::make_unique<TransactionLoad>(part_, shared_, thread);
    transaction_loads_.push_back(load.get());
    return load;
  }
  auto load = std::make_unique<KafkaLoad>(part_, shared_, thread);
  loads_.push_back(load.get());
  return load;
}

void KafkaPart::SettleReaders(PartResult* result) {
  result->checked = true;
  for (CheckedPartition& checked : shared_.partitions) {
    MutexLock lock(checked.mutex);
    result->checks.corrupted += checked.reader.corrupted_count();
    result->checks.foreign += checked.reader.foreign_count();
    if (part_.options.workload != Workload::kConsume) continue;
    for (const auto& [key, stream] : checked.reader.streams())
      result->checks.Add(stream.SettleAlone());
  }
}

void KafkaPart::SettleStreams(PartResult* result) {
  for (CheckedPartition& checked : shared_.partitions) {
    MutexLock lock(checked.mutex);
    const bool is_read_to_end = shared_.IsReadToEnd(checked);
    if (!is_read_to_end) ++result->unread_partitions;
    for (const KafkaLoad* load : loads_) {
      for (const KafkaLoad::IndexedProducer& each : load->producers()) {
        const auto stream = static_cast<uint32_t>(each.index * shared_.partitions.size() +
                                                  checked.reader.partition());
        const StreamCheck& seen = checked.reader.stream(part_.run, stream);
        result->checks.Add(seen.Settle(each.producer->sent(checked.reader.partition()),
                                       shared_.idempotent, is_read_to_end));
      }
    }
  }
}

void KafkaPart::SettleResults(PartResult* result) {
  for (CheckedPartition& checked : shared_.partitions) {
    MutexLock lock(checked.mutex);
    const int32_t partition = checked.reader.partition();
    for (const TransactionLoad* load : transaction_loads_) {
      for (const auto& transformer : load->transformers()) {
        const StreamSent committed = transformer->committed(partition);
        CheckCounts counts =
            checked.reader.stream(part_.run, transformer->StreamOf(partition))
                .Settle(committed, /*idempotent=*/true, shared_.IsReadToEnd(checked));
        counts.uncommitted = counts.checked - (committed.sent_count - counts.lost - counts.unread);
        counts.never_written = 0;
        result->checks.Add(counts);
      }
    }
  }
}

void KafkaPart::SettleGroup(const std::atomic<bool>& interrupted, PartResult* result) {
  result->group = part_.options.group;
  const auto stored = FetchGroupOffsets(part_, interrupted, &shared_);
  if (!stored.ok() && !interrupted) {
    ++result->totals
          .errors[absl::StrCat("reading the group's offsets: ", stored.status().message())];
  }
  for (CheckedPartition& checked : shared_.partitions) {
    MutexLock lock(checked.mutex);
    const int32_t partition = checked.reader.partition();
    if (stored.ok()) {
      checked.group.OnEnd(shared_.ResumeOffset(partition, stored->at(partition)),
                          checked.reader.next_offset());
    }
    result->group_counts.Add(checked.group.counts());
  }
}

void KafkaPart::Settle(const std::atomic<bool>& interrupted, PartResult* result) {
  const Workload workload = part_.options.workload;
  result->idempotent = shared_.idempotent;
  result->notes.insert(result->notes.end(), shared_.notes.begin(), shared_.notes.end());
  if (part_.options.acks == 0 && workload == Workload::kProduce) {
    result->has_latency = false;
    result->notes.push_back("acks=0: nothing is answered, so there is no latency to measure");
  }
  if (workload == Workload::kConsume) {
    result->notes.push_back("the latency is a Fetch's: from its sending to its records");
  }
  if (workload == Workload::kTransactions) {
    result->group = part_.options.group;
    result->notes.push_back(absl::StrCat("an operation is a transaction of version ",
                                         shared_.has_transactions_2 ? 2 : 1,
                                         "; the ack latency is that of a commit's EndTxn"));
  }
  if (workload == Workload::kProduce || workload == Workload::kTransactions) {
    if (part_.options.verify && !interrupted) ReadBack(interrupted, result);
  } else {
    SettleReaders(result);
    if (!part_.options.group.empty()) SettleGroup(interrupted, result);
    // After an interruption, a missing record may just be unread.
    if (workload == Workload::kEndToEnd && !interrupted) SettleStreams(result);
  }
  NoteCauses(result);
}

void KafkaPart::NoteCauses(PartResult* result) const {
  const Options& options = part_.options;
  std::vector<std::string>& notes = result->notes;
  std::ranges::move(shared_.incidents.Notes(), std::back_inserter(notes));
  const bool only_reads = options.workload == Workload::kConsume;
  if (result->checks.lost > 0 && (options.keys > 0 || only_reads)) {
    notes.emplace_back(
        "if the topic is compacted, the records that compaction removed count as lost");
  }
  if (result->unread_partitions > 0) {
    notes.emplace_back(
        options.workload == Workload::kEndToEnd
            ? "the consumers did not finish; unless they met an error, raise --drain"
            : "the reading back ends at an error, or after --timeout without a record");
  }
  if (only_reads && !options.group.empty() &&
      result->checks.checked + result->checks.foreign == 0) {
    notes.emplace_back(
        "the group got no record; if its offsets are at the end, name another --group");
  }
}

void KafkaPart::ReadBack(const std::atomic<bool>& interrupted, PartResult* result) {
  absl::StatusOr<std::unique_ptr<uring::Ring>> ring = MakeLoadRing(part_.options);
  if (!ring.ok()) {
    result->notes.push_back(absl::StrCat("not read back: ", ring.status().message()));
    result->unread_partitions = static_cast<int64_t>(shared_.cluster.leaders.size());
    return;
  }
  std::vector<int64_t> ends;
  std::vector<int32_t> partitions;
  for (size_t i = 0; i < shared_.cluster.leaders.size(); ++i) {
    partitions.push_back(static_cast<int32_t>(i));
    ends.push_back(shared_.AcknowledgedEnd(partitions.back()));
  }
  const Int32LengthPrefixed decoder(128 << 20);
  // The connector needs its events before the client, which owns the router, can be made.
  struct Events final : ConnectorEvents {
    void OnConnected(ConnectionHandle c) override { router->OnConnected(c); }
    void OnFrame(ConnectionHandle c, absl::string_view p) override { router->OnFrame(c, p); }
    void OnClosed(ConnectionHandle c, const absl::Status& w) override { router->OnClosed(c, w); }
    ChannelRouter* router = nullptr;
  } events;
  ConnectorOptions connector_options;
  connector_options.connect_timeout_ns = part_.options.timeout_ns;
  Connector connector(**ring, *part_.clock, decoder, events, connector_options);
  if (!connector.Attach().ok()) return;
  KafkaClient client(part_, shared_, connector);
  events.router = &client.router();
  Consumer consumer(client, partitions, ConsumerMode::kVerify);
  consumer.Open();
  consumer.Start(nullptr);
  ReadProgress progress;
  while (!interrupted.load(std::memory_order_relaxed)) {
    const int64_t now_ns = part_.clock->NowNs();
    if (part_.options.acks != 0 && consumer.AllReadTo(ends)) break;
    if (progress.HasStopped(part_.options, shared_.SumReadOffsets(), now_ns)) break;
    client.Turn(now_ns);
    consumer.Turn(now_ns);
    connector.RunOnce(kMaxPartWaitNs);
  }
  if (interrupted.load(std::memory_order_relaxed)) return;  // A partial read proves nothing.
  SettleReaders(result);
  SettleStreams(result);
  SettleResults(result);
}

}  // namespace gyre::load
