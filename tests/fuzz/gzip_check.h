// The check of gzip_fuzz, which gzip_stream_test also runs on seeded damage.
#ifndef GYRE_TESTS_FUZZ_GZIP_CHECK_H_
#define GYRE_TESTS_FUZZ_GZIP_CHECK_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace gyre {

enum class GzipReaders : uint8_t { kNone, kOnlyLibdeflate, kZlib };

// Wraps a deflate stream as a gzip member, whose trailer fits the content that libdeflate sees.
// Dies unless Gyre refuses or reads that member exactly as zlib does.
GzipReaders CheckGzip(absl::string_view stream);

// A member as Java and librdkafka write it. Gyre's own compressor ends its blocks elsewhere.
std::string GzipWithZlib(std::string text);
// None if zlib refuses the member, or its content exceeds 128 KiB.
std::optional<std::string> ExpandWithZlib(std::string member);

// Deflate streams of one block each.
std::vector<std::string> GzipSeeds();

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_GZIP_CHECK_H_
