// The processor's look into a Produce or Fetch frame, on arbitrary bytes: the look stays inside the
// frame.
//
//   tools/dev/fuzz 60 //tests/fuzz:inline_produces_fuzz
#include <cstddef>
#include <cstdint>

#include "engine/broker/handlers/records/inline_fetches.h"
#include "engine/broker/handlers/records/inline_produces.h"
#include "engine/network/request/session.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view frame(reinterpret_cast<const char*>(data), size);
  constexpr size_t kFixedHeaderBytes = 8;
  gyre::Session at_tail;
  at_tail.marks.Set(gyre::SessionMarks::kExpectsBriefRequest, true);
  CHECK(!gyre::IsBriefFetch(frame, at_tail) || size >= kFixedHeaderBytes);
  CHECK(!gyre::EndsWaitOfFetch(frame) || size >= sizeof(int16_t));
  const bool is_admitted =
      gyre::InlineProduces().Admits(frame, /*now_ns=*/0, [](const auto&) { return true; });
  CHECK(!is_admitted || size > gyre::batch::kHeaderBytes);
  return 0;
}
