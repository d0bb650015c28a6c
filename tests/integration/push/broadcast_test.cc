// The cost of a broadcast to 10,000 subscribers, counted between a set and four mailboxes.
#include <sys/prctl.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "engine/base/ref_ptr.h"
#include "engine/network/push/connection_set.h"
#include "engine/network/push/delivery_round.h"
#include "engine/network/push/link_pool.h"
#include "engine/network/push/peer_handle.h"
#include "gtest/gtest.h"
#include "tests/integration/counting_allocator.h"

namespace gyre::testing {
namespace {

class BroadcastTest : public ::testing::Test {
 protected:
  static constexpr uint32_t kSubscribers = 10'000;
  static constexpr uint16_t kProcessors = 4;
  using State = std::shared_ptr<int>;
  struct Inbox {
    std::atomic<uint64_t> posted{0};
    int wakes = 0;
    DeliveryRound round{0};
  };

  BroadcastTest() {
    for (Inbox& inbox : inboxes_) router_->OpenMailbox(&inbox.posted, [&inbox] { ++inbox.wakes; });
  }
  HandleWith<State> Subscribe(uint32_t number) {
    const RefPtr<ConnectionLink> link = router_->MakeLink();
    router_->Arrive(*link, number % kProcessors, {number / kProcessors, 1});
    HandleWith<State> handle(static_cast<LinkWith<State>*>(link.get()));
    EXPECT_TRUE(set_.Add(handle));
    return handle;
  }
  int CountDeliveries() {
    int count = 0;
    for (uint16_t i = 0; i < kProcessors; ++i) {
      DeliveryRound& round = inboxes_[i].round;
      router_->Collect(i, round.PushesToFill());
      while (round.has_pushes()) round.Step([&](const Push&, uint64_t, SlotAddress) { ++count; });
    }
    return count;
  }

  std::array<Inbox, kProcessors> inboxes_;
  const RefPtr<PushRouter> router_ = MakeRef<LinkPool<State>>(1000);
  ConnectionSet set_;
};

TEST_F(BroadcastTest, MessageCostsOneAllocationAndOneWakeForEachProcessor) {
  for (uint32_t i = 0; i < kSubscribers; ++i) Subscribe(i);
  const auto broadcast = [&] {
    for (Inbox& inbox : inboxes_) inbox.wakes = 0;
    EXPECT_EQ(set_.Broadcast("news"), kSubscribers);
    EXPECT_EQ(CountDeliveries(), kSubscribers);
    for (const Inbox& inbox : inboxes_) EXPECT_EQ(inbox.wakes, 1);
  };
  // A mailbox alternates between two bags.
  broadcast();
  broadcast();
  std::thread([&] {
    prctl(PR_SET_NAME, "processor-test");
    AllocationCount count;
    broadcast();
    EXPECT_EQ(count.Stop(), CountsAllocations() ? 1 : 0) << AllocationCount::FirstOnes();
  }).join();
}

TEST_F(BroadcastTest, QueuedMessagesReachASubscriberInOneStep) {
  for (uint32_t i = 0; i < 1000; ++i) {
    Subscribe(i);
    if (i >= 997) set_.Broadcast("joined");
  }
  router_->Collect(0, inboxes_[0].round.PushesToFill());
  std::vector<uint64_t> numbers;
  inboxes_[0].round.Step([&](const Push&, uint64_t number, SlotAddress slot) {
    EXPECT_LT(slot.index, DeliveryRound::kSlotsPerStep);
    if (slot.index == 0) numbers.push_back(number);
  });
  EXPECT_EQ(numbers, (std::vector<uint64_t>{0, 1, 2}));
  EXPECT_EQ(inboxes_[0].wakes, 1);
}

TEST_F(BroadcastTest, SetSkipsTheSenderAndFreesTheStateOfClosedMembers) {
  const HandleWith<State> sender = Subscribe(0);
  EXPECT_FALSE(set_.Add(sender));
  Subscribe(1);
  HandleWith<State> leaver = Subscribe(2);
  *leaver = std::make_shared<int>();
  const std::weak_ptr<int> state = *leaver;
  leaver.Close();
  leaver = {};
  EXPECT_EQ(set_.Broadcast("news", sender), 1);
  EXPECT_EQ(sender.unsent_bytes(), 0);
  EXPECT_TRUE(state.expired());
}

TEST_F(BroadcastTest, LoneMessageMayExceedTheLimitAndARefusalIsFinal) {
  EXPECT_TRUE(Subscribe(0).Send(Buffer::Allocate(2000)));
  const HandleWith<State> handle = Subscribe(1);
  EXPECT_TRUE(handle.Send("fits"));
  EXPECT_FALSE(handle.Send(Buffer::Allocate(2000)));
  EXPECT_FALSE(handle.Send("fits"));
}

template <size_t kStateBytes>
void ExpectLinksFindTheirRouter() {
  const RefPtr<PushRouter> router = MakeRef<LinkPool<std::array<char, kStateBytes>>>(1000);
  std::vector<RefPtr<ConnectionLink>> links(3 + LinkChunk::kAlignment / kStateBytes);
  for (RefPtr<ConnectionLink>& link : links) link = router->MakeLink();
  for (const RefPtr<ConnectionLink>& link : links) ASSERT_EQ(link->router(), router.get());
}

TEST(LinkPoolTest, LinksOfAnySizeFindTheirPushRouter) {
  ExpectLinksFindTheirRouter<8>();
  ExpectLinksFindTheirRouter<LinkChunk::kAlignment + 1>();
}

}  // namespace
}  // namespace gyre::testing
