// The checks that salvage_fuzz and the unit tests of gyre_log share.
#ifndef GYRE_TESTS_FUZZ_SALVAGE_CHECK_H_
#define GYRE_TESTS_FUZZ_SALVAGE_CHECK_H_

#include <string>

#include "absl/strings/string_view.h"

namespace gyre::log_tool {

// Salvages and dumps `bytes` as the segment with base offset 0, and returns the kept bytes. Aborts
// unless the stretches cover the file and the broker's recovery accepts all kept bytes.
std::string CheckSalvage(absl::string_view bytes);

}  // namespace gyre::log_tool

#endif  // GYRE_TESTS_FUZZ_SALVAGE_CHECK_H_
