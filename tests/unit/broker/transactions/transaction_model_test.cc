// Producers of both versions compete for two transactional ids, while requests and markers are
// lost, repeated and delayed and the coordinator crashes. The partitions are a model.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "engine/broker/transactions/transaction_messages.h"
#include "engine/broker/transactions/transaction_metadata.h"
#include "engine/broker/transactions/transaction_rules.h"
#include "engine/broker/transactions/transaction_table.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/unit/broker/coordinator/fake_host.h"
#include "tests/unit/broker/transactions/test_coordinator.h"

namespace gyre {
namespace {

class TransactionModel : private TestCoordinator {
 public:
  TransactionModel(uint64_t seed, sim::Outcome& total) : random_(seed), total_(total) {
    feature_level = static_cast<int16_t>(random_.Below(3));
    config.id_expiration_ms = 3 * kTimeoutMs;
    host.holds_answers = true;
    for (const char* id : {"a", "a", "b"}) {
      clients_.push_back({id, random_.OneIn(2) ? TransactionVersion::k1 : TransactionVersion::k2});
      const auto epoch = static_cast<int16_t>(TransactionMetadata::kLastEpoch - random_.Below(8));
      const TransactionMetadata old{.producer = {next_producer_id_++, epoch}, .update_time_ms = 0};
      host.Write(EncodeTransactionKey(id), EncodeTransactionValue(old, feature_level));
    }
    Commit();
    Reload();
  }

  void Step() {
    const uint64_t dice = random_.Below(200);
    if (dice < 60) {
      Send(clients_[random_.Below(clients_.size())]);
    } else if (dice < 110) {
      DeliverRequest();
    } else if (dice < 160) {
      Commit();
    } else if (dice < 185) {
      DeliverMarker();
    } else if (dice < 197) {
      AdvanceMs(random_.Between(0, random_.OneIn(15) ? 4 * kTimeoutMs : 300));
    } else if (dice < 199) {
      host.ReleaseAnswers(ErrorCode::kCoordinatorNotAvailable);  // The disk is slow.
    } else {
      Crash();
    }
    host.RunSteps();
    table->CheckInvariants();
    CheckReplay();
  }

  // Once the faults stop, every transaction ends as its producer was told.
  void Finish() {
    for (int round = 0; round < 8; ++round) {
      AdvanceMs(kTimeoutMs);
      Commit();
      for (const SentMarker& sent : markers) {
        for (const TopicPartition& partition : sent.partitions) Mark(sent.marker, partition);
      }
      AnswerMarkers();
    }
    for (const auto& [key, producer] : producers_) EXPECT_FALSE(producer.open.has_value());
    for (const Transaction& transaction : transactions_) {
      EXPECT_LE(transaction.outcomes.size(), 1u) << "a torn transaction";
    }
    EXPECT_EQ(counts.memory.used_bytes(), 0) << "every id has expired";
    total_["timeouts"] += static_cast<int64_t>(counts.timeouts.value());
    total_["fences"] += static_cast<int64_t>(counts.fences.value());
  }

 private:
  static constexpr int32_t kTimeoutMs = 5'000;

  enum class Action : uint8_t { kInit, kAdd, kWrite, kCommit, kAbort };
  struct Client {
    std::string id;
    TransactionVersion version;
    std::optional<ProducerIdAndEpoch> producer;
    // The client repeats its action until it hears an answer that is not retriable.
    Action action = Action::kInit;
    int64_t action_number = 0;
    TopicPartition partition;
    size_t transaction = 0;
  };
  struct Transaction {
    bool asked_to_commit = false;
    std::set<bool> outcomes;  // that partitions applied and that the producer heard
  };
  // A partition's knowledge of one producer id.
  struct Producer {
    int16_t epoch = -1;
    int64_t marker_count = 0;
    std::optional<size_t> open;
  };

  // --- Clients.

  void Send(Client& client) {
    if (client.action == Action::kCommit) transactions_[client.transaction].asked_to_commit = true;
    // Only version 2 promises anything about requests that arrive after their retry was answered.
    if (client.version == TransactionVersion::k1) return Handle(client, Client(client));
    requests_.emplace_back([this, &client, sent = client] { Handle(client, sent); });
  }

  void DeliverRequest() {
    if (requests_.empty()) return;
    const size_t index = random_.OneIn(5) ? random_.Below(requests_.size()) : requests_.size() - 1;
    requests_[index]();
    if (!random_.OneIn(8)) requests_.erase(requests_.begin() + static_cast<ptrdiff_t>(index));
  }

