// Raises an atomic value, which std::atomic cannot do before C++26.
//
// Threads: any.
#ifndef GYRE_ENGINE_CONCURRENT_ATOMIC_MAX_H_
#define GYRE_ENGINE_CONCURRENT_ATOMIC_MAX_H_

#include <atomic>

namespace gyre {

// `order` applies to the store. A value that is not greater stores nothing and orders nothing.
template <typename T>
void StoreMax(std::atomic<T>& maximum, T value, std::memory_order order) {
  T known = maximum.load(std::memory_order_relaxed);
  while (known < value && !maximum.compare_exchange_weak(known, value, order)) {
  }
}

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_ATOMIC_MAX_H_
