// The validator stores a client's batch in the topic's codec.
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/record/batch_builder.h"
#include "engine/record/compression_choice.h"
#include "engine/record/validator.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

std::string BatchIn(Codec codec) {
  BatchBuilder builder({.codec = codec, .producer_id = 7, .producer_epoch = 1, .base_sequence = 3});
  for (int i = 0; i < 2000; ++i) {
    builder.Add(i, "key", absl::StrCat("order ", i * i % 97, " of customer ", i % 31, " is paid"));
  }
  return builder.Build();
}

TEST(RecompressionTest, EveryCodecBecomesEveryOther) {
  const Codec codecs[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};
  for (const Codec sent : codecs) {
    for (const Codec stored : codecs) {
      const ValidationResult result = ValidateBatch(BatchIn(sent), {.compression = {stored}});
      ASSERT_TRUE(result.ok()) << result.message;
      EXPECT_EQ(result.rewritten, sent == stored ? "" : BatchIn(stored));
    }
  }
}

TEST(RecompressionTest, AHigherLevelStoresFewerBytes) {
  for (const Codec codec : {Codec::kGzip, Codec::kLz4, Codec::kZstd}) {
    const auto size_with = [&](const CompressionLevels& levels) {
      return ValidateBatch(BatchIn(Codec::kNone), {.compression = {codec, levels}})
          .rewritten.size();
    };
    EXPECT_LT(size_with({.gzip = 9, .lz4 = 17, .zstd = 22}), size_with({.gzip = 1, .zstd = -50}));
  }
}

TEST(RecompressionTest, TheStoredBatchMustFitMaxMessageBytes) {
  ValidationRules rules = {.max_message_bytes = 50'000};
  EXPECT_TRUE(ValidateBatch(BatchIn(Codec::kZstd), rules).ok());
  rules.compression.codec = Codec::kNone;
  EXPECT_EQ(ValidateBatch(BatchIn(Codec::kZstd), rules).error, ErrorCode::kMessageTooLarge);
}

}  // namespace
}  // namespace gyre
