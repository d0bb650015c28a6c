#include "engine/metrics/thread_cells.h"

#include <sys/mman.h>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The array for additions of threads that have just found no memory for one of their own.
constexpr int kStrandedSlot = ThreadCells::kMaxThreads - 1;

// Null: no room.
std::atomic<int64_t>* MapCells(size_t size_bytes) {
  void* const memory = mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  // Zero pages are zero atomics.
  return memory == MAP_FAILED ? nullptr : static_cast<std::atomic<int64_t>*>(memory);
}

// Which slots live threads hold. A property of the process's threads and not of
// one registry, hence static.
class SlotTable {
 public:
  int Take() {
    MutexLock lock(mutex_);
    for (int slot = ThreadCells::kSharedSlot + 1; slot < kStrandedSlot; ++slot) {
      if (taken_[slot]) continue;
      taken_[slot] = true;
      return slot;
    }
    return ThreadCells::kSharedSlot;
  }
  // The lock orders this thread's additions before those of the slot's next holder.
  void Return(int slot) {
    MutexLock lock(mutex_);
    taken_[slot] = false;
  }

 private:
  Mutex mutex_;
  bool taken_[ThreadCells::kMaxThreads] ABSL_GUARDED_BY(mutex_) = {};
};

SlotTable& Slots() {
  // Not destroyed: threads may end after the static destructors.
  static SlotTable* const table = new SlotTable;
  return *table;
}

struct SlotHolder {
  int slot = ThreadCells::kSharedSlot;
  ~SlotHolder() {
    if (slot != ThreadCells::kSharedSlot) Slots().Return(slot);
  }
};

}  // namespace

ThreadCells::ThreadCells(uint32_t capacity) : capacity_(capacity) {
  for (const int slot : {kSharedSlot, kStrandedSlot}) {
    std::atomic<int64_t>* const cells = MapCells(ArrayBytes());
    CHECK(cells != nullptr) << "no address space for metrics";
    arrays_[slot].store(cells, std::memory_order_release);
  }
}

ThreadCells::~ThreadCells() {
  for (auto& array : arrays_) {
    std::atomic<int64_t>* cells = array.load(std::memory_order_acquire);
    if (cells != nullptr) munmap(cells, ArrayBytes());
  }
}

uint32_t ThreadCells::Allocate(uint32_t count) {
  const uint32_t first = allocated_.load(std::memory_order_relaxed);
  CHECK_LE(count, capacity_ - first) << "more metrics than the registry was made for";
  allocated_.store(first + count, std::memory_order_relaxed);
  return first;
}

void ThreadCells::AddTo(uint32_t first, uint32_t count, int64_t* out) const {
  ForEachThread(first, [&](const std::atomic<int64_t>* cells) {
    for (uint32_t i = 0; i < count; ++i) out[i] += cells[i].load(std::memory_order_relaxed);
  });
}

int ThreadCells::TakeSlot() {
  thread_local SlotHolder holder;
  holder.slot = Slots().Take();
  return holder.slot;
}

std::atomic<int64_t>* ThreadCells::MapArray(int slot) {
  std::atomic<int64_t>* const cells = MapCells(ArrayBytes());
  if (cells != nullptr) {
    arrays_[slot].store(cells, std::memory_order_release);
    return cells;
  }
  // The thread shares an array from its next addition on. This addition is stored without a
  // read-modify-write, so it goes where no shared one can be lost by it.
  current_slot_ = kSharedSlot;
  return arrays_[kStrandedSlot].load(std::memory_order_acquire);
}

}  // namespace gyre