  void Handle(Client& client, const Client& sent) {
    TransactionAnswer answer = [this, &client, number = sent.action_number](TransactionResult got) {
      if (client.action_number == number && !random_.OneIn(8)) OnAnswer(client, got);
    };
    std::optional<int64_t> spare;
    if (!random_.OneIn(10)) spare = next_producer_id_++;
    const ProducerIdAndEpoch producer = sent.producer.value_or(ProducerIdAndEpoch());
    switch (sent.action) {
      case Action::kInit:
        return table->InitProducer({sent.id, kTimeoutMs, sent.producer, spare}, std::move(answer));
      case Action::kAdd:
        return table->AddPartitions({sent.id, producer, sent.version, {sent.partition}},
                                    std::move(answer));
      case Action::kWrite:
        return Write(sent, producer, std::move(answer));
      case Action::kCommit:
      case Action::kAbort:
        return table->EndTransaction(
            {sent.id, producer, sent.action == Action::kCommit, sent.version, spare},
            std::move(answer));
    }
  }

  void OnAnswer(Client& client, TransactionResult result) {
    if (result.error == ErrorCode::kConcurrentTransactions ||
        result.error == ErrorCode::kCoordinatorLoadInProgress ||
        result.error == ErrorCode::kCoordinatorNotAvailable ||
        result.error == ErrorCode::kNotCoordinator) {
      return;
    }
    ++client.action_number;
    if (result.error == ErrorCode::kNone && client.action == Action::kInit) {
      EXPECT_GE(LastCommitted(result.producer.id).producer.epoch, result.producer.epoch);
    }
    if (result.error != ErrorCode::kNone) {
      // The producer tries to recover with its pair, or is started anew.
      if (client.action == Action::kInit) client.producer.reset();
      client.action = Action::kInit;
    } else if (client.action == Action::kAdd) {
      client.action = Action::kWrite;
    } else if (client.action != Action::kWrite) {
      BeginTransaction(client, result.producer);
    } else if (random_.OneIn(2)) {
      ChoosePartition(client);
    } else {
      client.action = random_.OneIn(3) ? Action::kAbort : Action::kCommit;
    }
  }

  void BeginTransaction(Client& client, ProducerIdAndEpoch producer) {
    EXPECT_LE(producer.epoch, TransactionMetadata::kLastEpoch);
    if (client.action != Action::kInit) {
      transactions_[client.transaction].outcomes.insert(client.action == Action::kCommit);
      ++total_[client.action == Action::kCommit ? "commits" : "aborts"];
      if (producer.id != client.producer->id) ++total_["ends with a new id"];
    }
    client.producer = producer;
    client.transaction = transactions_.size();
    transactions_.emplace_back();
    ChoosePartition(client);
  }

  void ChoosePartition(Client& client) {
    client.partition = {"t", static_cast<int32_t>(random_.Below(3))};
    client.action = client.version == TransactionVersion::k1 ? Action::kAdd : Action::kWrite;
  }

  // --- Partitions.

  void Write(const Client& sent, ProducerIdAndEpoch producer, TransactionAnswer answer) {
    Producer& known = producers_[{sent.partition, producer.id}];
    auto append = [sent, producer, &known, guard = known.marker_count,
                   answer = std::move(answer)](TransactionResult verified) mutable {
      if (verified.error != ErrorCode::kNone) return answer(verified);
      if (producer.epoch < known.epoch) return answer({ErrorCode::kInvalidProducerEpoch});
      if (sent.version == TransactionVersion::k1 && guard != known.marker_count) {
        return answer({ErrorCode::kInvalidTxnState});
      }
      EXPECT_EQ(known.open.value_or(sent.transaction), sent.transaction) << "transactions overlap";
      known.epoch = producer.epoch;
      known.open = sent.transaction;
      answer({});
    };
    Verification verification{sent.id, producer, sent.version, {sent.partition}};
    if (sent.version == TransactionVersion::k2) {
      return table->AddPartitions(std::move(verification), std::move(append));
    }
    host.WhenCommitted([append = std::move(append),
                        found = table->CheckWrites(verification).at(0)](ErrorCode error) mutable {
      append({error == ErrorCode::kNone ? found : error});
    });
  }

