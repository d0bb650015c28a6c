#include "engine/broker/share/dead_letters/dead_letter_sender.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/limited_log.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/share/dead_letters/dead_letter_batch.h"
#include "engine/record/codec_memory.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr char kAcceptsDeadLetters[] = "errors.deadletterqueue.group.enable";
// The first pause is enough for a new topic, and the sum for the election after a leader's crash.
constexpr int64_t kLetterPausesMs[] = {100, 1000, 2000, 4000, 8000};

class LetterPause final : public DelayedOperation {
 public:
  LetterPause(int64_t delay_ms, absl::AnyInvocable<void()> then)
      : DelayedOperation(delay_ms), then_(std::move(then)) {}

 private:
  ~LetterPause() override = default;
  bool TryComplete() override { return false; }
  void OnComplete() override { std::exchange(then_, nullptr)(); }
  void OnDrop() override { then_ = nullptr; }

  absl::AnyInvocable<void()> then_;
};

// Says why the topic takes no letters, with the remedy; empty if it does. `topic` is none if the
// topic does not exist.
std::string WhyTopicTakesNoLetters(const DeadLetterValues& values,
                                   const std::optional<TopicConfig>& topic) {
  if (absl::StartsWith(values.topic, "__") ||
      !absl::StartsWith(values.topic, values.required_prefix)) {
    return absl::StrCat("the name must begin with \"", values.required_prefix,
                        "\" and not with \"__\"; change the group's "
                        "errors.deadletterqueue.topic.name");
  }
  if (!topic.has_value()) {
    if (values.creates_topic) return "";
    return absl::StrCat("the topic does not exist; create it with ", kAcceptsDeadLetters,
                        "=true, or set errors.deadletterqueue.auto.create.topics.enable");
  }
  if (topic->takes_dead_letters) return "";
  return absl::StrCat("the topic does not accept them; set its ", kAcceptsDeadLetters, " to true");
}

std::string WhyLettersFailed(ErrorCode error) {
  absl::string_view remedy = "check the topic's leader and replicas";
  if (error == ErrorCode::kTopicAuthorizationFailed) {
    remedy = "allow this broker's principal WRITE on the topic, or add it to super.users";
  } else if (error == ErrorCode::kMessageTooLarge) {
    remedy = "raise the topic's max.message.bytes";
  } else if (error == ErrorCode::kInvalidRecord) {
    remedy = "give the topic cleanup.policy=delete, because a letter may have no key";
  }
  return absl::StrCat("the topic answers ", ErrorCodeName(error), "; ", remedy);
}

}  // namespace

struct DeadLetterSender::Job : Continuation {
  void DropBelow(int64_t offset) {
    std::erase_if(ranges, [&](const DeadLetterRange& each) { return each.last_offset < offset; });
    if (!ranges.empty())
      ranges.front().first_offset = std::max(ranges.front().first_offset, offset);
  }

  DeadLetterSender* sender = nullptr;
  SharePartitionKey key;
  std::vector<DeadLetterRange> ranges;  // those without a committed letter
  Done done;
  int64_t counted_bytes = 0;
  size_t failure_count = 0;  // since the last success
  std::string route;         // "from orders-3 to dlq.orders", for log lines
};

DeadLetterSender::DeadLetterSender(const DeadLetterSenderOptions& options)
    : services_(options.services),
      lane_(options.lane),
      memory_(options.memory),
      producer_({services_.config.node_id, services_.replicas, services_.metrics, options.thread,
                 options.contacts}),
      pauses_(services_.clock, options.timer, options.lane) {}

DeadLetterSender::~DeadLetterSender() = default;

void DeadLetterSender::Send(SharePartitionKey key, std::vector<DeadLetterRange> ranges, Done done) {
  DCHECK(!ranges.empty());
  auto job = std::make_unique<Job>();
  job->sender = this;
  job->key = std::move(key);
  job->ranges = std::move(ranges);
  job->done = std::move(done);
  job->counted_bytes = static_cast<int64_t>(sizeof(Job) + job->key.group_id.size() +
                                            job->ranges.capacity() * sizeof(DeadLetterRange));
  memory_.Add(job->counted_bytes);
  Enqueue(std::move(job));
}

