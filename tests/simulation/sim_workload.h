// Kafka clients for a simulated broker. Each retries through lost connections and errors, and
// remembers what the broker acknowledged.
//
// Threads: one.  Borrows: network and clock.
#ifndef GYRE_TESTS_SIMULATION_SIM_WORKLOAD_H_
#define GYRE_TESTS_SIMULATION_SIM_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/concurrent/thread_runner.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/simulation/sim_client.h"

namespace gyre::sim {

// The last answer of `client`. A malformed answer fails the test.
template <typename Response>
Response AnswerOf(const SimClient& client, int16_t version) {
  Response response;
  EXPECT_TRUE(client.Decode(version, &response)) << "a malformed answer";
  return response;
}

// A client with one request at a time.
class SimWorker {
 public:
  explicit SimWorker(SimClient client) : client_(std::move(client)) {}
  virtual ~SimWorker() = default;

  virtual bool done() const = 0;
  // The worker does nothing before this time. kNever: the worker is not resting.
  virtual int64_t rest_end_ns() const { return ThreadBody::kNever; }
  // An actor's step.
  bool Step();

 protected:
  virtual void Ask() = 0;
  virtual void OnAnswer() = 0;
  virtual void OnLost() {}
  SimClient& client() { return client_; }

 private:
  friend class RoutedClient;  // steps a worker in a cluster

  SimClient client_;
};

struct KeyedRecord {
  std::string key;
  std::string value;

  bool operator==(const KeyedRecord&) const = default;
};
using RecordsByOffset = std::map<int64_t, KeyedRecord>;

// Writes records with a few keys to partition 0, with acks=all.
class KeyedProducer final : public SimWorker {
 public:
  KeyedProducer(SimClient client, uint64_t seed, const Clock& clock, std::string topic,
                size_t record_count);

  bool done() const override { return acknowledged_.size() == record_count_; }
  const RecordsByOffset& acknowledged() const { return acknowledged_; }

 private:
  void Ask() override;
  void OnAnswer() override;
  void DrawRecord();

  Random random_;
  const Clock& clock_;
  const std::string topic_;
  const size_t record_count_;
  KeyedRecord pending_;
  RecordsByOffset acknowledged_;
};

// Joins a group, fetches the offset of its own partition, and commits the offsets that follow. It
// joins again after each error and each lost connection. A fetched offset below the last
// acknowledged commit fails the test.
class GroupMember final : public SimWorker {
 public:
  static constexpr int32_t kSessionTimeoutMs = 300;

  GroupMember(SimClient client, std::string topic, int32_t partition, int64_t last_offset);

  bool done() const override { return phase_ == Phase::kCommit && acknowledged_ == last_offset_; }
  // Joins and fetches once more.
  void Rejoin() { phase_ = Phase::kFindCoordinator; }
  // Whether the member ever led a generation with a second member.
  bool has_led_others() const { return has_led_others_; }
  // The fetches that returned an offset.
  int fetch_count() const { return fetch_count_; }

 private:
  enum class Phase : uint8_t { kFindCoordinator, kJoin, kSync, kFetchOffset, kCommit };

  void Ask() override;
  void OnAnswer() override;
  void OnLost() override { Rejoin(); }
  // Takes in the answer of the present phase.
  ErrorCode ReadAnswer();
  ErrorCode ReadFetchedOffset();

  const std::string topic_;
  const int32_t partition_;
  const int64_t last_offset_;
  Phase phase_ = Phase::kFindCoordinator;
  std::string member_id_;
  int32_t generation_ = -1;
  int64_t sent_ = -1;
  int64_t acknowledged_ = -1;
  bool has_led_others_ = false;
  int fetch_count_ = 0;
};

// Reads partition 0 from its first offset to its high watermark.
class LogReader final : public SimWorker {
 public:
  LogReader(SimClient client, std::string topic)
      : SimWorker(std::move(client)), topic_(std::move(topic)) {}

  bool done() const override { return is_at_end_; }
  // Begins anew.
  void Rewind();
  int64_t start_offset() const { return start_offset_; }
  const RecordsByOffset& records() const { return records_; }

 private:
  void Ask() override;
  void OnAnswer() override;

  const std::string topic_;
  int64_t start_offset_ = -1;  // -1: not known yet
  int64_t next_offset_ = 0;
  bool is_at_end_ = true;  // until the first Rewind
  RecordsByOffset records_;
};

// Creates a topic, unless the topic exists.
class TopicCreator final : public SimWorker {
 public:
  TopicCreator(SimClient client, std::string topic, int32_t partition_count,
               std::map<std::string, std::string> configs);

  bool done() const override { return exists_; }

 private:
  void Ask() override;
  void OnAnswer() override;

  const std::string topic_;
  const int32_t partition_count_;
  const std::map<std::string, std::string> configs_;
  bool exists_ = false;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_WORKLOAD_H_
