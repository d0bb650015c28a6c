#include "tests/fuzz/record_check.h"

#include <cstddef>
#include <cstdint>
#include <iterator>

#include "absl/status/statusor.h"
#include "engine/base/endian.h"
#include "engine/record/batch_builder.h"
#include "engine/record/batch_walker.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "engine/record/validator.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kPrefix = 2;
constexpr int64_t kNow = 1'700'000'000'000;

// A batch whose header is right, whatever the payload is.
std::string BatchAround(uint8_t attributes, uint8_t count, absl::string_view payload) {
  BatchBuilder builder;
  std::string bytes = builder.Add(kNow, "k", "v").Build().substr(0, batch::kHeaderBytes);
  bytes.append(payload.data(), payload.size());
  char* header = bytes.data();
  StoreBigEndian<int32_t>(header + batch::kLengthAt,
                          static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
  StoreBigEndian<int16_t>(header + batch::kAttributesAt, attributes);
  StoreBigEndian<int32_t>(header + batch::kLastOffsetDeltaAt, count - 1);
  StoreBigEndian<int32_t>(header + batch::kRecordCountAt, count);
  StoreBigEndian<uint32_t>(header + batch::kCrcAt, ComputeBatchCrc(bytes));
  return bytes;
}

// A leader may send any bytes. The walker must stay within them, and account for each.
void CheckAsReplicated(absl::string_view records) {
  size_t size_bytes = 0;
  BatchWalker walker(records);
  while (walker.Next()) {
    CHECK_EQ(walker.header().size_bytes(), std::ssize(walker.bytes()));
    CHECK_LT(walker.header().base_offset(), walker.header().next_offset());
    size_bytes += walker.bytes().size();
  }
  CHECK_EQ(walker.shape() == BatchShape::kOk, size_bytes == records.size());
  CHECK(walker.shape() == BatchShape::kOk || !ValidateReplicated(records).ok());
}

// The promise holds for damaged payloads too.
void CheckQuickExpansion(const RecordBatchView& view) {
  if (!ExpandsQuickly(view.codec(), view.payload())) return;
  CHECK(!absl::IsResourceExhausted(
      Decompress(view.codec(), view.payload(), kQuickExpansionBytes).status()));
}

// The validator keeps its decompressor, and a consumer does not. True if the payload is intact.
bool CheckUsedDecompressor(const RecordBatchView& view) {
  constexpr int64_t kLimitBytes = 4 << 20;
  // An empty frame that leaves libzstd with the buffers for a window of 128 KiB.
  constexpr absl::string_view kEarlierFrame("\x28\xb5\x2f\xfd\0\x38\1\0\0", 9);
  Decompressor used;
  used.Start(Codec::kZstd, kEarlierFrame);
  std::string content;
  CHECK(used.AppendAll(content).ok());
  used.Start(view.codec(), view.payload(), kLimitBytes);
  const absl::Status status = used.AppendAll(content);
  const absl::StatusOr<std::string> expected =
      Decompress(view.codec(), view.payload(), kLimitBytes);
  CHECK_EQ(status.ok(), expected.ok()) << status << expected.status();
  CHECK(!expected.ok() || content == *expected);
  return expected.ok();
}

// A payload that was expanded beforehand gets the same verdict.
void CheckEarlyExpansion(absl::string_view bytes, const ValidationResult& expected) {
  const std::string payload = ExpandForValidation(RecordBatchView(bytes), kQuickExpansionBytes);
  if (payload.empty()) return;
  const ValidationResult result =
      ValidateBatch(bytes, {.now_ms = kNow, .expanded_payload = payload});
  CHECK(result.error == expected.error);
  CHECK_EQ(result.max_timestamp, expected.max_timestamp);
  CHECK(result.rewritten == expected.rewritten);
}

// A topic's compression.type changes no record of a valid batch.
void CheckRecompression(absl::string_view bytes, absl::string_view records) {
  const RecordBatchView sent(bytes);
  const auto codec = static_cast<Codec>(sent.crc() % (static_cast<int>(Codec::kZstd) + 1));
  if (codec == sent.codec()) return;
  const ValidationResult result = ValidateBatch(bytes, {.now_ms = kNow, .compression = {codec}});
  if (result.error == ErrorCode::kMessageTooLarge) return;
  CHECK(result.ok()) << result.message;
  CHECK(ValidateBatch(result.rewritten, {.now_ms = kNow}).ok());
  CHECK(Decompress(codec, RecordBatchView(result.rewritten).payload()).value_or("") == records);
}

}  // namespace

