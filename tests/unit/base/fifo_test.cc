#include "engine/base/fifo.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(FifoTest, ElementsComeOutInTheOrderOfTheirComing) {
  Fifo<int> fifo;
  int pushed = 0;
  int popped = 0;
  // Grows while its front lies anywhere.
  for (int step = 0; step < 200; ++step) {
    for (int i = 0; i < step % 7; ++i) fifo.PushBack(pushed++);
    for (int i = 0; i < step % 5 && !fifo.empty(); ++i) EXPECT_EQ(fifo.PopFront(), popped++);
    EXPECT_EQ(fifo.size(), static_cast<size_t>(pushed - popped));
    for (size_t i = 0; i < fifo.size(); ++i) EXPECT_EQ(fifo[i], popped + static_cast<int>(i));
  }
  while (!fifo.empty()) EXPECT_EQ(fifo.PopFront(), popped++);
  EXPECT_EQ(popped, pushed);
}

TEST(FifoTest, WhatWasTakenOutIsNotHeld) {
  Fifo<std::shared_ptr<int>> fifo;
  auto element = std::make_shared<int>(1);
  fifo.PushBack(element);
  fifo.PushBack(element);
  EXPECT_EQ(element.use_count(), 3);
  fifo.PopFront();
  EXPECT_EQ(element.use_count(), 2);
  fifo.Clear();
  EXPECT_EQ(element.use_count(), 1);
}

TEST(FifoTest, ReservedRoomKeepsWhatIsThere) {
  Fifo<int> fifo;
  for (int i = 0; i < 5; ++i) fifo.PushBack(i);
  fifo.PopFront();
  fifo.Reserve(100);
  for (int i = 5; i < 90; ++i) fifo.PushBack(i);
  for (int i = 1; i < 90; ++i) EXPECT_EQ(fifo.PopFront(), i);
}

TEST(FifoTest, AQueueThatRunsEmptyBeginsAgainAtItsFirstPlace) {
  Fifo<int> fifo;
  fifo.PushBack(1);
  const int* const first_place = &fifo.front();
  fifo.PopFront();
  fifo.PushBack(2);
  EXPECT_EQ(&fifo.front(), first_place);
}

TEST(FifoTest, AQueueThatRunsEmptyFreesOnlyRoomAboveItsLimit) {
  const auto room_after = [](Fifo<int> fifo, int count) {
    for (int burst = 0; burst < 2; ++burst) {
      for (int i = 0; i < count; ++i) fifo.PushBack(i);
      for (int i = 0; i < count; ++i) EXPECT_EQ(fifo.PopFront(), i);
    }
    return fifo.capacity();
  };
  EXPECT_EQ(room_after(Fifo<int>(/*max_kept_count=*/16), 16), 16);
  EXPECT_EQ(room_after(Fifo<int>(/*max_kept_count=*/16), 17), 0);
  EXPECT_EQ(room_after(Fifo<int>(), 17), 32);
}

TEST(FifoTest, CountingSeesOnlyTheWaitingElements) {
  Fifo<int> fifo;
  for (const int value : {2, 3, 4, 6}) fifo.PushBack(value);
  fifo.PopFront();
  EXPECT_EQ(fifo.CountIf([](int value) { return value % 2 == 0; }), 2);
}

TEST(FifoTest, RemovingLeavesTheOthersInOrder) {
  Fifo<int> fifo;
  for (const int value : {9, 9, 9, 1}) fifo.PushBack(value);
  while (fifo.front() == 9) fifo.PopFront();  // The next elements wrap around the ring's end.
  for (const int value : {2, 3, 2, 4, 5, 2}) fifo.PushBack(value);
  fifo.Remove(2);
  EXPECT_FALSE(fifo.Contains(2));
  EXPECT_TRUE(fifo.Contains(5));
  std::vector<int> left;
  while (!fifo.empty()) left.push_back(fifo.PopFront());
  EXPECT_EQ(left, (std::vector<int>{1, 3, 4, 5}));
}

}  // namespace
}  // namespace gyre
