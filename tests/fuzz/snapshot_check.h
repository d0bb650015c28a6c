// The properties of the producer snapshot parser, for the fuzzer and its replay test.
#ifndef GYRE_TESTS_FUZZ_SNAPSHOT_CHECK_H_
#define GYRE_TESTS_FUZZ_SNAPSHOT_CHECK_H_

#include "absl/strings/string_view.h"

namespace gyre {

// Parses `bytes` as they are, and as the entries behind a correct header, which a fuzzer would
// never guess. Ends the process when a property is broken. True when the entries were accepted.
bool CheckSnapshot(absl::string_view bytes);

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_SNAPSHOT_CHECK_H_