bool CheckRecords(absl::string_view input) {
  CheckAsReplicated(input);
  if (input.size() < kPrefix) return false;
  // With the LogAppendTime bit the records' own times are not looked at.
  const auto attributes = static_cast<uint8_t>(input[0] & ~batch::kLogAppendTimeBit);
  const auto count = static_cast<uint8_t>(input[1]);
  std::string stored = BatchAround(attributes, count, input.substr(kPrefix));
  CheckAsReplicated(stored + std::string(input));
  CheckQuickExpansion(RecordBatchView(stored));
  const bool is_intact = CheckUsedDecompressor(RecordBatchView(stored));
  ValidationRules rules;
  rules.now_ms = kNow;
  const ValidationResult result = ValidateBatch(stored, rules);
  rules.passes_ordinary_records = false;
  const ValidationResult plain = ValidateBatch(stored, rules);
  CHECK(result.error == plain.error);
  // libzstd's error text depends on the size of its buffers.
  if (is_intact || RecordBatchView(stored).codec() != Codec::kZstd) {
    CHECK_EQ(result.message, plain.message);
  }
  CHECK_EQ(result.max_timestamp, plain.max_timestamp);
  CHECK(result.rewritten == plain.rewritten);
  CheckEarlyExpansion(stored, result);
  if (!result.ok()) {
    CHECK(!result.message.empty());
    return false;
  }
  if (!result.rewritten.empty()) stored = result.rewritten;

  // What gets into a log is a batch that would be taken as it is, and every record
  // of it is read, at the offset that it was given.
  const ValidationResult again = ValidateBatch(stored, rules);
  CHECK(again.ok()) << again.message;
  CHECK(again.rewritten.empty());
  const RecordBatchView view(stored);
  const absl::StatusOr<std::string> payload = Decompress(view.codec(), view.payload());
  CHECK(payload.ok()) << payload.status();
  RecordReader reader(view, *payload);
  Record record;
  for (int64_t offset = 0; offset < count; ++offset) {
    CHECK(reader.Next(&record)) << offset;
    CHECK_EQ(record.offset, offset);
  }
  CHECK(!reader.Next(&record) && reader.ok());
  CheckRecompression(stored, *payload);
  return true;
}

std::vector<std::string> BatchesOfEveryCodec() {
  std::vector<std::string> batches;
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    for (const SnappyFraming framing : {SnappyFraming::kXerial, SnappyFraming::kRaw}) {
      BatchOptions options;
      options.codec = codec;
      options.snappy_framing = framing;
      BatchBuilder builder(options);
      const RecordHeader header{"name", std::nullopt};
      builder.Add(kNow, "key", "value").Add(kNow + 5, std::nullopt, "value", {&header, 1});
      builder.Add(kNow, "key", "long enough that the quick pass takes the second record");
      batches.push_back(builder.Build());
    }
  }
  return batches;
}

std::vector<std::string> RecordSeeds() {
  std::vector<std::string> seeds;
  for (const std::string& bytes : BatchesOfEveryCodec()) {
    const RecordBatchView view(bytes);
    const std::string prefix = {static_cast<char>(view.codec()),
                                static_cast<char>(view.record_count())};
    seeds.push_back(prefix + std::string(view.payload()));
  }
  return seeds;
}

}  // namespace gyre
