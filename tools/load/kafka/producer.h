// A producer, which collects records into batches by partition and sends each stream's batches in
// order. Failed batches are sent again, in order, once their stream has no request in flight. With
// a producer id, the retries make no duplicates. A request carries one batch, or with
// --request_bytes one batch of each partition that has records for the request's broker.
//
// Threads: its client's.
// Invariant: every record added is in exactly one of: the open batch, ready, under way,
// acknowledged, failed.
#ifndef GYRE_TOOLS_LOAD_KAFKA_PRODUCER_H_
#define GYRE_TOOLS_LOAD_KAFKA_PRODUCER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "proto/wire/error_code.h"
#include "tools/load/checks.h"
#include "tools/load/kafka/client.h"
#include "tools/load/payload.h"

namespace gyre::load {

class Producer final : public ChannelEvents {
 public:
  // `index` numbers the producers of the part. With `counts_acknowledgements` an operation ends
  // when its record is acknowledged; otherwise it ends when the record is consumed.
  Producer(KafkaClient& client, int32_t index, bool counts_acknowledgements);

  // Open connects to every leader; ready() is true once all connections are up.
  void Open();
  bool ready() const;

  void Start(Recorder& recorder, bool open_loop);
  // There is room for one more record.
  bool HasRoom() const;
  void Add(int64_t intended_ns, int64_t now_ns);
  // Batches that are not full wait no longer.
  void Flush() { flushing_ = true; }
  // Sends the batches that have room. Returns the time at which the next linger ends.
  int64_t Turn(int64_t now_ns);
  // With acks=0 a record leaves the buffer before the socket has taken the request.
  bool drained() const { return buffered_count_ == 0 && !channels_.HasUnsentBytes(); }

  const StreamSent& sent(int32_t partition) const {
    return streams_[static_cast<size_t>(partition)].sent;
  }
  int64_t unanswered_count() const { return buffered_count_; }
  int64_t sent_again_count() const { return sent_again_count_; }
  void LetGo() { channels_.LetGo(); }
  LostConnections lost_connections() const { return channels_.lost_connections(); }
  // Acknowledged offsets that did not rise within a stream.
  int64_t bad_offset_count() const { return bad_offset_count_; }

  bool OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) override;
  void OnBroken(Channel& channel, const absl::Status& why,
                const std::vector<uint64_t>& tags) override;

 private:
  struct Made {
    int64_t intended_ns;
    int64_t made_ns;
    int64_t bytes;
  };
  struct Batch {
    int32_t partition = 0;
    int64_t first_number = 0;
    int32_t times_sent = 0;
    int32_t unexplained_gap_count = 0;  // refusals of its sequence while no earlier batch waited
    int64_t value_bytes = 0;
    std::vector<Made> records;
    std::string bytes;

    int64_t end_number() const { return first_number + static_cast<int64_t>(records.size()); }
  };
  // The batches of one request, each of another partition.
  using Batches = std::vector<std::unique_ptr<Batch>>;
  struct Stream {
    uint32_t id = 0;
    int64_t next_number = 0;
    int32_t next_sequence = 0;
    int64_t last_offset = -1;
    StreamSent sent;
    std::unique_ptr<Batch> open;
    std::unique_ptr<BatchBuilder> builder;
    std::deque<std::unique_ptr<Batch>> ready;  // by first_number
    int32_t under_way_count = 0;
    bool recovering = false;  // sending pauses until all batches in flight are answered
    bool listed = false;      // in sendable_
  };

  int32_t ChoosePartition(std::string* key);
  Stream& StreamOf(int32_t partition) { return streams_[static_cast<size_t>(partition)]; }
  void OpenBatch(int32_t partition);
  void Seal(int32_t partition);
  void List(int32_t partition);
  bool TakesRequest(const Channel* channel) const;
  int64_t SealLingering(int64_t now_ns);
  bool MaySend(const Stream& stream) const;
  std::unique_ptr<Batch> TakeReady(Stream& stream);
  // Adds batches of the other partitions that `channel` leads to the one batch in `batches`.
  void TakeAlong(const Channel& channel, Batches* batches);
  // Returns whether a batch of the partition was sent.
  bool SendOne(int32_t partition);
  void Send(Channel& channel, Batches batches);
  // Returns whether to send a batch again after OUT_OF_ORDER_SEQUENCE_NUMBER. Counts the refusal,
  // unless an earlier batch waits to be sent again.
  bool TryExcuseGap(Batch& batch);
  void OnAnswer(std::unique_ptr<Batch> batch, ErrorCode error, absl::string_view message,
                int64_t base_offset, int64_t now_ns);
  void TakeBack(std::unique_ptr<Batch> batch);
  void Acknowledge(const Batch& batch, int64_t base_offset, int64_t now_ns);
  void Drop(const Batch& batch, absl::string_view why, int64_t now_ns);
  Batches TakeUnderWay(uint64_t tag);

  KafkaClient& client_;
  const Options& options_;
  const ProducerIdentity identity_;
  const bool counts_acknowledgements_;
  ChannelSet channels_;
  Recorder* recorder_ = nullptr;
  bool open_loop_ = false;
  bool flushing_ = false;
  PayloadSource source_;
  Random random_;
  std::vector<Stream> streams_;            // by partition
  std::vector<int32_t> opened_;            // partitions with an open batch, oldest first
  std::deque<int32_t> sendable_;           // partitions with ready batches
  std::map<uint64_t, Batches> under_way_;  // by tag
  uint64_t next_tag_ = 1;
  int32_t sticky_partition_;
  int64_t buffered_bytes_ = 0;
  int64_t buffered_count_ = 0;  // records that are not settled
  int64_t ready_batch_count_ = 0;
  int64_t sent_again_count_ = 0;
  int64_t bad_offset_count_ = 0;
  std::string value_, key_;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_PRODUCER_H_