void DeadLetterSender::Stop() {
  pauses_.Shutdown();
  std::deque<JobPtr> dropped;  // A callback's destructor runs after the lock.
  MutexLock lock(mutex_);
  is_stopped_ = true;
  queue_.swap(dropped);
}

void DeadLetterSender::CheckInvariants() const {
  pauses_.CheckInvariants();
  MutexLock lock(mutex_);
  CHECK(round_count_ >= 0 && round_count_ <= kMaxRounds) << round_count_;
  CHECK(queue_.empty() || (round_count_ == kMaxRounds && !is_stopped_)) << "a job gets no round";
}

void DeadLetterSender::Enqueue(JobPtr job) {
  MutexLock lock(mutex_);
  if (is_stopped_) return;
  queue_.push_back(std::move(job));
  StartRounds();
}

void DeadLetterSender::PassTurn() {
  MutexLock lock(mutex_);
  --round_count_;
  StartRounds();
}

void DeadLetterSender::StartRounds() {
  for (; round_count_ < kMaxRounds && !queue_.empty(); ++round_count_) {
    Job* const job = queue_.front().release();
    queue_.pop_front();
    job->run = [](Continuation* self) {
      DeadLetterSender& sender = *static_cast<Job*>(self)->sender;
      sender.RunRound(JobPtr(static_cast<Job*>(self)));
    };
    job->drop = [](Continuation* self) { delete static_cast<Job*>(self); };
    lane_.Post(job);
  }
}

void DeadLetterSender::RunRound(JobPtr job) {
  const std::shared_ptr<const MetadataImage> image = services_.metadata.Current();
  const BrokerConfig& config = services_.config;
  const DeadLetterValues values =
      EffectiveShareGroupValues(config.groups, config.node_id, *image, job->key.group_id)
          .dead_letters;
  const MetadataImage::TopicPtr source = image->FindTopic(job->key.topic_id);
  if (source == nullptr || values.topic.empty()) return Finish(std::move(job));
  job->route = absl::StrCat("from ", source->name, "-", job->key.partition, " to ",
                            absl::CHexEscape(values.topic));

  const MetadataImage::TopicPtr target = image->FindTopic(values.topic);
  std::optional<TopicConfig> target_config;
  if (target != nullptr) {
    target_config = EffectiveTopicConfig(target->configs, TopicDefaults(config, *image));
  }
  if (const std::string why = WhyTopicTakesNoLetters(values, target_config); !why.empty()) {
    return GiveUp(std::move(job), why);
  }
  if (!target_config.has_value() || target->partitions.empty()) {
    NewTopic topic;
    topic.name = values.topic;
    topic.configs.emplace_back(kAcceptsDeadLetters, "true");
    // The provisioner logs a refusal, and the next round sees a success.
    services_.provisioner->CreateInternalTopic(std::move(topic), [](const absl::Status&) {});
    return Retry(std::move(job), "the topic could not be created; an earlier line says why");
  }
  Produce(std::move(job), values, *source, *target,
          std::min<int64_t>(target_config->max_message_bytes, target_config->segment_bytes));
}

