// CRC-32C (Castagnoli; RFC 3720 appendix B.4), as record batches carry it.
// Uses the crc32 instruction of x86-64 or arm64 on three interleaved streams,
// joined by a carry-less multiplication; a table where the processor lacks either.
// Long inputs are folded in vectors where the processor has VPCLMULQDQ.
//
// Threads: any.
#ifndef GYRE_ENGINE_BASE_CRC32C_H_
#define GYRE_ENGINE_BASE_CRC32C_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

// The checksum of the bytes that gave `crc` followed by [from, from + size).
// The checksum of no bytes is 0.
uint32_t ExtendCrc32c(uint32_t crc, const void* from, size_t size_bytes);

inline uint32_t Crc32c(const void* from, size_t size_bytes) {
  return ExtendCrc32c(0, from, size_bytes);
}
inline uint32_t Crc32c(absl::string_view bytes) {
  return ExtendCrc32c(0, bytes.data(), bytes.size());
}

// The checksum of the bytes that gave `first_crc` followed by those that gave `second_crc`.
uint32_t CombineCrc32c(uint32_t first_crc, uint32_t second_crc, size_t second_bytes);

// The versions for other processors, which tests and benchmarks compare.
uint32_t ExtendCrc32cWithoutVectors(uint32_t crc, const void* from, size_t size_bytes);
uint32_t ExtendCrc32cPortable(uint32_t crc, const void* from, size_t size_bytes);
uint32_t CombineCrc32cPortable(uint32_t first_crc, uint32_t second_crc, size_t second_bytes);
// Whether ExtendCrc32c uses the instruction on this processor.
bool Crc32cIsAccelerated();

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_CRC32C_H_