  void Mark(const TransactionMarker& marker, const TopicPartition& partition) {
    const TransactionMetadata decided = LastCommitted(marker.producer.id);
    EXPECT_TRUE(decided.is_prepared() && decided.producer == marker.producer &&
                decided.commits() == marker.commits)
        << "a marker without a committed decision";
    Producer& known = producers_[{partition, marker.producer.id}];
    // A coordinator that sends only one attempt at a time never sends an outdated marker.
    EXPECT_GE(marker.producer.epoch, known.epoch);
    known.epoch = marker.producer.epoch;
    ++known.marker_count;
    if (const std::optional<size_t> open = std::exchange(known.open, std::nullopt)) {
      EXPECT_TRUE(!marker.commits || transactions_[*open].asked_to_commit);
      transactions_[*open].outcomes.insert(marker.commits);
    }
  }

  // Each marker may be lost, and so may its answer.
  void DeliverMarker() {
    if (markers.empty()) return;
    std::swap(markers[random_.Below(markers.size())], markers.back());
    SentMarker sent = std::move(markers.back());
    markers.pop_back();
    std::vector<ErrorCode> errors;
    for (const TopicPartition& partition : sent.partitions) {
      const bool arrives = !random_.OneIn(6);
      if (arrives) Mark(sent.marker, partition);
      errors.push_back(arrives && !random_.OneIn(6) ? ErrorCode::kNone
                                                    : ErrorCode::kRequestTimedOut);
    }
    sent.done(std::move(errors));
  }

  // --- The coordinator's log.

  void Commit() {
    committed_count_ = host.entries.size();
    host.ReleaseAnswers();
  }

  TransactionMetadata LastCommitted(int64_t producer_id) const {
    for (size_t count = committed_count_; count > 0; --count) {
      const std::optional<std::string>& value = host.entries[count - 1].value;
      const std::optional<TransactionMetadata> stored = DecodeTransactionValue(value.value_or(""));
      if (stored.has_value() && stored->producer.id == producer_id) return *stored;
    }
    return {};
  }

  void Crash() {
    ++total_["crashes"];
    if (random_.OneIn(2)) DeliverMarker();
    host.entries.resize(committed_count_ +
                        random_.Below(host.entries.size() - committed_count_ + 1));
    Reload();
  }

  void CheckReplay() {
    FakeHost compacted;
    compacted.time_ms = host.time_ms;
    for (const char* id : {"a", "b"}) {
      const auto last = std::ranges::find(host.entries.rbegin(), host.entries.rend(),
                                          EncodeTransactionKey(id), &FakeHost::Entry::key);
      compacted.entries.push_back(*last);
    }
    TransactionCounts replayed_counts;
    const std::unique_ptr<TransactionTable> replayed = MakeTable(compacted, replayed_counts);
    ASSERT_TRUE(compacted.TryReplayInto(*replayed));
    for (const char* id : {"a", "b"}) {
      const TransactionMetadata* const live = table->Find(id);
      ASSERT_EQ(live == nullptr, replayed->Find(id) == nullptr);
      if (live != nullptr) CheckStored(*live, *replayed->Find(id));
    }
  }

  void CheckStored(const TransactionMetadata& live, TransactionMetadata stored) const {
    const bool may_expect = live.state == TransactionState::kOngoing && live.client_version == 2;
    if (may_expect || (stored.is_prepared() && live.is_prepared())) {
      EXPECT_TRUE(std::ranges::includes(stored.partitions, live.partitions));
      stored.partitions = live.partitions;
    } else if (stored.is_prepared()) {
      stored = AfterMarkers(stored, live.update_time_ms);  // That record is held back.
    }
    if (stored.previous_epoch == -1) stored.previous_epoch = live.previous_epoch;
    if (feature_level == 0 && live.client_version != 2) {
      stored.previous_producer_id = live.previous_producer_id;
    }
    EXPECT_TRUE(stored == live) << TransactionStateName(live.state);
  }

  Random random_;
  sim::Outcome& total_;
  int64_t next_producer_id_ = 0;
  size_t committed_count_ = 0;
  std::vector<Client> clients_;
  std::vector<std::function<void()>> requests_;  // on their way
  std::vector<Transaction> transactions_;
  std::map<std::pair<TopicPartition, int64_t>, Producer> producers_;
};

void RunTransactionModel(uint64_t seed, const int& step_count, sim::Outcome& total) {
  TransactionModel model(seed, total);
  for (int step = 0; step < step_count && !::testing::Test::HasFailure(); ++step) model.Step();
  model.Finish();
}

TEST(TransactionModelTest, EveryTransactionEndsWholeAndAsItsProducerHeard) {
  sim::Outcome total = sim::RunSeeds(RunTransactionModel, 1, 40, 800);
  for (const char* event : {"commits", "aborts", "timeouts", "fences", "crashes"}) {
    EXPECT_GT(total[event], 0) << event;
  }
}

}  // namespace
}  // namespace gyre
