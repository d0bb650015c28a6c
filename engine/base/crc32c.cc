#include "engine/base/crc32c.h"

#include <array>
#include <bit>
#include <cstring>
#include <utility>

#if defined(__x86_64__)
#include <immintrin.h>
#define GYRE_CRC_TARGET __attribute__((target("sse4.2,pclmul")))
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <arm_neon.h>
#include <sys/auxv.h>
#define GYRE_CRC_TARGET __attribute__((target("+crc+crypto")))
#endif

namespace gyre {
namespace {

// The polynomial with its bits reversed, as all arithmetic here is.
constexpr uint32_t kPolynomial = 0x82f63b78;
constexpr uint32_t kOne = 0x80000000;

constexpr uint32_t TimesX(uint32_t value) { return (value >> 1) ^ ((value & 1) * kPolynomial); }

// x^exponent modulo the polynomial.
constexpr uint32_t PowerOfX(uint64_t exponent) {
  uint32_t value = kOne;
  for (uint64_t i = 0; i < exponent; ++i) value = TimesX(value);
  return value;
}

// kTables[k][b]: the effect of byte b followed by k zero bytes.
constexpr std::array<std::array<uint32_t, 256>, 8> MakeTables() {
  std::array<std::array<uint32_t, 256>, 8> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = TimesX(crc);
    tables[0][byte] = crc;
  }
  for (int k = 1; k < 8; ++k) {
    for (uint32_t byte = 0; byte < 256; ++byte) {
      const uint32_t crc = tables[k - 1][byte];
      tables[k][byte] = (crc >> 8) ^ tables[0][crc & 0xff];
    }
  }
  return tables;
}
constexpr auto kTables = MakeTables();

uint32_t RawPortable(uint32_t crc, const unsigned char* from, size_t size_bytes) {
  static_assert(std::endian::native == std::endian::little);
  for (; size_bytes >= 8; from += 8, size_bytes -= 8) {
    uint64_t word;
    std::memcpy(&word, from, sizeof(word));
    word ^= crc;
    crc = 0;
    for (int k = 0; k < 8; ++k) crc ^= kTables[7 - k][(word >> (8 * k)) & 0xff];
  }
  for (; size_bytes > 0; ++from, --size_bytes) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ *from) & 0xff];
  }
  return crc;
}

constexpr uint32_t MultiplyPortable(uint32_t left, uint32_t right) {
  uint32_t product = 0;
  for (; left != 0; left <<= 1, right = TimesX(right)) product ^= (left >> 31) * right;
  return product;
}

// kZeroRuns[k][d]: the factor by which d * 16^k further bytes change a crc. Hexadecimal digits keep
// the factors of a batch's size within four cache lines.
constexpr auto kZeroRuns = [] {
  std::array<std::array<uint32_t, 16>, 2 * sizeof(size_t)> runs{};
  uint32_t unit = PowerOfX(8);
  for (auto& digits : runs) {
    uint32_t factor = kOne;
    for (uint32_t& digit : digits) digit = std::exchange(factor, MultiplyPortable(factor, unit));
    unit = factor;
  }
  return runs;
}();

template <auto kMultiply>
[[gnu::always_inline]] inline uint32_t Shift(uint32_t crc, size_t size_bytes) {
  for (size_t k = 0; size_bytes != 0; ++k, size_bytes /= 16) {
    crc = kMultiply(crc, kZeroRuns[k][size_bytes % 16]);
  }
  return crc;
}

// Each architecture's instructions. A crc is held in 64 bits, or x86-64 would extend it each step.
#if defined(__x86_64__)

GYRE_CRC_TARGET inline uint64_t Step8(uint64_t crc, uint8_t byte) {
  return _mm_crc32_u8(static_cast<uint32_t>(crc), byte);
}
GYRE_CRC_TARGET inline uint64_t Step64(uint64_t crc, uint64_t word) {
  return _mm_crc32_u64(crc, word);
}
GYRE_CRC_TARGET inline uint64_t CarrylessProduct(uint64_t left, uint64_t right) {
  return _mm_cvtsi128_si64(_mm_clmulepi64_si128(_mm_cvtsi64_si128(static_cast<int64_t>(left)),
                                                _mm_cvtsi64_si128(static_cast<int64_t>(right)), 0));
}

bool DetectAcceleration() {
  __builtin_cpu_init();
  return __builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul");
}

#elif defined(__aarch64__)

GYRE_CRC_TARGET inline uint64_t Step8(uint64_t crc, uint8_t byte) {
  return __crc32cb(static_cast<uint32_t>(crc), byte);
}
GYRE_CRC_TARGET inline uint64_t Step64(uint64_t crc, uint64_t word) {
  return __crc32cd(static_cast<uint32_t>(crc), word);
}
GYRE_CRC_TARGET inline uint64_t CarrylessProduct(uint64_t left, uint64_t right) {
  return static_cast<uint64_t>(vmull_p64(left, right));
}

bool DetectAcceleration() {
  const auto features = getauxval(AT_HWCAP);
  return (features & HWCAP_CRC32) != 0 && (features & HWCAP_PMULL) != 0;
}

