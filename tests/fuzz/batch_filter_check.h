// The checks of batch_filter_fuzz, which a unit test also runs on seeded inputs.
#ifndef GYRE_TESTS_FUZZ_BATCH_FILTER_CHECK_H_
#define GYRE_TESTS_FUZZ_BATCH_FILTER_CHECK_H_

#include "absl/strings/string_view.h"

namespace gyre {

// Returns whether the filter accepted `bytes` as a batch. Crashes when a check fails.
bool CheckBatchFilter(absl::string_view bytes);

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_BATCH_FILTER_CHECK_H_
