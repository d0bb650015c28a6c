#include "engine/broker/controller/metadata_store.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/record/batch_builder.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// Key of a LeaderChange control record: int16 version 0, int16 type 2.
constexpr char kLeaderChangeKey[] = {0, 0, 0, 2};

// Found by looking at topics that may not be durable yet.
bool DependsOnTopics(ErrorCode error) {
  return error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists ||
         error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kUnknownTopicId;
}

template <typename Result>
void FailAll(std::vector<Result>& results) {
  for (Result& result : results) {
    if (!DependsOnTopics(result.error)) continue;
    result.error = ErrorCode::kKafkaStorageError;
    result.message = "The metadata log is not writable.";
  }
}

// The topic is there, but who made it wants to use it.
void TellUnmade(const ReplicaManager& replicas, std::vector<NewTopicResult>& results) {
  for (NewTopicResult& result : results) {
    if (result.error != ErrorCode::kNone) continue;
    const absl::Status unmade = replicas.UnmadeOf(result.name);
    if (unmade.ok()) continue;
    result.error = ErrorCode::kKafkaStorageError;
    result.message = absl::StrCat("The topic was created, but ", unmade.message(),
                                  ". They are tried again until they can be.");
  }
}

}  // namespace

MetadataStore::MetadataStore(const MetadataStoreOptions& options)
    : options_(options), tentative_(std::make_shared<const MetadataImage>()), applied_(tentative_) {
  apply_.run = &RunApply;
  apply_.store = this;
}

MetadataStore::~MetadataStore() = default;

void MetadataStore::Enqueue(const std::vector<std::string>& records, bool is_control,
                            absl::AnyInvocable<void(bool failed)> done) {
  auto batch = std::make_unique<Batch>();
  BatchOptions batch_options;
  batch_options.base_offset = 0;
  batch_options.leader_epoch = epoch_;
  batch_options.is_control = is_control;
  BatchBuilder builder(batch_options);
  const int64_t now_ms = options_.clock->WallTimeMs();
  MetadataDelta delta(tentative_);
  for (const std::string& record : records) {
    if (is_control) {
      builder.Add(now_ms, absl::string_view(kLeaderChangeKey, sizeof(kLeaderChangeKey)),
                  absl::string_view(record));
      continue;
    }
    builder.Add(now_ms, std::nullopt, absl::string_view(record));
    const absl::Status applied = delta.Apply(record);
    CHECK(applied.ok()) << "a metadata record of our own does not apply: " << applied;
  }
  next_offset_ += builder.record_count();
  batch->bytes = builder.Build();
  batch->store = this;
  batch->removed = delta.removed_topics();
  batch->changed = delta.ChangedTopics();
  batch->image = delta.Finish(next_offset_ - 1, epoch_);
  batch->done = std::move(done);
  batch->append.origin = AppendOrigin::kCoordinator;
  batch->append.records = batch->bytes;
  batch->append.leader_epoch = epoch_;
  batch->append.on_done = &OnAppended;
  batch->append.context = batch.get();
  tentative_ = batch->image;
  batches_.push_back(std::move(batch));
}

void MetadataStore::AppendQueued() {
  {
    MutexLock lock(mutex_);
    if (appending_) return;
    appending_ = true;
  }
  for (;;) {
    Batch* batch = nullptr;
    {
      MutexLock lock(mutex_);
      if (failed_ || appended_count_ == batches_.size()) {
        appending_ = false;
        return;
      }
      batch = batches_[appended_count_++].get();
    }
    log_->Append(&batch->append);
  }
}

void MetadataStore::OnAppended(AppendRequest* append) {
  Batch* batch = static_cast<Batch*>(append->context);
  MetadataStore* store = batch->store;
  const bool ok = append->error == ErrorCode::kNone;
  if (!ok && !store->log_->is_offline()) {
    // Nothing of it is in the log: a full disk, which may have room again.
    LOG_EVERY_N(ERROR, 100) << "the metadata log refuses a change: " << append->message;
    MutexLock lock(store->mutex_);
    store->failed_ = true;
  } else if (!ok) {
    store->Fail(absl::StrCat("appending to the metadata log: ", ErrorCodeName(append->error), " ",
                             append->message));
  }
  {
    MutexLock lock(store->mutex_);
    if (ok) batch->end_offset = append->last_offset + 1;
    batch->append_done = true;
  }
  store->RequestApply();
}

void MetadataStore::OnSettled() { RequestApply(); }

void MetadataStore::OnOffline() {
  Fail("the metadata log went offline");
  RequestApply();
}

void MetadataStore::Fail(absl::string_view why) {
  MutexLock lock(mutex_);
  if (!failed_) LOG(ERROR) << why << "; topics can no longer be created or deleted";
  failed_ = true;
}

void MetadataStore::RequestApply() {
  if (!apply_posted_.exchange(true, std::memory_order_acq_rel)) options_.lane->Post(&apply_);
  WakeWriters();
}

void MetadataStore::WakeWriters() {
  MutexLock lock(wakeup_mutex_);
  ++wakeup_count_;
  wakeup_.NotifyAll();
}

