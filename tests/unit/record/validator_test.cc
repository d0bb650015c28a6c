#include "engine/record/validator.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/endian.h"
#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "gtest/gtest.h"
#include "proto/wire/varint.h"

namespace gyre {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;

ValidationRules Rules() {
  ValidationRules rules;
  rules.now_ms = kNow;
  return rules;
}

std::string Batch(Codec codec = Codec::kNone, int record_count = 3) {
  BatchOptions options;
  options.codec = codec;
  BatchBuilder builder(options);
  const RecordHeader header{"name", std::nullopt};
  for (int i = 0; i < record_count; ++i) {
    builder.Add(kNow + i, "key" + std::to_string(i), std::string(100, 'v'), {&header, 1});
  }
  return builder.Build();
}

std::string Resigned(std::string bytes) {
  StoreBigEndian<uint32_t>(bytes.data() + batch::kCrcAt, ComputeBatchCrc(bytes));
  return bytes;
}

template <typename T>
std::string With(std::string bytes, size_t at, T value) {
  StoreBigEndian<T>(bytes.data() + at, value);
  return Resigned(std::move(bytes));
}

ErrorCode Validate(absl::string_view bytes, const ValidationRules& rules = Rules()) {
  return ValidateBatch(bytes, rules).error;
}

TEST(ValidatorTest, AcceptsEveryCodecAndTellsTheLargestTimestamp) {
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const ValidationResult result = ValidateBatch(Batch(codec), Rules());
    EXPECT_TRUE(result.ok()) << CodecName(codec) << ": " << result.message;
    EXPECT_EQ(result.max_timestamp, kNow + 2);
  }
}

TEST(ValidatorTest, AWrongCrcIsCorrupt) {
  std::string bytes = Batch();
  bytes.back() ^= 1;
  EXPECT_EQ(Validate(bytes), ErrorCode::kCorruptMessage);
}

TEST(ValidatorTest, ExactlyOneWholeBatchIsNeeded) {
  EXPECT_EQ(Validate(""), ErrorCode::kInvalidRecord);
  EXPECT_EQ(Validate(Batch() + Batch()), ErrorCode::kInvalidRecord);
  const std::string whole = Batch();
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_NE(Validate(whole.substr(0, size)), ErrorCode::kNone) << size;
  }
}

// As Kafka 4.4 was seen to answer: it stores the batch and drops the rest, unless
// that has a header that no batch could have, or is a whole batch.
TEST(ValidatorTest, StrayBytesBehindTheBatchAreNoReasonToRefuseIt) {
  const std::string whole = Batch();
  for (const size_t size : {1, 11}) {
    EXPECT_EQ(Validate(whole + std::string(size, '\0')), ErrorCode::kNone) << size;
  }
  for (const size_t size : {12, 17, 100}) {
    EXPECT_EQ(Validate(whole + std::string(size, '\0')), ErrorCode::kCorruptMessage) << size;
  }
  for (const size_t size : {1, 16, 17, 61, 100}) {
    EXPECT_EQ(Validate(whole + whole.substr(0, size)), ErrorCode::kNone) << size;
  }
  EXPECT_EQ(Validate(whole + std::string(17, 'x')), ErrorCode::kCorruptMessage);
}

TEST(ValidatorTest, ABatchCutShortIsInvalidAndNotCorrupt) {
  // Corrupt would make the producer send the same bytes again.
  const std::string whole = Batch();
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(Validate(whole.substr(0, size)), ErrorCode::kInvalidRecord) << size;
  }
}

TEST(ValidatorTest, OldAndUnknownMagicAreRefused) {
  std::string bytes = Batch();
  bytes[batch::kMagicAt] = 1;
  EXPECT_EQ(Validate(bytes), ErrorCode::kInvalidRecord);
  bytes[batch::kMagicAt] = 3;
  EXPECT_EQ(Validate(bytes), ErrorCode::kCorruptMessage);
}

TEST(ValidatorTest, ALengthBelowTheHeaderIsCorrupt) {
  std::string bytes = Batch();
  StoreBigEndian<int32_t>(bytes.data() + batch::kLengthAt, 20);
  EXPECT_EQ(Validate(bytes), ErrorCode::kCorruptMessage);
}

