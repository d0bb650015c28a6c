// One input of the record fuzzer: the attributes and the record count of a batch, a
// byte each, then its payload.
#ifndef GYRE_TESTS_FUZZ_RECORD_CHECK_H_
#define GYRE_TESTS_FUZZ_RECORD_CHECK_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace gyre {

// Violations stop the process. True if the batch would get into a log.
bool CheckRecords(absl::string_view input);

// Batches of every codec, as producers send them.
std::vector<std::string> BatchesOfEveryCodec();
// Those batches, as inputs for CheckRecords.
std::vector<std::string> RecordSeeds();

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_RECORD_CHECK_H_
