// The number of a record in its partition. The type keeps offsets apart from byte positions, times
// and counts, which are int64_t too: no conversion is implicit, and two offsets cannot be added.
//
// Threads: a plain value.
#ifndef GYRE_ENGINE_STORAGE_LOG_OFFSET_H_
#define GYRE_ENGINE_STORAGE_LOG_OFFSET_H_

#include <compare>
#include <cstdint>
#include <ostream>

namespace gyre {

class Offset {
 public:
  constexpr Offset() = default;
  constexpr explicit Offset(int64_t value) : value_(value) {}

  // For the wire, for files, and for the log, which counts in int64_t.
  constexpr int64_t value() const { return value_; }

  friend constexpr auto operator<=>(Offset, Offset) = default;
  friend constexpr Offset operator+(Offset offset, int64_t count) {
    return Offset(offset.value_ + count);
  }
  friend std::ostream& operator<<(std::ostream& out, Offset offset) { return out << offset.value_; }

 private:
  int64_t value_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_OFFSET_H_
