// A consumer of some partitions. The consumer keeps one Fetch in flight to each leader, for all of
// its partitions on that broker.
//
// Threads: its client's.
#ifndef GYRE_TOOLS_LOAD_KAFKA_CONSUMER_H_
#define GYRE_TOOLS_LOAD_KAFKA_CONSUMER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "tools/load/kafka/client.h"
#include "tools/load/kafka/partition_reader.h"

namespace gyre::load {

enum class ConsumerMode : uint8_t {
  kMeasureFetches,  // consume: an operation is a record, its latency the Fetch's
  kMeasureRecords,  // end-to-end: the latency is in the record
  kVerify,          // reading back: nothing is measured
};

class Consumer final : public ChannelEvents, private RecordSink {
 public:
  using OnAdvance = std::function<void(int32_t partition, int64_t offset)>;

  // Reads `partitions` from the part's start offsets.
  // `partitions` must be in ascending order.
  Consumer(KafkaClient& client, const std::vector<int32_t>& partitions, ConsumerMode mode);

  // Replaces the partitions and their offsets. Answers to earlier Fetches are then ignored.
  void Assign(const std::map<int32_t, int64_t>& offsets);
  // `on_advance` gets a partition's next offset whenever records were consumed.
  void set_on_advance(OnAdvance on_advance) { on_advance_ = std::move(on_advance); }

  void Open();
  bool ready() const;
  // `recorder` may be null (kVerify).
  void Start(Recorder* recorder);
  void Turn(int64_t now_ns);

  // True when every partition was read up to its entry of `ends`, or has failed.
  bool AllReadTo(const std::vector<int64_t>& ends) const;

  void LetGo() { channels_.LetGo(); }
  LostConnections lost_connections() const { return channels_.lost_connections(); }

  bool OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) override;
  void OnBroken(Channel& channel, const absl::Status& why,
                const std::vector<uint64_t>& tags) override;

 private:
  struct Position {
    int32_t partition = 0;
    int64_t offset = 0;
    int64_t paused_until_ns = 0;   // INT64_MAX after a final error
    int64_t acknowledged_end = 0;  // at the sending of the latest Fetch
  };
  struct Under {
    int64_t sent_ns = 0;
    bool is = false;
  };

  void OnRecord(const PayloadHeader& header, int64_t bytes) override;
  void SendFetch(Channel& channel, const std::vector<size_t>& indices);
  Position* PositionOf(int32_t partition);
  PartitionReader::Read Consume(Position& position, const proto::FetchResponse::Partition& answer);
  void ReportError(ErrorCode error);
  void OnPartitionError(Position& position, ErrorCode error);

  KafkaClient& client_;
  const Options& options_;
  const ConsumerMode mode_;
  ChannelSet channels_;
  Recorder* recorder_ = nullptr;
  std::vector<Position> positions_;  // sorted by partition
  uint64_t assignment_count_ = 0;    // the tag of Fetches for the present partitions
  OnAdvance on_advance_;
  std::map<Channel*, Under> under_way_;
  size_t rotation_ = 0;
  int64_t now_ns_ = 0;  // of the response that is read
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_CONSUMER_H_