#endif

#ifdef GYRE_CRC_TARGET

// The product of two reversed values is short by one bit. A crc32 step reduces its higher powers.
GYRE_CRC_TARGET inline uint32_t Multiply(uint32_t left, uint32_t right) {
  const uint64_t product = CarrylessProduct(left, right) << 1;
  return static_cast<uint32_t>(Step64(0, product << 32) ^ (product >> 32));
}

GYRE_CRC_TARGET uint32_t ShiftAccelerated(uint32_t crc, size_t size_bytes) {
  return Shift<Multiply>(crc, size_bytes);
}

// Carry-less multiplication of a reversed crc by x^(8n - 33), reduced by a
// crc32 step over its 64 bits, is the crc after n zero bytes: the product of
// two reversed 32-bit values is short by one bit, and the step adds 32.
constexpr uint32_t ShiftConstant(uint64_t zero_bytes) { return PowerOfX(8 * zero_bytes - 33); }

// Bytes of each of the three streams; a long block amortises the join, a short
// one serves what is left.
constexpr size_t kLongBytes = 1024;
constexpr size_t kShortBytes = 128;

template <size_t kBytes>
GYRE_CRC_TARGET inline uint64_t ExtendByWords(uint64_t crc, const void* from) {
#pragma GCC unroll 8
  for (size_t i = 0; i < kBytes; i += 8) {
    uint64_t word;
    std::memcpy(&word, static_cast<const char*>(from) + i, sizeof(word));
    crc = Step64(crc, word);
  }
  return crc;
}

template <size_t kStreamBytes>
GYRE_CRC_TARGET inline const unsigned char* FoldBlocks(uint64_t* crc, const unsigned char* from,
                                                       size_t* size_bytes) {
  constexpr uint32_t kShiftOne = ShiftConstant(kStreamBytes);
  constexpr uint32_t kShiftTwo = ShiftConstant(2 * kStreamBytes);
  uint64_t first = *crc;
  while (*size_bytes >= 3 * kStreamBytes) {
    uint64_t second = 0;
    uint64_t third = 0;
    for (size_t i = 0; i < kStreamBytes; i += 8) {
      first = ExtendByWords<8>(first, from + i);
      second = ExtendByWords<8>(second, from + kStreamBytes + i);
      third = ExtendByWords<8>(third, from + 2 * kStreamBytes + i);
    }
    const uint64_t joined =
        CarrylessProduct(first, kShiftTwo) ^ CarrylessProduct(second, kShiftOne);
    first = Step64(0, joined) ^ third;
    from += 3 * kStreamBytes;
    *size_bytes -= 3 * kStreamBytes;
  }
  *crc = first;
  return from;
}

GYRE_CRC_TARGET uint32_t RawWithoutVectors(uint32_t start, const unsigned char* from,
                                           size_t size_bytes) {
  uint64_t crc = start;
  from = FoldBlocks<kLongBytes>(&crc, from, &size_bytes);
  from = FoldBlocks<kShortBytes>(&crc, from, &size_bytes);
  for (; size_bytes >= 8; from += 8, size_bytes -= 8) crc = ExtendByWords<8>(crc, from);
  for (; size_bytes > 0; ++from, --size_bytes) crc = Step8(crc, *from);
  return static_cast<uint32_t>(crc);
}

#undef GYRE_CRC_TARGET
#else

constexpr auto& RawWithoutVectors = RawPortable;
constexpr auto& ShiftAccelerated = Shift<MultiplyPortable>;
bool DetectAcceleration() { return false; }

#endif

#if defined(__x86_64__)

constexpr size_t kAvx512Bytes = sizeof(__m512i);
// Below these sizes the final reduction of the vectors takes most of the gain.
constexpr size_t kMinAvx2InputBytes = 512;
constexpr size_t kMinAvx512InputBytes = 4096;

// A vector with the effect on the crc that `earlier` and `later` have together, if `earlier` begins
// kDistanceBytes before `later`.
template <size_t kDistanceBytes>
__attribute__((target("avx512f,vpclmulqdq"))) inline __m512i FoldOnto(__m512i earlier,
                                                                      __m512i later) {
  constexpr int64_t kLow = ShiftConstant(kDistanceBytes + 8);
  constexpr int64_t kHigh = ShiftConstant(kDistanceBytes);
  const __m512i shifts = _mm512_set4_epi64(kHigh, kLow, kHigh, kLow);
  return _mm512_clmulepi64_epi128(earlier, shifts, 0x00) ^
         _mm512_clmulepi64_epi128(earlier, shifts, 0x11) ^ later;
}

