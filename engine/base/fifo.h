// A queue that by default keeps its room: once it has held as many elements as ever wait at a
// time it allocates no more, where a std::deque takes a block for every few pushes. Unlike a
// deque, the queue moves its elements when it grows.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BASE_FIFO_H_
#define GYRE_ENGINE_BASE_FIFO_H_

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace gyre {

template <typename T>
class Fifo {
 public:
  Fifo() = default;
  // For a queue that a burst can make long: a queue that runs empty frees its room if the room
  // exceeds `max_kept_count` elements. The least room is 8 elements.
  explicit Fifo(size_t max_kept_count) : max_kept_count_(max_kept_count) {}

  bool empty() const { return count_ == 0; }
  size_t size() const { return count_; }
  size_t capacity() const { return ring_.size(); }

  // Room for `count` and more.
  void Reserve(size_t count) {
    while (ring_.size() < count) Grow();
  }
  void PushBack(T value) {
    if (count_ == ring_.size()) Grow();
    ring_[Index(count_++)] = std::move(value);
  }
  // Not of an empty queue, nor the next.
  T& front() { return (*this)[0]; }
  const T& front() const { return (*this)[0]; }
  T PopFront() {
    assert(!empty());
    T value = std::exchange(ring_[first_], T());
    first_ = Index(1);
    if (--count_ == 0) {
      first_ = 0;  // A queue that often runs empty stays in the same cache lines.
      if (ring_.size() > max_kept_count_) ring_ = std::vector<T>();
    }
    return value;
  }

  // [0] is the front.
  T& operator[](size_t i) {
    assert(i < count_);
    return ring_[Index(i)];
  }
  const T& operator[](size_t i) const {
    assert(i < count_);
    return ring_[Index(i)];
  }
  bool Contains(const T& value) const {
    for (size_t i = 0; i < count_; ++i) {
      if ((*this)[i] == value) return true;
    }
    return false;
  }
  template <typename Predicate>
  size_t CountIf(Predicate matches) const {
    size_t count = 0;
    for (size_t i = 0; i < count_; ++i) count += matches((*this)[i]) ? 1 : 0;
    return count;
  }
  // Takes out what equals `value`; the others stay in their order. O(n).
  void Remove(const T& value) {
    for (size_t left = count_; left > 0; --left) {
      T element = PopFront();
      if (!(element == value)) PushBack(std::move(element));
    }
  }
  void Clear() {
    while (!empty()) PopFront();
  }

 private:
  static constexpr size_t kLeast = 8;

  size_t Index(size_t i) const { return (first_ + i) & (ring_.size() - 1); }
  void Grow() {
    std::vector<T> larger(ring_.empty() ? kLeast : 2 * ring_.size());
    for (size_t i = 0; i < count_; ++i) larger[i] = std::move((*this)[i]);
    ring_ = std::move(larger);
    first_ = 0;
  }

  std::vector<T> ring_;  // a power of two
  size_t first_ = 0;
  size_t count_ = 0;
  size_t max_kept_count_ = SIZE_MAX;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_FIFO_H_
