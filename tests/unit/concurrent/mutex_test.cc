#include "engine/concurrent/mutex.h"

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <vector>

#include "gtest/gtest.h"

namespace gyre {
namespace {

struct Account {
  Mutex mutex;
  CondVar changed;
  int balance ABSL_GUARDED_BY(mutex) = 0;
};

TEST(MutexTest, ExcludesOtherThreads) {
  Account account;
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      for (int j = 0; j < 1000; ++j) {
        MutexLock lock(account.mutex);
        ++account.balance;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  MutexLock lock(account.mutex);
  EXPECT_EQ(account.balance, 4000);
}

TEST(MutexTest, TryLockRefusesWhileItIsHeld) {
  Account account;
  MutexLock lock(account.mutex);
  std::thread([&] {
    const bool locked = account.mutex.TryLock();
    EXPECT_FALSE(locked);
    if (locked) account.mutex.Unlock();
  }).join();
}

static_assert(sizeof(Mutex) == 4, "a partition has about twenty");

// A lost wake-up hangs this test.
TEST(MutexTest, EverySleeperGetsItsTurn) {
  Account account;
  std::vector<std::jthread> threads(8);
  for (std::jthread& thread : threads) {
    thread = std::jthread([&] {
      for (int i = 0; i < 50; ++i) {
        MutexLock lock(account.mutex);
        const int balance = account.balance;
        std::this_thread::sleep_for(std::chrono::microseconds(20));
        account.balance = balance + 1;
      }
    });
  }
  threads.clear();
  MutexLock lock(account.mutex);
  EXPECT_EQ(account.balance, 400);
}

TEST(MutexTest, ASignalNeitherEndsTheWaitNorChangesErrno) {
  struct sigaction interrupt = {};
  struct sigaction before = {};
  interrupt.sa_handler = [](int) {};
  ASSERT_EQ(sigaction(SIGUSR2, &interrupt, &before), 0);
  Account account;
  std::atomic<bool> has_started{false};
  account.mutex.Lock();
  std::thread waiter([&] {
    has_started = true;
    errno = EDOM;
    MutexLock lock(account.mutex);
    EXPECT_EQ(errno, EDOM);
    EXPECT_EQ(account.balance, 10);
  });
  while (!has_started) std::this_thread::yield();
  for (; account.balance < 10; ++account.balance) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    pthread_kill(waiter.native_handle(), SIGUSR2);
  }
  account.mutex.Unlock();
  waiter.join();
  sigaction(SIGUSR2, &before, nullptr);
}

#ifdef ABSL_HAVE_THREAD_SANITIZER
TEST(MutexDeathTest, ThreadSanitizerReportsOppositeOrders) {
  const auto lock_both = [](Mutex& outer, Mutex& inner) {
    MutexLock outer_lock(outer);
    MutexLock inner_lock(inner);
  };
  Mutex one;
  Mutex other;
  EXPECT_DEATH((lock_both(one, other), lock_both(other, one), _exit(1)), "lock-order-inversion");
}
#endif

TEST(CondVarTest, WaitReturnsAfterANotify) {
  Account account;
  std::thread payer([&] {
    MutexLock lock(account.mutex);
    account.balance = 5;
    account.changed.NotifyAll();
  });
  {
    MutexLock lock(account.mutex);
    while (account.balance == 0) account.changed.Wait(account.mutex);
    EXPECT_EQ(account.balance, 5);
  }
  payer.join();
}

TEST(CondVarTest, WaitForGivesUpAfterTheTimeout) {
  Account account;
  MutexLock lock(account.mutex);
  bool notified = true;
  for (int i = 0; i < 100 && notified; ++i) {
    notified = account.changed.WaitFor(account.mutex, 1'000'000);
  }
  EXPECT_FALSE(notified);
}

}  // namespace
}  // namespace gyre