// Covers whole steps of four vectors, at least one. Four sums hide a multiplication's latency.
__attribute__((target("avx512f,vpclmulqdq"))) const unsigned char* FoldAvx512(
    uint64_t* crc, const unsigned char* from, size_t* size_bytes) {
  __m512i sums[4];
  constexpr size_t kStepBytes = sizeof(sums);
  const unsigned char* const end = from + *size_bytes / kStepBytes * kStepBytes;
  std::memcpy(sums, from, kStepBytes);
  sums[0] ^= _mm512_maskz_set1_epi64(1, static_cast<int64_t>(*crc));
  for (from += kStepBytes; from != end;) {
#pragma GCC unroll 4
    for (__m512i& sum : sums) {
      sum = FoldOnto<kStepBytes>(sum, _mm512_loadu_si512(from));
      from += kAvx512Bytes;
    }
  }
  const __m512i sum = FoldOnto<2 * kAvx512Bytes>(FoldOnto<kAvx512Bytes>(sums[0], sums[1]),
                                                 FoldOnto<kAvx512Bytes>(sums[2], sums[3]));
  *crc = ExtendByWords<kAvx512Bytes>(0, &sum);
  *size_bytes %= kStepBytes;
  return end;
}

template <size_t kDistanceBytes>
__attribute__((target("avx2,vpclmulqdq"))) inline __m256i FoldOnto(__m256i earlier, __m256i later) {
  constexpr int64_t kLow = ShiftConstant(kDistanceBytes + 8);
  constexpr int64_t kHigh = ShiftConstant(kDistanceBytes);
  const __m256i shifts = _mm256_set_epi64x(kHigh, kLow, kHigh, kLow);
  return _mm256_clmulepi64_epi128(earlier, shifts, 0x00) ^
         _mm256_clmulepi64_epi128(earlier, shifts, 0x11) ^ later;
}

// Covers whole steps, at least one. Vectors of 256 bits are no faster than the crc32 instruction,
// but run on another unit, so each takes half of a step. The first half's crc enters the second
// half as its start value, and no step's crc32 waits for an earlier step.
__attribute__((target("avx2,vpclmulqdq"))) const unsigned char* FoldWordsAndAvx2(
    uint64_t* crc, const unsigned char* from, size_t* size_bytes) {
  __m256i sums[2] = {};
  constexpr size_t kHalfBytes = sizeof(sums);
  constexpr size_t kStepBytes = 2 * kHalfBytes;
  const unsigned char* const end = from + *size_bytes / kStepBytes * kStepBytes;
  for (uint64_t start = *crc; from != end; from += kStepBytes, start = 0) {
    const auto first_half = static_cast<int64_t>(ExtendByWords<kHalfBytes>(start, from));
    const auto* const vectors = reinterpret_cast<const __m256i_u*>(from + kHalfBytes);
    sums[0] = FoldOnto<kStepBytes>(
        sums[0], _mm256_loadu_si256(vectors) ^ _mm256_set_epi64x(0, 0, 0, first_half));
    sums[1] = FoldOnto<kStepBytes>(sums[1], _mm256_loadu_si256(vectors + 1));
  }
  *crc = ExtendByWords<kHalfBytes>(0, sums);
  *size_bytes %= kStepBytes;
  return end;
}

uint32_t RawAccelerated(uint32_t start, const unsigned char* from, size_t size_bytes) {
  uint64_t crc = start;
  if (size_bytes >= kMinAvx2InputBytes && __builtin_cpu_supports("vpclmulqdq")) {
    if (size_bytes >= kMinAvx512InputBytes && __builtin_cpu_supports("avx512f")) {
      from = FoldAvx512(&crc, from, &size_bytes);
    } else if (__builtin_cpu_supports("avx2")) {
      from = FoldWordsAndAvx2(&crc, from, &size_bytes);
    }
  }
  return RawWithoutVectors(static_cast<uint32_t>(crc), from, size_bytes);
}

#else

constexpr auto& RawAccelerated = RawWithoutVectors;

#endif

// False until initialised: a checksum asked for by another initialiser takes
// the table, which gives the same value.
const bool kAccelerated = DetectAcceleration();

}  // namespace

uint32_t ExtendCrc32c(uint32_t crc, const void* from, size_t size_bytes) {
  const auto* bytes = static_cast<const unsigned char*>(from);
  return ~(kAccelerated ? RawAccelerated(~crc, bytes, size_bytes)
                        : RawPortable(~crc, bytes, size_bytes));
}

uint32_t CombineCrc32c(uint32_t first_crc, uint32_t second_crc, size_t second_bytes) {
  if (!kAccelerated) return CombineCrc32cPortable(first_crc, second_crc, second_bytes);
  return ShiftAccelerated(first_crc, second_bytes) ^ second_crc;
}

uint32_t ExtendCrc32cWithoutVectors(uint32_t crc, const void* from, size_t size_bytes) {
  if (!kAccelerated) return ExtendCrc32cPortable(crc, from, size_bytes);
  return ~RawWithoutVectors(~crc, static_cast<const unsigned char*>(from), size_bytes);
}

uint32_t ExtendCrc32cPortable(uint32_t crc, const void* from, size_t size_bytes) {
  return ~RawPortable(~crc, static_cast<const unsigned char*>(from), size_bytes);
}

uint32_t CombineCrc32cPortable(uint32_t first_crc, uint32_t second_crc, size_t second_bytes) {
  return Shift<MultiplyPortable>(first_crc, second_bytes) ^ second_crc;
}

bool Crc32cIsAccelerated() { return kAccelerated; }

}  // namespace gyre