void MetadataStore::RunApply(Continuation* continuation) {
  MetadataStore* store = static_cast<ApplyContinuation*>(continuation)->store;
  // Before looking: what comes after the look posts again.
  store->apply_posted_.store(false, std::memory_order_release);
  store->ApplySettled();
}

std::unique_ptr<MetadataStore::Batch> MetadataStore::TakeFinished(bool* failed) {
  if (batches_.empty()) return nullptr;
  Batch& first = *batches_.front();
  const bool durable = first.end_offset >= 0 && log_->durable_offset() >= first.end_offset;
  const bool in_the_log = appended_count_ > 0 && !first.append_done;
  if (!durable && (!failed_ || in_the_log)) return nullptr;
  // Written before the one that was refused: its sync decides.
  if (!durable && first.end_offset >= 0 && !log_->is_offline()) return nullptr;
  *failed = !durable;
  std::unique_ptr<Batch> batch = std::move(batches_.front());
  batches_.pop_front();
  if (appended_count_ > 0) --appended_count_;
  return batch;
}

void MetadataStore::ApplySettled() {
  {
    MutexLock lock(mutex_);
    // Whoever is applying looks again before it stops, and will see what made
    // us come.
    if (applying_) return;
    applying_ = true;
  }
  for (;;) {
    bool failed = false;
    std::unique_ptr<Batch> batch;
    {
      MutexLock lock(mutex_);
      batch = TakeFinished(&failed);
      if (batch == nullptr) {
        MaybeRecover();
        applying_ = false;
        return;
      }
    }
    if (!failed) {
      options_.replicas->Apply(batch->removed, batch->changed);
      options_.cache->Publish(batch->image);
      MutexLock lock(mutex_);
      applied_ = batch->image;
    }
    if (batch->done) batch->done(failed);
  }
}

void MetadataStore::MaybeRecover() {
  if (!failed_ || closed_ || !batches_.empty() || log_->is_offline()) return;
  // All that was built on the refused batch is answered, too.
  tentative_ = applied_;
  next_offset_ = log_->log_end_offset();
  failed_ = false;
}

bool MetadataStore::AcceptsChanges() const {
  constexpr int64_t kRecentMs = 60'000;
  if (log_->is_offline() || !log_->RecentRefusal(kRecentMs).ok()) return false;
  MutexLock lock(mutex_);
  return !failed_ && !closed_;
}

void MetadataStore::RetryUnmadePartitions() {
  {
    MutexLock lock(mutex_);
    if (applying_ || closed_) return;
    applying_ = true;
  }
  options_.replicas->RetryUnmade();
  {
    MutexLock lock(mutex_);
    applying_ = false;
  }
  // What came meanwhile left it to us.
  ApplySettled();
}

void MetadataStore::CreateTopics(std::vector<NewTopic> topics, bool validate_only,
                                 CreateTopicsDone done) {
  std::vector<NewTopicResult> results;
  bool refused = false;
  {
    MutexLock lock(mutex_);
    TopicPlanner planner(*options_.config, options_.directory_id, *tentative_, *options_.random);
    results = planner.Create(topics);
    refused = failed_ || closed_;
    if (!refused && !validate_only && !planner.records().empty()) {
      Enqueue(planner.records(), false,
              [this, done = std::move(done), results = std::move(results)](bool failed) mutable {
                if (failed) FailAll(results);
                TellUnmade(*options_.replicas, results);
                done(std::move(results));
              });
      done = nullptr;
    } else if (!refused && !batches_.empty()) {
      return AnswerAfterQueued(std::move(results), std::move(done));
    }
  }
  if (!done) return AppendQueued();
  if (refused) FailAll(results);
  done(std::move(results));
}

template <typename Result>
void MetadataStore::AnswerAfterQueued(std::vector<Result> results,
                                      absl::AnyInvocable<void(std::vector<Result>)> done) {
  auto& last = batches_.back()->done;
  last = [before = std::move(last), done = std::move(done),
          results = std::move(results)](bool failed) mutable {
    if (before) before(failed);
    if (failed) FailAll(results);
    done(std::move(results));
  };
}

void MetadataStore::DeleteTopics(std::vector<TopicSelector> topics, DeleteTopicsDone done) {
  std::vector<DeleteTopicResult> results;
  bool refused = false;
  {
    MutexLock lock(mutex_);
    TopicPlanner planner(*options_.config, options_.directory_id, *tentative_, *options_.random);
    results = planner.Delete(topics);
    refused = failed_ || closed_;
    if (!refused && !planner.records().empty()) {
      Enqueue(planner.records(), false,
              [done = std::move(done), results = std::move(results)](bool failed) mutable {
                if (failed) FailAll(results);
                done(std::move(results));
              });
      done = nullptr;
    } else if (!refused && !batches_.empty()) {
      return AnswerAfterQueued(std::move(results), std::move(done));
    }
  }
  if (!done) return AppendQueued();
  if (refused) FailAll(results);
  done(std::move(results));
}

}  // namespace gyre
