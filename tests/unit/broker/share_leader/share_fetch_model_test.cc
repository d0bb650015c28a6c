// Seeded ShareFetch requests, sensible and odd, from three members of one group.
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/share_leader/share_fetch_test_util.h"

namespace gyre {
namespace {

class ShareFetchModelTest : public ShareFetchTest, public ::testing::WithParamInterface<uint64_t> {
 protected:
  struct Client {
    Member member;
    std::shared_ptr<Exchange> pending = nullptr;
    std::vector<Range> sent;
    std::vector<Range> held;
  };

  // Mostly a sensible value, and sometimes one at an edge of the type.
  template <typename Number>
  Number Usually(Number value) {
    using Limits = std::numeric_limits<Number>;
    const Number edges[] = {Limits::min(), -1, 0, 1, Limits::max()};
    return random_.Below(12) == 0 ? edges[random_.Below(std::size(edges))] : value;
  }
  void SendRandom(Client& client) {
    client.sent = std::exchange(client.held, {});
    for (Range& range : client.sent) {
      range = {Usually(range.first_offset), Usually(range.last_offset),
               static_cast<AcknowledgeType>(Usually<int8_t>(random_.Below(4) == 0 ? 2 : 1))};
    }
    proto::ShareFetchRequest request = FetchOf(client.member, client.sent, Usually(50) % 1000);
    request.share_session_epoch = Usually(request.share_session_epoch);
    request.min_bytes = Usually(1);
    request.max_bytes = Usually(400);
    request.max_records = Usually(5);
    request.batch_size = Usually(2);
    request.share_acquire_mode = Usually<int8_t>(0);
    request.topics[0].partitions.push_back({Usually(1)});
    client.pending = Send(request, kVersion);
  }
  void TakeAnswer(Client& client) {
    if (client.pending == nullptr || !client.pending->answered()) return;
    const std::shared_ptr<Exchange> exchange = std::exchange(client.pending, nullptr);
    const Answer answer = exchange->As<Answer>(kVersion);
    if (answer.error_code != ErrorCode::kNone) client.member.epoch = 0;
    for (const auto& topic : answer.responses) {
      for (const auto& partition : topic.partitions) {
        if (partition.partition_index == 0) TakePartition(client, partition);
      }
    }
  }
  void TakePartition(Client& client, const Answer::Partition& partition) {
    for (const auto& [first, last, type] : client.sent) {
      if (partition.acknowledge_error_code != ErrorCode::kNone || type != kAccept) continue;
      accepted_.insert(delivered_.lower_bound(first),
                       delivered_.upper_bound(std::max(first, last)));
    }
    for (const auto& range : partition.acquired_records) {
      client.held.push_back({range.first_offset, range.last_offset});
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        EXPECT_FALSE(accepted_.contains(offset)) << "offset " << offset << " was delivered again";
        delivered_.insert(offset);
      }
    }
  }

  Random random_{GetParam()};
  std::set<int64_t> delivered_;
  std::set<int64_t> accepted_;
};

TEST_P(ShareFetchModelTest, OddRequestsLoseNoRecordAndNoAcceptedRecordComesAgain) {
  std::vector<Client> clients = {{a}, {b}, {c}};
  int64_t end_offset = 0;
  const auto advance = [&](int64_t ms) {
    AdvanceMs(ms);
    for (Client& client : clients) TakeAnswer(client);
    broker->CheckInvariants();
  };
  for (int step = 0; step < 400 && !HasFailure(); ++step) {
    const uint64_t choice = random_.Below(100);
    Client& client = clients[random_.Below(clients.size())];
    if (choice < 20) {
      const int count = 1 + static_cast<int>(random_.Below(4));
      Add(count);
      end_offset += count;
    } else if (choice == 20) {
      Disconnect();
    } else if (client.pending == nullptr) {
      SendRandom(client);
    }
    advance(0);
    advance(choice == 21 ? kLockMs : 10);
  }
  advance(kLockMs + 1);
  advance(kLockMs + 1);
  Client last{{"last"}};
  do {
    last.sent = std::exchange(last.held, {});
    last.pending = Send(FetchOf(last.member, last.sent, 1), kVersion);
    AdvanceMs(2);
    TakeAnswer(last);
  } while (!last.held.empty() && !HasFailure());
  EXPECT_EQ(std::ssize(delivered_), end_offset);
  EXPECT_GT(std::ssize(accepted_), end_offset / 2);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ShareFetchModelTest, ::testing::Range<uint64_t>(1, 9),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace gyre
