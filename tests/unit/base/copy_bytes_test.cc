#include "engine/base/copy_bytes.h"

#include <cstddef>
#include <string>

#include "engine/base/limits.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(CopyBytesTest, CopiesExactlyItsBytesAtAnyDistanceWithinAPage) {
  constexpr size_t kHalfBytes = size_t{4} * kPageBytes;
  std::string before(2 * kHalfBytes, '\0');
  Random(1).Fill(before.data(), before.size());
  for (const size_t distance_bytes : {0U, 1U, 31U, 32U, kPageBytes - 1}) {
    for (const size_t size_bytes : {0U, 1U, 2047U, 2048U, 2049U, 4096U, 10'000U}) {
      std::string bytes = before;
      const size_t position = kHalfBytes + distance_bytes;
      EXPECT_EQ(CopyBytes(bytes.data(), size_bytes, &bytes[position]),
                &bytes[position + size_bytes]);
      EXPECT_TRUE(bytes == std::string(before).replace(position, size_bytes, before, 0, size_bytes))
          << size_bytes << " bytes at a distance of " << distance_bytes;
    }
  }
}

}  // namespace
}  // namespace gyre
