// The quick pass over ordinary records never changes the validator's verdict.
#include "engine/record/ordinary_records.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/endian.h"
#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "engine/record/batch_rewriter.h"
#include "engine/record/validator.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;

// Small numbers are as likely as large ones.
int64_t OfAnyWidth(Random& random, int max_bits) {
  return random.Between(0, int64_t{1} << random.Between(0, max_bits));
}

std::string RandomBatch(Random& random) {
  static const std::string filler(1 << 15, '\x81');
  const int size_bits = random.OneIn(10) ? 15 : 4;
  const auto field = [&]() -> std::optional<absl::string_view> {
    if (random.OneIn(20)) return std::nullopt;
    return absl::string_view(filler).substr(0, OfAnyWidth(random, size_bits));
  };
  const int time_bits = random.OneIn(4) ? 40 : 8;
  BatchBuilder builder;
  for (int64_t left = OfAnyWidth(random, 7); left >= 0; --left) {
    const std::vector<RecordHeader> headers(random.Below(3), {"h", field()});
    const int64_t shift = OfAnyWidth(random, time_bits);
    builder.Add(random.OneIn(2) ? kNow + shift : kNow - shift, field(), field(), headers);
  }
  return builder.Build();
}

void Damage(Random& random, std::string& bytes) {
  char& byte = bytes[batch::kHeaderBytes + random.Below(bytes.size() - batch::kHeaderBytes)];
  byte = static_cast<char>(random.OneIn(2) ? random.Below(6) : random.Below(256));
  if (!random.OneIn(10)) StoreBigEndian(&bytes[batch::kCrcAt], ComputeBatchCrc(bytes));
}

TEST(OrdinaryRecordsTest, BothPathsGiveEqualVerdicts) {
  constexpr int kSeeds = 6000;
  int accepted = 0;
  for (int seed = 0; seed < kSeeds; ++seed) {
    Random random(seed);
    std::string bytes = RandomBatch(random);
    while (random.OneIn(2)) Damage(random, bytes);
    if (random.OneIn(5)) bytes = *RecompressBatch(RecordBatchView(bytes), Codec::kLz4, {});
    ValidationRules rules = {.is_compacted = random.OneIn(5), .now_ms = kNow};
    if (random.OneIn(4)) rules.timestamp_before_max_ms = OfAnyWidth(random, 8);
    if (random.OneIn(4)) rules.timestamp_after_max_ms = OfAnyWidth(random, 62);
    if (random.OneIn(4)) rules.max_decompressed_record_bytes = 30;

    const ValidationResult quick = ValidateBatch(bytes, rules);
    rules.passes_ordinary_records = false;
    const ValidationResult plain = ValidateBatch(bytes, rules);
    ASSERT_EQ(quick.error, plain.error) << "seed " << seed;
    ASSERT_EQ(quick.message, plain.message) << "seed " << seed;
    ASSERT_EQ(quick.max_timestamp, plain.max_timestamp) << "seed " << seed;
    ASSERT_EQ(quick.rewritten, plain.rewritten) << "seed " << seed;
    accepted += plain.ok() ? 1 : 0;
  }
  EXPECT_GT(accepted, kSeeds / 5);
  EXPECT_LT(accepted, kSeeds * 4 / 5);
}

TEST(OrdinaryRecordsTest, APassTakesEveryRecordButTheLast) {
  const RecordHeader header = {"name", std::nullopt};
  BatchBuilder builder;
  for (int64_t i = 0; i < 10'000; ++i) {
    builder.Add(kNow + i * 1000, std::nullopt, std::string(100, 'v'), {&header, 1});
  }
  const std::string bytes = builder.Build();
  const RecordBatchView view(bytes);
  const OrdinaryRun run = PassOrdinaryRecords(view, view.payload(), 0, {});
  EXPECT_EQ(run.count, 9'999);
  EXPECT_EQ(run.max_timestamp, kNow + 9'998'000);
}

}  // namespace
}  // namespace gyre
