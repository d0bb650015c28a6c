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

// True for outcomes that rest on the tentative image, which may never become durable.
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

// A topic whose partitions could not be made exists, but its creator cannot use it yet.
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
    : options_(options), tentative_(std::make_shared<const MetadataImage>()) {}

MetadataStore::~MetadataStore() = default;

std::shared_ptr<const MetadataImage> MetadataStore::TentativeImage() const {
  MutexLock lock(mutex_);
  return tentative_;
}

void MetadataStore::Enqueue(const std::vector<std::string>& records, bool is_control,
                            Journal::Done done) {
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
  std::vector<MetadataImage::TopicPtr> removed = delta.removed_topics();
  std::vector<MetadataImage::TopicPtr> changed = delta.ChangedTopics();
  tentative_ = delta.Finish(journal_->next_offset() + builder.record_count() - 1, epoch_);
  auto apply = [this, removed = std::move(removed), changed = std::move(changed),
                image = tentative_, done = std::move(done)](bool settled) mutable {
    if (settled) {
      options_.replicas->Apply(removed, changed);
      options_.cache->Publish(image);
      if (options_.on_published) options_.on_published(!removed.empty());
    }
    done(settled);
  };
  journal_->Add(builder.Build(), std::move(apply));
}

bool MetadataStore::PrepareForChange() {
  if (closed_) return false;
  if (journal_->TryResume()) tentative_ = options_.cache->Current();
  return !journal_->failed();
}

template <typename Plan, typename Done>
void MetadataStore::Change(Plan plan, bool validate_only, Done done) {
  Journal::Done refusal;
  {
    MutexLock lock(mutex_);
    const bool is_possible = PrepareForChange();
    TopicPlanner planner(*options_.config, options_.directory_id, *tentative_, *options_.random);
    auto answer = [results = plan(planner), done = std::move(done)](bool settled) mutable {
      if (!settled) FailAll(results);
      done(std::move(results));
    };
    if (!is_possible) {
      refusal = std::move(answer);
    } else if (validate_only || planner.records().empty()) {
      // A topic that "exists already" must not be gone after a crash.
      journal_->AddWaiter(std::move(answer));
    } else {
      Enqueue(planner.records(), false, std::move(answer));
    }
  }
  if (refusal) return refusal(false);
  journal_->AppendQueued();
}

void MetadataStore::CreateTopics(std::vector<NewTopic> topics, bool validate_only,
                                 CreateTopicsDone done) {
  Change([&](TopicPlanner& planner) { return planner.Create(topics); }, validate_only,
         [this, done = std::move(done)](std::vector<NewTopicResult> results) mutable {
           TellUnmade(*options_.replicas, results);
           done(std::move(results));
         });
}

void MetadataStore::DeleteTopics(std::vector<TopicSelector> topics, DeleteTopicsDone done) {
  Change([&](TopicPlanner& planner) { return planner.Delete(topics); }, false, std::move(done));
}

bool MetadataStore::AcceptsChanges() const {
  constexpr int64_t kRecentMs = 60'000;
  if (log_is_offline() || !journal_->log().RecentRefusal(kRecentMs).ok()) return false;
  MutexLock lock(mutex_);
  return !closed_;
}

void MetadataStore::RetryUnmadePartitions() {
  if (options_.replicas->unmade_count() == 0 || !journal_->idle()) return;
  // As a callback of the journal, the retry never runs beside the application of a batch.
  journal_->AddWaiter([this](bool) { options_.replicas->RetryUnmade(); });
  journal_->AppendQueued();
  journal_->RunDue();
}

}  // namespace gyre
