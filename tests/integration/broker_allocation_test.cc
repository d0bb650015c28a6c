// Requests that run on handlers take nothing from the heap on I/O threads after a warm-up:
// produces (sent ahead, with every acks), fetches of what is there and of what comes later.
// allocation_test has the engine's other paths, with a handler of its own.
#include <string>

#include "gtest/gtest.h"
#include "tests/integration/broker_harness.h"
#include "tests/integration/counting_allocator.h"

namespace gyre {
namespace {

using testing::AllocationCount;

constexpr int32_t kInFlight = 5;

class BrokerAllocationTest : public ::testing::TestWithParam<Dispatch>, public BrokerHarness {
 protected:
  void SetUp() override {
    if (!testing::CountsAllocations()) GTEST_SKIP() << "a sanitizer has its own allocator";
    options.network.processor.connection.dispatch = GetParam();
    options.network.processor.connection.max_in_flight_requests_per_connection = kInFlight;
    const absl::Status started = Start();
    ASSERT_TRUE(started.ok()) << started;
    ASSERT_EQ(Connect().CreateTopic("t"), ErrorCode::kNone);
  }

  // More produces than may be in flight; those with acks=0 go unanswered.
  static void ProduceAhead(Client& client, absl::string_view batch, int64_t* end_offset) {
    constexpr int kCount = 3 * kInFlight;
    // The last one is synced, and what is before it: consumers see them.
    const auto acks_of = [](int i) { return static_cast<int16_t>((i + 1) % 3 - 1); };
    for (int i = 0; i < kCount; ++i) {
      ASSERT_TRUE(client.Send(Client::MakeProduce("t", batch, acks_of(i)), 9, i));
    }
    for (int i = 0; i < kCount; ++i) {
      if (acks_of(i) == 0) continue;
      ASSERT_TRUE(client.Receive());
      const auto response = client.As<proto::ProduceResponse>(9, i);
      ASSERT_EQ(response.responses.at(0).partition_responses.at(0).base_offset, *end_offset + i);
    }
    *end_offset += kCount;
  }

  // An inline Fetch allocates as on a handler. Wanting two bytes keeps a Fetch on the handlers.
  static proto::FetchRequest MakeFetch(int64_t offset, int32_t max_wait_ms = 0) {
    proto::FetchRequest request = Client::MakeFetch("t", offset, max_wait_ms);
    request.min_bytes = 2;
    return request;
  }
  static size_t FetchedBytes(Client& client, int64_t offset) {
    return client.Call(MakeFetch(offset), 12)
        .responses.at(0)
        .partitions.at(0)
        .records.bytes()
        .size();
  }

  void Exchange(int rounds) {
    // A Produce that runs inline allocates as on a handler, so these batches are too large for
    // that.
    const std::string small =
        Client::Batch(std::string(GetParam() == Dispatch::kInline ? 20'000 : 1, 'x'));
    const std::string large = Client::Batch(std::string(60'000, 'y'));
    Client producer = Connect();
    Client consumer = Connect();
    for (int i = 0; i < rounds && !HasFatalFailure(); ++i) {
      ProduceAhead(producer, i % 4 == 0 ? large : small, &end_offset_);
      // Small ranges are copied beside the header, large ones leave the file.
      ASSERT_GE(FetchedBytes(consumer, end_offset_ - 1), small.size());
      ASSERT_GE(FetchedBytes(consumer, end_offset_ - 15), 15 * small.size());
      ASSERT_TRUE(consumer.Send(MakeFetch(end_offset_, 20'000), 12));
      ASSERT_FALSE(consumer.HasBytesWithin(1));
      ASSERT_EQ(producer.Produce("t", small), end_offset_++);
      ASSERT_TRUE(consumer.Receive());
    }
  }

  int64_t end_offset_ = 0;
};

TEST_P(BrokerAllocationTest, ProducesAndFetchesAllocateNothingOnIoThreads) {
  // A small fetch leaves as several buffers, so every processor makes its first gathered send here.
  Client readers[] = {Connect(), Connect(), Connect(), Connect()};
  ASSERT_EQ(readers[0].Produce("t", Client::Batch("x")), end_offset_++);
  for (Client& reader : readers) ASSERT_FALSE(reader.Fetch("t", 0).empty());
  // Connections come and go on every processor.
  for (int i = 0; i < 6 && !HasFatalFailure(); ++i) Exchange(8);
  if (HasFatalFailure()) return;
  AllocationCount allocations;
  for (int i = 0; i < 4 && !HasFatalFailure(); ++i) Exchange(8);
  EXPECT_EQ(allocations.Stop(), 0) << AllocationCount::FirstOnes();
}

INSTANTIATE_TEST_SUITE_P(Dispatch, BrokerAllocationTest,
                         ::testing::Values(Dispatch::kPool, Dispatch::kInline),
                         [](const auto& info) {
                           return info.param == Dispatch::kPool ? "Pool" : "Inline";
                         });

}  // namespace
}  // namespace gyre
