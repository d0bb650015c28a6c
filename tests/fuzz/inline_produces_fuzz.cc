// The processor's look into a Produce frame, on arbitrary bytes: the look stays inside the frame.
//
//   tools/dev/fuzz 60 //tests/fuzz:inline_produces_fuzz
#include <cstddef>
#include <cstdint>

#include "engine/broker/handlers/records/inline_produces.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const bool is_admitted =
      gyre::InlineProduces().Admits({reinterpret_cast<const char*>(data), size}, /*now_ns=*/0);
  CHECK(!is_admitted || size > gyre::batch::kHeaderBytes);
  return 0;
}