void DeadLetterSender::Produce(JobPtr job, const DeadLetterValues& values, const TopicImage& source,
                               const TopicImage& target, int64_t max_batch_bytes) {
  const SharePartitionKey& key = job->key;
  const PartitionRef partition = services_.replicas.Find(key.topic_id, key.partition);
  const CodecScope codecs(services_.codec_memory, CodecScope::kUnbounded);
  DeadLetterBatch batch =
      BuildDeadLetterBatch({.group_id = key.group_id,
                            .topic = source.name,
                            .partition = key.partition,
                            .log = values.copies_record && partition ? &partition->log() : nullptr,
                            .max_batch_bytes = max_batch_bytes,
                            .timestamp_ms = services_.clock.WallTimeMs()},
                           job->ranges);
  if (values.copies_record && !partition) batch.uncopied_count = batch.letter_count;
  const int32_t target_partition = key.partition % static_cast<int32_t>(target.partitions.size());
  std::string bytes = std::move(batch.bytes);
  auto on_produced =
      [this, job = std::move(job), batch = std::move(batch)](ErrorCode error) mutable {
        {
          MutexLock lock(mutex_);
          ++counts_.attempts;
          if (error == ErrorCode::kNone) {
            counts_.written += batch.letter_count;
            counts_.uncopied += batch.uncopied_count;
          } else {
            ++counts_.failed_attempts;
          }
        }
        if (error != ErrorCode::kNone) {
          if (IsRetriable(error)) return Retry(std::move(job), WhyLettersFailed(error));
          return GiveUp(std::move(job), WhyLettersFailed(error));
        }
        if (batch.uncopied_count > 0) {
          GYRE_LOG_EVERY(WARNING, 10)
              << batch.uncopied_count << " dead letters " << job->route
              << " lack key and value: the records are gone or unreadable, or "
                 "exceed the dead-letter topic's max.message.bytes or segment.bytes";
        }
        job->DropBelow(batch.end_offset);
        Continue(std::move(job));
      };
  producer_.Produce(target, target_partition, std::move(bytes), std::move(on_produced));
}

void DeadLetterSender::Continue(JobPtr job) {
  if (job->ranges.empty()) return Finish(std::move(job));
  job->failure_count = 0;
  Enqueue(std::move(job));
  PassTurn();
}

void DeadLetterSender::Retry(JobPtr job, absl::string_view why) {
  if (job->failure_count == std::size(kLetterPausesMs)) return GiveUp(std::move(job), why);
  const int64_t pause_ms = kLetterPausesMs[job->failure_count++];
  auto then = [this, job = std::move(job)]() mutable { Enqueue(std::move(job)); };
  pauses_.TryCompleteElseWatch(MakeRef<LetterPause>(pause_ms, std::move(then)), {});
  PassTurn();
}

void DeadLetterSender::GiveUp(JobPtr job, absl::string_view why) {
  int64_t count = 0;
  for (const DeadLetterRange& each : job->ranges) count += each.last_offset - each.first_offset + 1;
  GYRE_LOG_EVERY(ERROR, 10) << "share group " << absl::CHexEscape(job->key.group_id) << " loses "
                            << count << " dead letters " << job->route << ", for offsets between "
                            << job->ranges.front().first_offset << " and "
                            << job->ranges.back().last_offset << ": " << why;
  {
    MutexLock lock(mutex_);
    counts_.lost += count;
  }
  Finish(std::move(job));
}

void DeadLetterSender::Finish(JobPtr job) {
  PassTurn();
  if (MutexLock lock(mutex_); is_stopped_) return;
  memory_.Add(-job->counted_bytes);
  job->done();
}

void DeadLetterSender::Collect(MetricSink& sink) {
  const auto add = [&](absl::string_view name, absl::string_view help, int64_t count) {
    sink.Counter(name, help, "", static_cast<double>(count));
  };
  const std::string kafka = "kafka_server_sharegroupmetrics_deadletterqueue";
  MutexLock lock(mutex_);
  add(kafka + "recordcount_total", "Dead letters that were written.", counts_.written);
  add(kafka + "totalproducerequests_total", "Attempts to write a batch of dead letters.",
      counts_.attempts);
  add(kafka + "failedproducerequests_total", "Failed attempts to write a batch of dead letters.",
      counts_.failed_attempts);
  add("gyre_share_dead_letters_lost_total",
      "Records that were archived without their dead letter; the log says why.", counts_.lost);
  add("gyre_share_dead_letters_uncopied_total",
      "Dead letters that were written without the key and value that the group asked for.",
      counts_.uncopied);
}

}  // namespace gyre
