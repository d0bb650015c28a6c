// Sizes and positions in whole pages, blocks or other units.
#ifndef GYRE_ENGINE_BASE_ROUND_UP_H_
#define GYRE_ENGINE_BASE_ROUND_UP_H_

#include <concepts>
#include <type_traits>

namespace gyre {

// The least multiple of `unit` that is no less than `value`, which must not be negative.
template <std::integral Integer>
constexpr Integer RoundUp(Integer value, std::type_identity_t<Integer> unit) {
  return (value + unit - 1) / unit * unit;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_ROUND_UP_H_
