// Log summaries from arbitrary bytes behind a correct header: accepted summaries survive being
// written and read again.
//
//   tools/dev/fuzz 60 //tests/fuzz:log_summary_fuzz
#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/crc32c.h"
#include "engine/base/endian.h"
#include "engine/storage/recovery/log_summary.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string bytes = gyre::EncodeLogSummaries({});
  bytes.append(reinterpret_cast<const char*>(data), size);
  gyre::StoreBigEndian(bytes.data(), gyre::Crc32c(bytes.substr(sizeof(uint32_t))));
  const gyre::LogSummaries summaries = gyre::DecodeLogSummaries(bytes);
  const std::string again = gyre::EncodeLogSummaries(summaries);
  CHECK(summaries.empty() || again.size() == bytes.size());
  CHECK(gyre::EncodeLogSummaries(gyre::DecodeLogSummaries(again)) == again);
  return 0;
}
