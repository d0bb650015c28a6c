// SipHash-1-3 with 128 bits of output (Aumasson and Bernstein, "SipHash: a fast short-input PRF").
// Compaction takes equal hashes for equal keys. Producers do not know the seed, so they cannot
// choose keys that collide.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_KEY_HASH_H_
#define GYRE_ENGINE_STORAGE_CLEANING_KEY_HASH_H_

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

using KeyHash = std::array<uint64_t, 2>;
using KeyHashSeed = std::array<uint64_t, 2>;

KeyHash HashKey(const KeyHashSeed& seed, absl::string_view key);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_KEY_HASH_H_
