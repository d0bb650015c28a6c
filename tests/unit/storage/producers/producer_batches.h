// Batches of idempotent producers, for tests.
#ifndef GYRE_TESTS_UNIT_STORAGE_PRODUCERS_PRODUCER_BATCHES_H_
#define GYRE_TESTS_UNIT_STORAGE_PRODUCERS_PRODUCER_BATCHES_H_

#include <cstdint>
#include <string>

#include "tests/unit/storage/storage_test_util.h"

namespace gyre {

inline std::string IdempotentBatch(int64_t id, int16_t epoch, int32_t sequence, int count = 1,
                                   int64_t timestamp = kTestNow) {
  return MakeBatch("v", count, 20, timestamp,
                   {.producer_id = id, .producer_epoch = epoch, .base_sequence = sequence});
}

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_STORAGE_PRODUCERS_PRODUCER_BATCHES_H_