TEST(ValidatorTest, CountsAndOffsetsMustFit) {
  EXPECT_EQ(Validate(With<int64_t>(Batch(), batch::kBaseOffsetAt, 5)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(Validate(With<int32_t>(Batch(), batch::kRecordCountAt, 0)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(Validate(With<int32_t>(Batch(), batch::kRecordCountAt, 2)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(Validate(With<int32_t>(Batch(), batch::kLastOffsetDeltaAt, 3)),
            ErrorCode::kInvalidRecord);
  EXPECT_EQ(Validate(With<int32_t>(Batch(), batch::kLastOffsetDeltaAt, -1)),
            ErrorCode::kInvalidRecord);
}

TEST(ValidatorTest, CountsMustFitWhatTheCompressedPayloadHolds) {
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    for (const int32_t count : {2, 4}) {
      std::string bytes = Batch(codec);
      StoreBigEndian<int32_t>(bytes.data() + batch::kRecordCountAt, count);
      StoreBigEndian<int32_t>(bytes.data() + batch::kLastOffsetDeltaAt, count - 1);
      EXPECT_EQ(Validate(Resigned(bytes)), ErrorCode::kInvalidRecord)
          << CodecName(codec) << " " << count;
    }
  }
}

struct Sent {
  int32_t offset_delta;
  std::string value;
};

// A batch whose records have any offset deltas.
std::string BatchOf(const std::vector<Sent>& records, Codec codec = Codec::kNone) {
  std::string payload;
  for (const Sent& record : records) {
    std::string body(2, '\0');  // attributes, timestamp delta
    body.push_back(static_cast<char>(wire::ZigZagEncode(record.offset_delta)));
    body.push_back(1);  // no key
    body.push_back(static_cast<char>(record.value.size() * 2));
    body += record.value + '\0';
    payload.push_back(static_cast<char>(body.size() * 2));
    payload += body;
  }
  std::string bytes = Batch(codec, 1).substr(0, batch::kHeaderBytes) + Compress(codec, payload);
  const auto count = static_cast<int32_t>(records.size());
  StoreBigEndian<int32_t>(bytes.data() + batch::kLengthAt,
                          static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
  StoreBigEndian<int32_t>(bytes.data() + batch::kRecordCountAt, count);
  StoreBigEndian<int32_t>(bytes.data() + batch::kLastOffsetDeltaAt, count - 1);
  return Resigned(bytes);
}

// "offset value offset value ..." of a plain or compressed batch.
std::string RecordsOf(absl::string_view bytes) {
  const RecordBatchView view(bytes);
  EXPECT_EQ(view.crc(), ComputeBatchCrc(bytes));
  const std::string payload = Decompress(view.codec(), view.payload()).value_or("damaged");
  RecordReader reader(view, payload);
  Record record;
  std::string all;
  while (reader.Next(&record)) {
    all += std::to_string(record.offset) + " " + std::string(record.value.value_or("null")) + " ";
  }
  EXPECT_TRUE(reader.ok());
  return all;
}

// Kafka 4.4 takes the batch and stores it as it is. Its own Java consumer, having
// read offset 5, skips the next three records of other producers.
TEST(ValidatorTest, PlainRecordsWithOddOffsetDeltasAreStoredOneAfterTheOther) {
  for (const auto& [first, second] :
       {std::pair(0, 5), std::pair(0, 0), std::pair(1, 0), std::pair(-1, 0), std::pair(1, 2)}) {
    const ValidationResult result = ValidateBatch(BatchOf({{first, "a"}, {second, "b"}}), Rules());
    ASSERT_TRUE(result.ok()) << result.message;
    EXPECT_EQ(RecordsOf(result.rewritten), "0 a 1 b ") << first << " " << second;
  }
  EXPECT_EQ(ValidateBatch(BatchOf({{0, "a"}, {1, "b"}}), Rules()).rewritten, "");
}

TEST(ValidatorTest, ARewrittenBatchKeepsItsProducerAndItsTimes) {
  std::string bytes = BatchOf({{0, "a"}, {5, "b"}});
  bytes = With<int64_t>(bytes, batch::kProducerIdAt, 7);
  bytes = With<int16_t>(bytes, batch::kProducerEpochAt, 2);
  bytes = With<int32_t>(bytes, batch::kBaseSequenceAt, 30);
  const ValidationResult result = ValidateBatch(bytes, Rules());
  const RecordBatchView view(result.rewritten);
  EXPECT_EQ(view.producer_id(), 7);
  EXPECT_EQ(view.producer_epoch(), 2);
  EXPECT_EQ(view.base_sequence(), 30);
  EXPECT_EQ(view.base_timestamp(), kNow);
  EXPECT_EQ(result.max_timestamp, kNow);
}

// Kafka 4.4 answers UNKNOWN_SERVER_ERROR.
TEST(ValidatorTest, CompressedRecordsWithOddOffsetDeltasAreRefused) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    EXPECT_EQ(Validate(BatchOf({{0, "a"}, {5, "b"}}, codec)), ErrorCode::kInvalidRecord);
  }
}

// Kafka 4.4 takes these, and not every client reads them.
TEST(ValidatorTest, OddlyFramedPayloadsAreStoredAsEveryConsumerReadsThem) {
  const std::string whole = BatchOf({{0, "a"}, {1, "b"}});
  const absl::string_view payload = RecordBatchView(whole).payload();
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy}) {
    // The second record is in a member, or stream, of its own.
    const std::string odd = Compress(codec, payload.substr(0, payload.size() / 2)) +
                            Compress(codec, payload.substr(payload.size() / 2));
    std::string bytes = whole.substr(0, batch::kHeaderBytes) + odd;
    StoreBigEndian<int32_t>(bytes.data() + batch::kLengthAt,
                            static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
    bytes = With<int16_t>(bytes, batch::kAttributesAt, static_cast<int16_t>(codec));
    const ValidationResult result = ValidateBatch(bytes, Rules());
    ASSERT_TRUE(result.ok()) << result.message;
    EXPECT_EQ(RecordBatchView(result.rewritten).codec(), codec);
    EXPECT_EQ(RecordsOf(result.rewritten), "0 a 1 b ");
  }
}

TEST(ValidatorTest, ControlBatchesAreForTheCoordinatorOnly) {
  BatchOptions options;
  options.is_control = true;
  BatchBuilder builder(options);
  const std::string bytes = builder.Add(kNow, std::string(4, '\0'), std::string(6, '\0')).Build();
  EXPECT_EQ(Validate(bytes), ErrorCode::kInvalidRecord);
  ValidationRules rules = Rules();
  rules.origin = AppendOrigin::kCoordinator;
  EXPECT_EQ(Validate(bytes, rules), ErrorCode::kNone);
}

TEST(ValidatorTest, AProducerNeedsASequence) {
  std::string bytes = With<int64_t>(Batch(), batch::kProducerIdAt, 7);
  EXPECT_EQ(Validate(bytes), ErrorCode::kInvalidRecord);
  bytes = With<int32_t>(bytes, batch::kBaseSequenceAt, 0);
  // No epoch, -1, is one that Kafka 4.4 takes.
  EXPECT_EQ(Validate(bytes), ErrorCode::kNone);
  bytes = With<int16_t>(bytes, batch::kProducerEpochAt, -2);
  EXPECT_EQ(Validate(bytes), ErrorCode::kInvalidProducerEpoch);
  bytes = With<int16_t>(bytes, batch::kProducerEpochAt, 0);
  EXPECT_EQ(Validate(bytes), ErrorCode::kNone);
}

TEST(ValidatorTest, SizesAreBounded) {
  const std::string bytes = Batch();
  ValidationRules rules = Rules();
  rules.max_message_bytes = static_cast<int32_t>(bytes.size());
  EXPECT_EQ(Validate(bytes, rules), ErrorCode::kNone);
  --rules.max_message_bytes;
  EXPECT_EQ(Validate(bytes, rules), ErrorCode::kMessageTooLarge);
  rules = Rules();
  rules.segment_bytes = static_cast<int64_t>(bytes.size()) - 1;
  EXPECT_EQ(Validate(bytes, rules), ErrorCode::kRecordListTooLarge);
}

TEST(ValidatorTest, ZstdNeedsProduceSeven) {
  ValidationRules rules = Rules();
  rules.produce_version = 6;
  EXPECT_EQ(Validate(Batch(Codec::kZstd), rules), ErrorCode::kUnsupportedCompressionType);
  rules.produce_version = 7;
  EXPECT_EQ(Validate(Batch(Codec::kZstd), rules), ErrorCode::kNone);
}

TEST(ValidatorTest, AnUnknownCodecIsRefused) {
  EXPECT_EQ(Validate(With<int16_t>(Batch(), batch::kAttributesAt, 5)),
            ErrorCode::kUnsupportedCompressionType);
}

TEST(ValidatorTest, NullKeysAreRefusedOnCompactedTopicsRecordByRecord) {
  BatchBuilder builder;
  builder.Add(kNow, "k", "v").Add(kNow, std::nullopt, "v").Add(kNow, std::nullopt, "v");
  const std::string bytes = builder.Build();
  EXPECT_EQ(Validate(bytes), ErrorCode::kNone);
  ValidationRules rules = Rules();
  rules.is_compacted = true;
  const ValidationResult result = ValidateBatch(bytes, rules);
  EXPECT_EQ(result.error, ErrorCode::kInvalidRecord);
  ASSERT_EQ(result.record_errors.size(), 2u);
  EXPECT_EQ(result.record_errors[0].batch_index, 1);
  EXPECT_EQ(result.record_errors[1].batch_index, 2);
}

TEST(ValidatorTest, ATimestampOutOfTheWindowNamesTheErrorOfTheWholeBatch) {
  BatchBuilder builder;
  builder.Add(kNow, std::nullopt, "v").Add(kNow + 7'200'000, "k", "v");
  ValidationRules rules = Rules();
  rules.is_compacted = true;
  const ValidationResult result = ValidateBatch(builder.Build(), rules);
  EXPECT_EQ(result.error, ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(result.record_errors.size(), 2u);
}

// Seen with Kafka 4.4: max.decompressed.message.bytes counts what the length in front
// of a record says, of each record for itself, and in compressed batches only.
TEST(ValidatorTest, EachCompressedRecordIsBounded) {
  std::vector<Sent> records;
  records.reserve(5);
  for (int32_t i = 0; i < 5; ++i) records.push_back({i, "0123456789"});
  ValidationRules rules = Rules();
  constexpr int32_t kRecordBytes = 5 + 10 + 1;
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    rules.max_decompressed_record_bytes = kRecordBytes;
    EXPECT_EQ(Validate(BatchOf(records, codec), rules), ErrorCode::kNone) << CodecName(codec);
    --rules.max_decompressed_record_bytes;
    const ValidationResult result = ValidateBatch(BatchOf(records, codec), rules);
    EXPECT_EQ(result.error, ErrorCode::kInvalidRecord) << CodecName(codec);
    EXPECT_TRUE(result.record_errors.empty());
  }
  EXPECT_EQ(Validate(BatchOf(records), rules), ErrorCode::kNone);
}

TEST(ValidatorTest, RecordsOfACompressedBatchAreBoundedTogether) {
  const int64_t records_bytes = std::ssize(Batch()) - int64_t{batch::kHeaderBytes};
  ValidationRules rules = Rules();
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    rules.max_decompressed_bytes = records_bytes - 1;
    EXPECT_EQ(Validate(Batch(codec), rules), ErrorCode::kInvalidRecord) << CodecName(codec);
    EXPECT_EQ(Validate(Batch(Codec::kNone), rules), ErrorCode::kNone);
    rules.max_decompressed_bytes = records_bytes;
    EXPECT_EQ(Validate(Batch(codec), rules), ErrorCode::kNone) << CodecName(codec);
  }
}

TEST(ValidatorTest, TimestampsMustLieInTheWindow) {
  ValidationRules rules = Rules();
  rules.timestamp_before_max_ms = 1000;
  const auto at = [&](int64_t timestamp) {
    BatchBuilder builder;
    return Validate(builder.Add(timestamp, "k", "v").Build(), rules);
  };
  EXPECT_EQ(at(kNow - 1000), ErrorCode::kNone);
  EXPECT_EQ(at(kNow - 1001), ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(at(kNow + 3'600'000), ErrorCode::kNone);
  EXPECT_EQ(at(kNow + 3'600'001), ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(at(kNoTimestamp), ErrorCode::kNone);
  EXPECT_EQ(at(INT64_MIN), ErrorCode::kInvalidTimestamp);
  rules.log_append_time = true;
  EXPECT_EQ(at(kNow - 1001), ErrorCode::kNone);
}

// Kafka 4.4 refuses the bit where the topic sets it itself, record by record, and takes
// it out where the topic keeps the producer's times.
TEST(ValidatorTest, TheLogAppendTimeBitIsRefusedOnLogAppendTimeTopicsOnly) {
  const std::string bytes = With<int16_t>(Batch(), batch::kAttributesAt, batch::kLogAppendTimeBit);
  const ValidationResult taken = ValidateBatch(bytes, Rules());
  EXPECT_TRUE(taken.ok()) << taken.message;
  std::string stored = bytes;
  StampCreateTime(stored.data(), RecordBatchView(bytes).payload(), taken.max_timestamp);
  EXPECT_FALSE(RecordBatchView(stored).is_log_append_time());
  EXPECT_EQ(RecordBatchView(stored).crc(), ComputeBatchCrc(stored));

  ValidationRules rules = Rules();
  rules.log_append_time = true;
  const ValidationResult refused = ValidateBatch(bytes, rules);
  EXPECT_EQ(refused.error, ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(refused.record_errors.size(), 3u);
  EXPECT_EQ(Validate(With<int64_t>(bytes, batch::kMaxTimestampAt, kNoTimestamp)),
            ErrorCode::kInvalidTimestamp);
}

TEST(ValidatorTest, ACorruptCompressedPayloadWithARightCrcIsRefused) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    std::string bytes = Batch(codec);
    for (size_t at = batch::kHeaderBytes + 12; at < bytes.size(); ++at) bytes[at] = '\x5a';
    EXPECT_EQ(Validate(Resigned(bytes)), ErrorCode::kInvalidRecord) << CodecName(codec);
  }
}

TEST(ValidatorTest, RandomPayloadsWithARightCrcNeverCrash) {
  Random random(3);
  for (int i = 0; i < 20000; ++i) {
    std::string bytes = Batch(static_cast<Codec>(random.Below(5)), 2);
    const uint64_t changes = 1 + random.Below(8);
    for (uint64_t change = 0; change < changes; ++change) {
      const size_t at = batch::kAttributesAt + random.Below(bytes.size() - batch::kAttributesAt);
      bytes[at] = static_cast<char>(random.Next());
    }
    (void)Validate(Resigned(bytes));
  }
}

TEST(ValidatorTest, RecordErrorsAreBounded) {
  BatchBuilder builder;
  for (int i = 0; i < 10000; ++i) builder.Add(kNow, std::nullopt, std::nullopt);
  ValidationRules rules = Rules();
  rules.is_compacted = true;
  EXPECT_EQ(ValidateBatch(builder.Build(), rules).record_errors.size(),
            static_cast<size_t>(kMaxRecordErrors));
}

TEST(ValidatorTest, StampingLogAppendTimeLeavesARightCrc) {
  std::string bytes = Batch(Codec::kZstd);
  StampLogAppendTime(bytes.data(), RecordBatchView(bytes).payload(), kNow + 99);
  const RecordBatchView view(bytes);
  EXPECT_TRUE(view.is_log_append_time());
  EXPECT_EQ(view.codec(), Codec::kZstd);
  EXPECT_EQ(view.max_timestamp(), kNow + 99);
  EXPECT_EQ(view.crc(), ComputeBatchCrc(bytes));
}

// A byte that changes after the check must not get a right CRC.
TEST(ValidatorTest, StampingDoesNotReadThePayload) {
  for (const auto stamp : {&StampLogAppendTime, &StampCreateTime}) {
    std::string bytes = Batch();
    const std::string changed(bytes.size() - batch::kHeaderBytes, 'x');
    stamp(bytes.data(), changed, kNow + 99);
    EXPECT_EQ(RecordBatchView(bytes).max_timestamp(), kNow + 99);
    EXPECT_EQ(RecordBatchView(bytes).crc(), ComputeBatchCrc(bytes));
  }
}

TEST(ValidatorTest, ReplicatedBatchesNeedRightCrcsAndRisingOffsets) {
  const std::string first = With<int64_t>(Batch(), batch::kBaseOffsetAt, 10);
  const std::string second = With<int64_t>(Batch(), batch::kBaseOffsetAt, 13);
  EXPECT_TRUE(ValidateReplicated(first + second).ok());
  EXPECT_EQ(ValidateReplicated(second + first).error, ErrorCode::kCorruptMessage);
  EXPECT_EQ(ValidateReplicated(first + second.substr(1)).error, ErrorCode::kCorruptMessage);
  std::string damaged = first + second;
  damaged.back() ^= 1;
  EXPECT_EQ(ValidateReplicated(damaged).error, ErrorCode::kCorruptMessage);
}

}  // namespace
}  // namespace gyre
