#include "tools/load/kafka/producer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "proto/produce.h"
#include "proto/wire/error_code.h"

namespace gyre::load {
namespace {

// With acks=0, the most bytes that may wait for the socket.
constexpr size_t kMaxUnsentBytes = 1 << 20;
// A broker recognises a retry only among this many latest batches of a producer and partition.
constexpr int32_t kRememberedBatches = 5;
// A batch fails at this many refusals of its sequence that no waiting batch explains. After a
// change of leader, an earlier batch may still be under way on another connection.
constexpr int32_t kMaxUnexplainedGaps = 3;

// MurmurHash2 with Kafka's seed.
uint32_t Murmur2(absl::string_view bytes) {
  constexpr uint32_t kMix = 0x5bd1e995;
  uint32_t hash = 0x9747b28c ^ static_cast<uint32_t>(bytes.size());
  size_t at = 0;
  for (; at + 4 <= bytes.size(); at += 4) {
    uint32_t word;
    std::memcpy(&word, bytes.data() + at, sizeof(word));
    word *= kMix;
    word ^= word >> 24;
    word *= kMix;
    hash = hash * kMix ^ word;
  }
  if (at < bytes.size()) {
    for (size_t i = bytes.size(); i-- > at;) {
      hash ^= static_cast<uint32_t>(static_cast<uint8_t>(bytes[i])) << (8 * (i - at));
    }
    hash *= kMix;
  }
  hash ^= hash >> 13;
  hash *= kMix;
  return hash ^ hash >> 15;
}

// The partition that Kafka's own clients choose for a key.
int32_t PartitionForKey(absl::string_view key, int32_t partition_count) {
  return static_cast<int32_t>(Murmur2(key) & 0x7fffffff) % partition_count;
}

}  // namespace

Producer::Producer(KafkaClient& client, int32_t index, bool counts_acknowledgements)
    : client_(client),
      options_(client.options()),
      identity_(client.shared().idempotent ? client.shared().identities[static_cast<size_t>(index)]
                                           : ProducerIdentity()),
      counts_acknowledgements_(counts_acknowledgements),
      channels_(client, *this),
      source_(options_.record_size, client.part().lines(),
              options_.seed * 7919 + static_cast<uint64_t>(index)),
      random_(options_.seed * 104729 + static_cast<uint64_t>(index)),
      streams_(client.cluster().leaders.size()),
      sticky_partition_(index % static_cast<int32_t>(streams_.size())) {
  for (size_t i = 0; i < streams_.size(); ++i) {
    streams_[i].id = static_cast<uint32_t>(static_cast<size_t>(index) * streams_.size() + i);
  }
}

void Producer::Open() {
  for (size_t i = 0; i < streams_.size(); ++i) channels_.ToLeader(static_cast<int32_t>(i));
  channels_.Turn(client_.NowNs());
}

bool Producer::ready() const {
  for (size_t i = 0; i < streams_.size(); ++i) {
    const Channel* const channel =
        const_cast<ChannelSet&>(channels_).ToLeader(static_cast<int32_t>(i));
    if (channel == nullptr || !channel->up()) return false;
  }
  return true;
}

void Producer::Start(Recorder& recorder, bool open_loop) {
  recorder_ = &recorder;
  open_loop_ = open_loop;
}

bool Producer::HasRoom() const {
  if (buffered_bytes_ >= options_.buffer_bytes) return false;
  return open_loop_ || ready_batch_count_ + std::ssize(under_way_) < options_.depth();
}

// --- making batches --------------------------------------------------------------------

int32_t Producer::ChoosePartition(std::string* key) {
  if (options_.keys == 0) return sticky_partition_;
  *key = absl::StrFormat("key-%010d", random_.Below(static_cast<uint64_t>(options_.keys)));
  return PartitionForKey(*key, static_cast<int32_t>(streams_.size()));
}

void Producer::OpenBatch(int32_t partition) {
  Stream& stream = StreamOf(partition);
  stream.open = std::make_unique<Batch>();
  stream.open->partition = partition;
  stream.open->first_number = stream.next_number;
  BatchOptions batch_options;
  batch_options.codec = options_.compression;
  batch_options.producer_id = identity_.id;
  batch_options.producer_epoch = identity_.epoch;
  if (identity_.id != kNoProducerId) batch_options.base_sequence = stream.next_sequence;
  stream.builder = std::make_unique<BatchBuilder>(batch_options);
  opened_.push_back(partition);
}

void Producer::Add(int64_t intended_ns, int64_t now_ns) {
  const int32_t partition = ChoosePartition(&key_);
  Stream& stream = StreamOf(partition);
  if (stream.open == nullptr) OpenBatch(partition);
  const std::string seal = source_.MakeValue({.run = client_.part().run,
                                              .stream = stream.id,
                                              .number = stream.next_number++,
                                              .intended_ns = intended_ns,
                                              .made_ns = now_ns},
                                             &value_);
  const auto key = options_.keys == 0 ? std::nullopt : std::optional<absl::string_view>(key_);
  const RecordHeader header = {kSealKey, seal};
  stream.builder->Add(client_.part().clock->WallTimeMs(), key, value_,
                      absl::MakeSpan(&header, seal.empty() || !options_.verify ? 0 : 1));
  stream.sent.sent_count = stream.next_number;
  const auto bytes = static_cast<int64_t>(value_.size());
  stream.open->records.push_back({intended_ns, now_ns, bytes});
  stream.open->value_bytes += bytes;
  buffered_bytes_ += bytes;
  ++buffered_count_;
  const auto count = static_cast<int32_t>(stream.open->records.size());
  if (stream.builder->size_bytes() >= options_.batch_bytes || count == options_.batch_records) {
    Seal(partition);
    List(partition);
  }
}

void Producer::Seal(int32_t partition) {
  Stream& stream = StreamOf(partition);
  // Sequences wrap to 0 after the largest int32.
  stream.next_sequence = static_cast<int32_t>(
      (static_cast<uint32_t>(stream.next_sequence) + stream.open->records.size()) & 0x7fffffff);
  stream.open->bytes = stream.builder->Build();
  stream.ready.push_back(std::move(stream.open));
  ++ready_batch_count_;
  opened_.erase(std::find(opened_.begin(), opened_.end(), partition));
  // Records without keys fill one batch after another, each for the next partition.
  if (options_.keys == 0) {
    sticky_partition_ = (sticky_partition_ + 1) % static_cast<int32_t>(streams_.size());
  }
}

void Producer::List(int32_t partition) {
  Stream& stream = StreamOf(partition);
  if (stream.listed || stream.ready.empty()) return;
  stream.listed = true;
  sendable_.push_back(partition);
}

bool Producer::TakesRequest(const Channel* channel) const {
  return channel != nullptr && channel->up() &&
         channel->in_flight_count() < static_cast<size_t>(options_.depth());
}

// A batch that is not full leaves after its linger, or once the buffer is full, as soon as its
// broker has room.
int64_t Producer::SealLingering(int64_t now_ns) {
  const bool is_full = buffered_bytes_ >= options_.buffer_bytes;
  if (!open_loop_ && !flushing_ && !is_full) return INT64_MAX;
  for (size_t i = 0; i < opened_.size();) {
    const int32_t partition = opened_[i];
    if (!flushing_) {
      const int64_t due_ns = StreamOf(partition).open->records.front().made_ns + options_.linger_ns;
      if (due_ns > now_ns && !is_full) return due_ns;
      // A batch that waits for room needs no deadline: the next answer causes a turn.
      if (!TakesRequest(channels_.ToLeader(partition)) || !StreamOf(partition).ready.empty()) {
        ++i;
        continue;
      }
    }
    Seal(partition);
    List(partition);
  }
  return INT64_MAX;
}

// --- sending ---------------------------------------------------------------------------

int64_t Producer::Turn(int64_t now_ns) {
  channels_.Turn(now_ns);
  const int64_t next_ns = SealLingering(now_ns);
  for (size_t left = sendable_.size(); left > 0; --left) {
    const int32_t partition = sendable_.front();
    sendable_.pop_front();
    Stream& stream = StreamOf(partition);
    stream.listed = false;
    // Each partition sends one batch per round, so no partition waits for another's queue.
    if (SendOne(partition) && !stream.ready.empty()) ++left;
    List(partition);
  }
  return next_ns;
}

bool Producer::MaySend(const Stream& stream) const {
  if (stream.recovering && stream.under_way_count > 0) return false;
  if (identity_.id == kNoProducerId) return true;
  // A broker takes any sequence from a new producer, so a batch could overtake a refused first one.
  if (stream.last_offset < 0) return stream.under_way_count == 0;
  return !options_.allow_reconnects || stream.under_way_count < kRememberedBatches;
}

std::unique_ptr<Producer::Batch> Producer::TakeReady(Stream& stream) {
  stream.recovering = false;
  std::unique_ptr<Batch> batch = std::move(stream.ready.front());
  stream.ready.pop_front();
  --ready_batch_count_;
  return batch;
}

void Producer::TakeAlong(const Channel& channel, Batches* batches) {
  const auto partition_count = static_cast<int32_t>(streams_.size());
  const int32_t first = batches->front()->partition;
  int64_t room_bytes = options_.request_bytes - std::ssize(batches->front()->bytes);
  for (int32_t step = 1; step < partition_count; ++step) {
    const int32_t partition = (first + step) % partition_count;
    Stream& stream = StreamOf(partition);
    if (stream.ready.empty() && stream.open == nullptr) continue;
    if (channels_.ToLeader(partition) != &channel || !MaySend(stream)) continue;
    room_bytes -= stream.ready.empty() ? stream.builder->size_bytes()
                                       : std::ssize(stream.ready.front()->bytes);
    if (room_bytes < 0) return;
    if (stream.ready.empty()) Seal(partition);
    batches->push_back(TakeReady(stream));
  }
}

bool Producer::SendOne(int32_t partition) {
  Stream& stream = StreamOf(partition);
  Channel* const channel = channels_.ToLeader(partition);
  if (!TakesRequest(channel) || stream.ready.empty() || !MaySend(stream)) return false;
  if (options_.acks == 0 && channel->unsent_bytes() > kMaxUnsentBytes) return false;
  Batches batches;
  batches.push_back(TakeReady(stream));
  if (options_.request_bytes > 0) TakeAlong(*channel, &batches);
  Send(*channel, std::move(batches));
  return true;
}

void Producer::Send(Channel& channel, Batches batches) {
  proto::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = options_.timeout_ms();
  auto& topic = request.topic_data.emplace_back();
  topic.name = options_.topic;
  for (const auto& batch : batches) {
    auto& data = topic.partition_data.emplace_back();
    data.index = batch->partition;
    data.records = absl::string_view(batch->bytes);
    if (++batch->times_sent > 1) {
      StreamOf(batch->partition).sent.retried.Add(batch->first_number, batch->end_number());
      sent_again_count_ += static_cast<int64_t>(batch->records.size());
    }
  }
  const uint64_t tag = next_tag_++;
  channel.Send(request, client_.cluster().VersionOf(ApiKey::kProduce), tag, options_.acks != 0);
  if (options_.acks == 0) {
    const int64_t now_ns = client_.NowNs();
    for (const auto& batch : batches) Acknowledge(*batch, -1, now_ns);
    return;
  }
  for (const auto& batch : batches) ++StreamOf(batch->partition).under_way_count;
  under_way_.emplace(tag, std::move(batches));
}

Producer::Batches Producer::TakeUnderWay(uint64_t tag) {
  const auto found = under_way_.find(tag);
  if (found == under_way_.end()) return {};
  Batches batches = std::move(found->second);
  under_way_.erase(found);
  for (const auto& batch : batches) --StreamOf(batch->partition).under_way_count;
  return batches;
}

void Producer::TakeBack(std::unique_ptr<Batch> batch) {
  const int32_t partition = batch->partition;
  Stream& stream = StreamOf(partition);
  stream.recovering = true;
  const auto after = std::find_if(stream.ready.begin(), stream.ready.end(), [&](const auto& other) {
    return other->first_number > batch->first_number;
  });
  stream.ready.insert(after, std::move(batch));
  ++ready_batch_count_;
  List(partition);
}

// --- answers ---------------------------------------------------------------------------

void Producer::Acknowledge(const Batch& batch, int64_t base_offset, int64_t now_ns) {
  Stream& stream = StreamOf(batch.partition);
  if (base_offset >= 0) {
    stream.sent.acknowledged.Add(batch.first_number, batch.end_number());
    const int64_t end_offset = base_offset + static_cast<int64_t>(batch.records.size());
    // A retried batch may rightly get the offset of its first append.
    if (base_offset <= stream.last_offset && batch.times_sent == 1) ++bad_offset_count_;
    stream.last_offset = std::max(stream.last_offset, end_offset - 1);
    client_.shared().NoteAcknowledged(batch.partition, end_offset);
  }
  if (counts_acknowledgements_) {
    for (const Made& made : batch.records) {
      recorder_->Done(made.intended_ns, made.made_ns, now_ns, made.bytes);
    }
  } else if (options_.acks != 0) {
    for (const Made& made : batch.records) recorder_->Acknowledged(made.intended_ns, now_ns);
  }
  buffered_bytes_ -= batch.value_bytes;
  buffered_count_ -= static_cast<int64_t>(batch.records.size());
}

void Producer::Drop(const Batch& batch, absl::string_view why, int64_t now_ns) {
  recorder_->Error(why, now_ns, static_cast<int64_t>(batch.records.size()));
  buffered_bytes_ -= batch.value_bytes;
  buffered_count_ -= static_cast<int64_t>(batch.records.size());
}

bool Producer::TryExcuseGap(Batch& batch) {
  const auto& ready = StreamOf(batch.partition).ready;
  if (!ready.empty() && ready.front()->first_number < batch.first_number) return true;
  return ++batch.unexplained_gap_count < kMaxUnexplainedGaps;
}

void Producer::OnAnswer(std::unique_ptr<Batch> batch, ErrorCode error, absl::string_view message,
                        int64_t base_offset, int64_t now_ns) {
  // DUPLICATE_SEQUENCE_NUMBER means that an earlier attempt was appended.
  if (error == ErrorCode::kNone || error == ErrorCode::kDuplicateSequenceNumber) {
    Acknowledge(*batch, std::max<int64_t>(base_offset, 0), now_ns);
  } else if (IsRetriable(error) ||
             (error == ErrorCode::kOutOfOrderSequenceNumber && TryExcuseGap(*batch))) {
    client_.shared().incidents.OnRefused("produce", error, message);
    client_.AskForMetadata();
    TakeBack(std::move(batch));
  } else {
    if (!message.empty()) client_.shared().incidents.OnRefused("produce", error, message);
    Drop(*batch, absl::StrCat("produce: ", ErrorCodeName(error)), now_ns);
  }
}

bool Producer::OnResponse(Channel&, uint64_t tag, wire::Reader& reader) {
  proto::ProduceResponse response;
  if (!response.Decode(reader, client_.cluster().VersionOf(ApiKey::kProduce))) return false;
  if (response.responses.size() != 1) return false;
  client_.shared().incidents.OnThrottled("produce", response.throttle_time_ms);
  Batches batches = TakeUnderWay(tag);
  if (batches.empty()) return true;
  // A broker may answer the partitions in another order than the request's.
  auto& answers = response.responses[0].partition_responses;
  std::sort(answers.begin(), answers.end(),
            [](const auto& a, const auto& b) { return a.index < b.index; });
  std::sort(batches.begin(), batches.end(),
            [](const auto& a, const auto& b) { return a->partition < b->partition; });
  if (!std::equal(
          answers.begin(), answers.end(), batches.begin(), batches.end(),
          [](const auto& answer, const auto& batch) { return answer.index == batch->partition; })) {
    for (auto& batch : batches) TakeBack(std::move(batch));
    return false;
  }
  const int64_t now_ns = client_.NowNs();
  for (size_t i = 0; i < batches.size(); ++i) {
    OnAnswer(std::move(batches[i]), answers[i].error_code, answers[i].error_message.value_or(""),
             answers[i].base_offset, now_ns);
  }
  return true;
}

void Producer::OnBroken(Channel&, const absl::Status&, const std::vector<uint64_t>& tags) {
  client_.AskForMetadata();
  for (const uint64_t tag : tags) {
    for (auto& batch : TakeUnderWay(tag)) TakeBack(std::move(batch));
  }
}

}  // namespace gyre::load
