#include "engine/storage/cleaning/key_hash.h"

#include <bit>
#include <cstddef>

#include "engine/base/endian.h"

namespace gyre {
namespace {

struct SipState {
  void Round() {
    v0 += v1;
    v1 = std::rotl(v1, 13) ^ v0;
    v0 = std::rotl(v0, 32);
    v2 += v3;
    v3 = std::rotl(v3, 16) ^ v2;
    v0 += v3;
    v3 = std::rotl(v3, 21) ^ v0;
    v2 += v1;
    v1 = std::rotl(v1, 17) ^ v2;
    v2 = std::rotl(v2, 32);
  }
  void Absorb(uint64_t word) {
    v3 ^= word;
    Round();
    v0 ^= word;
  }
  uint64_t Squeeze() {
    for (int i = 0; i < 3; ++i) Round();
    return v0 ^ v1 ^ v2 ^ v3;
  }

  uint64_t v0, v1, v2, v3;
};

}  // namespace

KeyHash HashKey(const KeyHashSeed& seed, absl::string_view key) {
  SipState state{seed[0] ^ 0x736f6d6570736575, seed[1] ^ 0x646f72616e646f6d ^ 0xee,
                 seed[0] ^ 0x6c7967656e657261, seed[1] ^ 0x7465646279746573};
  uint64_t last_word = uint64_t{key.size()} << 56;
  for (; key.size() >= 8; key.remove_prefix(8)) {
    state.Absorb(ByteSwap(LoadBigEndian<uint64_t>(key.data())));
  }
  for (size_t i = 0; i < key.size(); ++i)
    last_word |= uint64_t{static_cast<uint8_t>(key[i])} << (8 * i);
  state.Absorb(last_word);
  state.v2 ^= 0xee;
  const uint64_t first = state.Squeeze();
  state.v1 ^= 0xdd;
  return {first, state.Squeeze()};
}

}  // namespace gyre
