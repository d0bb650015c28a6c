// One thread's producers and consumers: produce, consume and end-to-end.
#ifndef GYRE_TOOLS_LOAD_KAFKA_KAFKA_LOAD_H_
#define GYRE_TOOLS_LOAD_KAFKA_KAFKA_LOAD_H_

#include <memory>
#include <vector>

#include "tools/load/kafka/client.h"
#include "tools/load/kafka/consumer.h"
#include "tools/load/kafka/membership.h"
#include "tools/load/kafka/producer.h"
#include "tools/load/kafka/read_progress.h"
#include "tools/load/workload.h"

namespace gyre::load {

class KafkaLoad final : public ClientLoad {
 public:
  using ClientLoad::ClientLoad;

  absl::Status Open(Connector& connector) override;
  void TurnWhileOpening(int64_t now_ns) override;
  bool ready() const override;
  absl::Status failure() const override;
  void Start(Recorder& recorder) override;
  int64_t Turn(int64_t now_ns) override;
  bool Done(int64_t now_ns) const override;
  void LetGo() override;
  void Collect(PartResult* result) override;

  void OnClosed(ConnectionHandle connection, const absl::Status& why) override;

  struct IndexedProducer {
    int32_t index;
    std::unique_ptr<Producer> producer;
  };
  const std::vector<IndexedProducer>& producers() const { return producers_; }

 private:
  void MakeProducers();
  void MakeConsumers(ConsumerMode mode);
  void MakeGroupConsumers(ConsumerMode mode);
  void TurnMemberships(int64_t now_ns);
  int64_t TurnProducers(int64_t now_ns);
  // The producer that takes the next record; nullptr: none has room.
  Producer* NextWithRoom();
  void UpdateDone(int64_t now_ns);
  bool ConsumersDone(int64_t now_ns);

  Schedule schedule_;  // from Start on
  Recorder* recorder_ = nullptr;
  std::vector<IndexedProducer> producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<Membership>> memberships_;  // with --group, one per consumer
  ReadProgress read_progress_;                            // after the last write
  size_t next_producer_ = 0;
  bool writing_ = false;
  bool was_drained_ = true;  // when LetGo closed the producers' channels
  bool done_ = false;        // with producing and consuming; members may still have to leave
  int64_t opened_ns_ = 0;
  absl::Status first_failure_;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_KAFKA_LOAD_H_
