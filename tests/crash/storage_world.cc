#include "tests/crash/storage_world.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/record/batch_builder.h"
#include "engine/record/compression.h"
#include "engine/record/marker_batch.h"
#include "engine/record/record.h"

namespace gyre {
namespace {

WriteConfig WritesOf(uint64_t seed) {
  return {.io = seed % 2 == 0 ? LogIo::kBuffered : LogIo::kDirect,
          .direct_min_bytes = seed % 8 < 4 ? 160 : 1000,
          .window_bytes = 8 * File::kPageBytes,
          .window_block_bytes = File::kPageBytes,
          .prepared_segment_min_bytes = 0,
          .folio_bytes = 2 * File::kPageBytes,
          .growth_sample_bytes = 100};
}

// A few blocks, so that a short life has laps, full files and runs that bypass the WAL.
WalConfig WalOf(uint64_t seed, Random& random) {
  return {.is_enabled = seed % 5 != 0,
          .max_bytes = random.Between(6, 24) * wal::kBlockBytes,
          .buffer_bytes = static_cast<int32_t>(random.Between(1, 2) * wal::kBlockBytes),
          .bypass_bytes = static_cast<int32_t>(random.Between(300, 1500)),
          .sync_ms = random.Between(20, 200),
          .writeback = {.step_bytes = random.Between(500, 5000), .min_bytes = 100}};
}

// The number that StepAppend gave the batch of `value`.
uint64_t BatchNumberOf(absl::string_view value) {
  const std::vector<absl::string_view> words = absl::StrSplit(value, '-');
  uint64_t number = 0;
  return words.size() > 1 && absl::SimpleAtoi(words[1], &number) ? number : 0;
}

// A marker's coordinator epoch is its number among the batches.
std::string MarkerValue(const TransactionMarker& marker) {
  return absl::StrCat(marker.commits ? "commit-" : "abort-", marker.coordinator_epoch, "-");
}

}  // namespace

void ScheduledFileIo::RunOne(Random& random) {
  if (pending_.empty()) return;
  std::swap(pending_[random.Below(pending_.size())], pending_.back());
  FileOperation* operation = pending_.back();
  pending_.pop_back();
  if (operation->prefix_bytes > 0) ++prefix_sync_count_;
  operation->result = CarryOut(*operation);
  operation->on_done(operation);
}

void ScheduledFileIo::RunAll(Random& random) {
  while (!pending_.empty()) RunOne(random);
}

StorageWorld::StorageWorld(uint64_t seed, FlushMode mode)
    : has_transactions_(seed % 3 == 0),
      disk_(seed),
      random_(seed + 1),
      write_path_(WritesOf(seed), timer_, clock_) {
  options_.write_path = &write_path_;
  options_.lane = &lane_;
  options_.file_io = &file_io_;
  options_.clock = &clock_;
  options_.flush_mode = mode;
  options_.recovery_thread_count = 0;
  options_.default_config.segment_bytes = random_.Between(400, 3000);
  if (seed % 4 == 3) options_.default_config.segment_bytes += File::kPageBytes;
  options_.default_config.index_interval_bytes = static_cast<int32_t>(random_.Between(50, 500));
  options_.wal = WalOf(seed, random_);
  disk_.SetWritebackSupported(seed % 4 < 2);  // The syncs in its place have more fault points.
  partitions_ = {{"steady", 0}, {"steady", 1}, {"brief", 0}};
}

StorageWorld::~StorageWorld() { Kill(); }

bool StorageWorld::Start() {
  DataDirectoryOptions directory_options;
  directory_options.fresh_cluster_id = Uuid{1, random_.Next()};
  directory_options.fresh_directory_id = Uuid{2, random_.Next()};
  auto directory = DataDirectory::Open(disk_, "/data", directory_options);
  if (!directory.ok()) return false;
  directory_ = *std::move(directory);
  auto manager = LogManager::Open(*directory_, options_);
  if (!manager.ok()) {
    directory_.reset();
    return false;
  }
  manager_ = *std::move(manager);
  return true;
}

void StorageWorld::Kill() {
  if (manager_ != nullptr) {
    const WalStats stats = manager_->DirectoryStates()[0].wal;
    wal_write_count_ += stats.write_count;
    deferral_count_ += stats.deferral_count;
  }
  // The kernel finishes or fails what was submitted; nobody hears of it.
  pending_.clear();
  lane_.RunAll();
  if (manager_ != nullptr) {
    while (!file_io_.idle()) file_io_.RunOne(random_);
  }
  manager_.reset();
  lane_.RunAll();
  directory_.reset();
}

bool StorageWorld::StopCleanly() {
  file_io_.RunAll(random_);
  CollectAcknowledgements();
  const bool ok = manager_->Close(1).ok();
  Kill();
  return ok;
}

void StorageWorld::Violate(const TopicPartition& partition, const std::string& what) {
  violations_.push_back(absl::StrCat(partition.ToString(), ": ", what));
}

void StorageWorld::Step() {
  const uint64_t dice = random_.Below(100);
  if (has_transactions_ && dice < 35) {
    StepTransaction(partitions_[random_.Below(partitions_.size())]);
  } else if (dice < 52) {
    StepAppend(partitions_[random_.Below(partitions_.size())]);
  } else if (dice < 55) {
    StepSyncPrefix(partitions_[random_.Below(partitions_.size())]);
  } else if (dice < 87) {
    file_io_.RunOne(random_);
    lane_.RunAll();
  } else if (dice < 88) {
    StepTruncate({"steady", 1});
  } else if (dice < 90) {
    manager_->MaintainWals();
  } else if (dice < 92) {
    StepDeleteRecords(partitions_[random_.Below(partitions_.size())]);
  } else if (dice < 95) {
    (void)manager_->WriteCheckpoints();
  } else {
    StepCreateOrDelete();
  }
  clock_.AdvanceMs(1);
  timer_.RunOnce(clock_.NowNs());
  manager_->CheckInvariants();
  CollectAcknowledgements();
}

void StorageWorld::StepAppend(const TopicPartition& partition) {
  const LogRef log = manager_->Find(partition);
  if (log == nullptr) return;
  auto append = std::make_unique<PendingAppend>();
  append->value = absl::StrCat("value-", next_value_++, "-");
  BatchOptions batch_options;
  batch_options.codec = static_cast<Codec>(random_.Below(5));
  // Partition 1 stays without these producers, and in most seeds without snapshots.
  std::vector<SentBatch>* sent = nullptr;
  if (partition.partition == 0 && !random_.OneIn(3)) {
    batch_options.producer_id = random_.Between(0, 1);
    batch_options.producer_epoch = 0;
    batch_options.base_sequence = 0;
    sent = &promised_[partition].sent[batch_options.producer_id];
    if (!sent->empty()) {
      const RecordBatchView last(sent->back().records);
      batch_options.base_sequence = last.base_sequence() + last.record_count();
    }
  }
  BatchBuilder builder(batch_options);
  const int64_t count = random_.Between(1, 4);
  for (int64_t i = 0; i < count; ++i) {
    std::string filler(random_.Below(200), 'f');
    builder.Add(clock_.WallTimeMs(), "key", absl::StrCat(append->value, i, ":", filler));
  }
  append->records = builder.Build();
  append->request.records = append->records;
  append->request.may_sync_later = next_value_ % 4 == 0;
  append->request.context = append.get();
  append->request.on_done = [](AppendRequest* request) {
    static_cast<PendingAppend*>(request->context)->done = true;
  };
  const int64_t end_offset = log->log_end_offset();
  log->Append(&append->request);
  if (!append->done) Violate(partition, "an append to an idle queue was not answered");
  if (append->request.error == ErrorCode::kOutOfOrderSequenceNumber) {
    Violate(partition, append->request.message);
  }
  if (append->request.error != ErrorCode::kNone) return;
  if (append->request.base_offset != end_offset)
    Violate(partition, "a new batch passed for a retry");
  if (sent != nullptr) sent->push_back({append->records, end_offset});
  pending_[partition].push_back(std::move(append));
}

void StorageWorld::StepTransaction(const TopicPartition& partition) {
  using Kind = TransactionHistory::Event::Kind;
  const LogRef log = manager_->Find(partition);
  if (log == nullptr || log->is_offline() || log->is_deleted()) return;
  TransactionHistory& history = promised_[partition].transactions;
  const int64_t id = random_.Between(10, 11);
  const TransactionHistory::Known known = history.ProducerOf(id);
  TransactionHistory::Event event = {.offset = log->log_end_offset(),
                                     .producer_id = id,
                                     .epoch = std::max<int16_t>(known.epoch, 0),
                                     .sequence = known.next_sequence};
  auto append = std::make_unique<PendingAppend>();
  AppendRequest& request = append->request;
  request.transaction_version = id == 10 ? TransactionVersion::k1 : TransactionVersion::k2;
  if (known.is_open && !random_.OneIn(3)) {
    if (request.transaction_version == TransactionVersion::k2) ++event.epoch;
    event.kind = random_.OneIn(3) ? Kind::kCommit : Kind::kAbort;
    const TransactionMarker marker = {
        {id, event.epoch}, static_cast<int32_t>(next_value_++), event.kind == Kind::kCommit};
    append->value = MarkerValue(marker);
    append->records = EncodeMarkerBatch(marker, clock_.WallTimeMs());
    request.origin = AppendOrigin::kCoordinator;
  } else {
    append->value = absl::StrCat("value-", next_value_++, "-");
    append->records =
        BatchBuilder({.is_transactional = true,
                      .producer_id = id,
                      .producer_epoch = event.epoch,
                      .base_sequence = event.sequence})
            .Add(clock_.WallTimeMs(), "key",
                 absl::StrCat(append->value, "0:", std::string(random_.Below(400), 'f')))
            .Build();
  }
  request.records = append->records;
  request.on_done = [](AppendRequest*) {};
  log->Append(&request);
  if (request.needs_verification) log->Append(&request);
  // The write that takes a log offline may be there after the next start.
  if (request.error == ErrorCode::kNone || log->is_offline()) history.Add(event);
  if (request.error == ErrorCode::kKafkaStorageError) return;
  if (request.base_offset != event.offset) {
    return Violate(partition, absl::StrCat("a transaction cannot go on: ", request.message));
  }
  pending_[partition].push_back(std::move(append));
}

// The short segments of this world roll before most lazy syncs reach their last step.
void StorageWorld::StepSyncPrefix(const TopicPartition& partition) {
  const LogRef log = manager_->Find(partition);
  if (log == nullptr) return;
  StepAppend(partition);
  const int64_t goal = log->log_end_offset();
  StepAppend(partition);
  wal::Client& client = *log;
  client.StartWriteback(goal);
  client.RequestSync(goal);
}

void StorageWorld::StepDeleteRecords(const TopicPartition& partition) {
  const LogRef log = manager_->Find(partition);
  if (log == nullptr) return;
  const int64_t committable = log->committable_offset();
  const int64_t offset =
      random_.OneIn(4) ? committable : random_.Between(log->log_start_offset(), committable);
  // Until the answer, the records may stay or go.
  Promised& promised = promised_[partition];
  promised.records.erase(promised.records.begin(), promised.records.lower_bound(offset));
  if (log->DeleteRecordsBefore(offset).ok() && manager_->WriteLogStarts().ok()) {
    promised.log_start_offset = offset;
  }
}

void StorageWorld::StepTruncate(const TopicPartition& partition) {
  const LogRef log = manager_->Find(partition);
  if (log == nullptr || log->is_offline()) return;
  const int64_t inside = random_.Between(log->log_start_offset(), log->log_end_offset());
  const ReadResult batch = log->Read(inside, 1, INT64_MAX, true);
  const int64_t offset = batch.next_offset;
  if (batch.error != ErrorCode::kNone || offset == log->log_end_offset()) return;
  // Until the answer, the records may stay or go.
  Promised& promised = promised_[partition];
  promised.records.erase(promised.records.lower_bound(offset), promised.records.end());
  std::erase_if(pending_[partition],
                [&](const auto& append) { return append->request.base_offset >= offset; });
  if (!log->TruncateTo(offset).ok()) return;
  promised.truncations.push_back({offset, next_value_});
  promised.transactions.CutAt(offset);
}

void StorageWorld::StepCreateOrDelete() {
  const TopicPartition& partition = partitions_[random_.Below(partitions_.size())];
  Promised& promised = promised_[partition];
  if (manager_->Find(partition) == nullptr) {
    const Uuid topic_id{3, next_topic_id_++};
    promised = Promised();
    pending_[partition].clear();
    promised.topic_id = topic_id;
    promised.exists = manager_->Create(partition, topic_id, options_.default_config).ok();
  } else if (partition.topic == "brief") {
    // From here on either outcome is right until the answer.
    promised.exists = false;
    promised.records.clear();
    pending_[partition].clear();
    promised.is_gone = manager_->Delete(partition).ok();
  }
}

void StorageWorld::CollectAcknowledgements() {
  for (auto& [partition, appends] : pending_) {
    const LogRef log = manager_->Find(partition);
    if (log == nullptr) continue;
    while (!appends.empty() && appends.front()->request.last_offset < log->committable_offset()) {
      const PendingAppend& append = *appends.front();
      Promised& promised = promised_[partition];
      for (int64_t offset = append.request.base_offset; offset <= append.request.last_offset;
           ++offset) {
        promised.records[offset] =
            absl::StrCat(append.value, offset - append.request.base_offset, ":");
        ++acknowledged_count_;
      }
      appends.pop_front();
    }
  }
}

void StorageWorld::Check() {
  for (const TopicPartition& partition : partitions_) {
    Promised& promised = promised_[partition];
    const LogRef log = manager_->Find(partition);
    if (log == nullptr) {
      if (promised.exists) Violate(partition, "the partition is gone");
      continue;
    }
    if (promised.is_gone) Violate(partition, "the deleted partition is back");
    if (promised.exists && log->topic_id() != promised.topic_id) {
      Violate(partition, "another topic id");
    }
    if (log->is_offline()) {
      Violate(partition, absl::StrCat("offline: ", log->offline_reason().ToString()));
      continue;
    }
    promised.exists = true;
    promised.is_gone = false;
    promised.topic_id = log->topic_id();
    CheckLog(*log, promised);
    CheckRetries(*log, promised);
    if (has_transactions_) CheckTransactions(*log, promised);
  }
}

void StorageWorld::CheckLog(PartitionLog& log, Promised& promised) {
  const TopicPartition& partition = log.topic_partition();
  std::map<int64_t, std::string> found;
  int64_t offset = log.log_start_offset();
  if (offset < promised.log_start_offset) Violate(partition, "deleted records are back");
  while (offset < log.log_end_offset()) {
    const ReadResult read = log.Read(offset, random_.Between(1, 2000), INT64_MAX, true);
    if (read.error != ErrorCode::kNone || read.slice.size_bytes == 0) {
      Violate(partition, absl::StrCat("cannot read at ", offset));
      return;
    }
    std::string bytes(static_cast<size_t>(read.slice.size_bytes), '\0');
    if (!read.slice.file->ReadExactly(read.slice.position, bytes.data(), bytes.size()).ok()) {
      Violate(partition, absl::StrCat("slice at ", offset, " goes beyond its file"));
      return;
    }
    for (absl::string_view rest = bytes; !rest.empty();) {
      const RecordBatchView view(rest);
      if (CheckBatchShape(rest) != BatchShape::kOk ||
          view.crc() != ComputeBatchCrc(rest.substr(0, static_cast<size_t>(view.size_bytes())))) {
        Violate(partition, absl::StrCat("damaged batch at ", offset));
        return;
      }
      // Only the first batch may begin below the offset: the log can start inside a batch.
      if (found.empty() ? view.base_offset() > offset : view.base_offset() != offset) {
        Violate(partition, absl::StrCat("gap: ", view.base_offset(), " follows ", offset));
        return;
      }
      const absl::StatusOr<std::string> payload = Decompress(view.codec(), view.payload());
      if (!payload.ok()) {
        Violate(partition, absl::StrCat("payload at ", offset, " does not decompress"));
        return;
      }
      RecordReader reader(view, *payload);
      Record record;
      while (reader.Next(&record)) found[record.offset] = std::string(*record.value);
      if (const std::optional<TransactionMarker> marker = ParseMarkerBatch(view)) {
        found[view.base_offset()] = absl::StrCat(MarkerValue(*marker), "0:");
      }
      offset = view.next_offset();
      rest.remove_prefix(static_cast<size_t>(view.size_bytes()));
    }
  }
  found.erase(found.begin(), found.lower_bound(log.log_start_offset()));
  for (const auto& [at, value] : promised.records) {
    const auto it = found.find(at);
    if (it == found.end()) {
      Violate(partition, absl::StrCat("acknowledged offset ", at, " is gone"));
    } else if (it->second.compare(0, value.size(), value) != 0) {
      Violate(partition, absl::StrCat("offset ", at, " holds ", it->second.substr(0, 20),
                                      ", acknowledged was ", value));
    }
  }
  promised.records.clear();
  for (const auto& [at, value] : found) {
    for (const Truncation& cut : promised.truncations) {
      if (at >= cut.offset && BatchNumberOf(value) < cut.next_value) {
        Violate(partition, absl::StrCat("the truncated offset ", at, " is back"));
      }
    }
    promised.records[at] = value.substr(0, value.find(':') + 1);
  }
}

void StorageWorld::CheckTransactions(const PartitionLog& log, Promised& promised) {
  promised.transactions.CutAt(log.log_end_offset());
  const std::string difference = promised.transactions.Compare(log, random_);
  if (!difference.empty()) Violate(log.topic_partition(), difference);
  checked_abort_count_ += log.aborted_transactions().CountEndingIn(0, INT64_MAX);
}

void StorageWorld::CheckRetries(PartitionLog& log, Promised& promised) {
  for (auto& [id, sent] : promised.sent) {
    while (!sent.empty() && sent.back().base_offset >= log.log_end_offset()) sent.pop_back();
    for (size_t i = sent.size() > 5 ? sent.size() - 5 : 0; i < sent.size(); ++i) {
      AppendRequest retry;
      retry.records = sent[i].records;
      retry.on_done = [](AppendRequest*) {};
      log.Append(&retry);
      ++retry_count_;
      if (retry.base_offset == sent[i].base_offset) continue;
      Violate(log.topic_partition(),
              absl::StrCat("the retry of offset ", sent[i].base_offset, " got offset ",
                           retry.base_offset, " ", retry.message));
    }
  }
}

}  // namespace gyre
