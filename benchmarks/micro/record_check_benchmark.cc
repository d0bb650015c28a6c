// What does the validation of a full batch cost for each record, checksum included?
#include <cstdint>
#include <optional>
#include <string>

#include "benchmark/benchmark.h"
#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "engine/record/validator.h"

namespace gyre {
namespace {

void Validate(benchmark::State& state, bool passes_ordinary_records) {
  // Sizes vary around the mean, so that the CPU cannot learn the lengths of the numbers.
  const int64_t mean_bytes = state.range(0);
  Random random(1);
  BatchBuilder builder;
  while (builder.size_bytes() < 1'000'000) {
    const std::string value(random.Between(mean_bytes / 2, mean_bytes * 3 / 2), 'v');
    builder.Add(builder.record_count() / 100, std::nullopt, value);
  }
  const int32_t count = builder.record_count();
  const std::string bytes = builder.Build();
  const ValidationRules rules = {.passes_ordinary_records = passes_ordinary_records};
  while (state.KeepRunning()) {
    if (!ValidateBatch(bytes, rules).ok()) state.SkipWithError("the batch was refused");
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()) * count);
}

BENCHMARK_CAPTURE(Validate, each_record, false)->Arg(100)->Arg(1024);  // baseline
BENCHMARK_CAPTURE(Validate, one_pass, true)->Arg(100)->Arg(1024);

}  // namespace
}  // namespace gyre

BENCHMARK_MAIN();
