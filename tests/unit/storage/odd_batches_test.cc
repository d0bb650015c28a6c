// What a log stores of a batch that Kafka takes and no well-kept client sends, and
// how it searches one that was stored before such batches were looked at.
#include <string>

#include "engine/base/endian.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

std::string Resigned(std::string bytes) {
  StoreBigEndian<uint32_t>(bytes.data() + batch::kCrcAt, ComputeBatchCrc(bytes));
  return bytes;
}

// Sets the offset delta of the last of `count` records, all of one size.
std::string WithLastOffsetDelta(std::string bytes, int count, int8_t delta) {
  const size_t record_bytes = (bytes.size() - batch::kHeaderBytes) / static_cast<size_t>(count);
  // In front of it: length, attributes, timestamp delta.
  bytes[bytes.size() - record_bytes + 3] = static_cast<char>(delta * 2);
  return Resigned(std::move(bytes));
}

TEST(OddBatchesTest, StrayBytesBehindABatchAreNotStored) {
  LogFixture f;
  f.Create();
  EXPECT_EQ(f.Add(MakeBatch("a") + "stray"), 0);
  EXPECT_EQ(f.Add(MakeBatch("b")), 1);
  EXPECT_EQ(f.BaseOffsets(), (std::vector<int64_t>{0, 1}));
  EXPECT_EQ(f.log->size_bytes(), static_cast<int64_t>(2 * MakeBatch("a").size()));
}

TEST(OddBatchesTest, RecordsWithGapsBetweenTheirOffsetsAreStoredWithoutThem) {
  LogFixture f;
  f.Create();
  EXPECT_EQ(f.Add(WithLastOffsetDelta(MakeBatch("a", 2), 2, 9)), 0);
  EXPECT_EQ(f.Add(MakeBatch("b")), 2);
  const std::string bytes = f.BytesOf(f.Read(0).slice);
  const RecordBatchView view(bytes);
  RecordReader reader(view, view.payload());
  Record record;
  for (int64_t offset = 0; offset < 2; ++offset) {
    ASSERT_TRUE(reader.Next(&record));
    EXPECT_EQ(record.offset, offset);
  }
  EXPECT_EQ(f.BaseOffsets(), (std::vector<int64_t>{0, 2}));
}

TEST(OddBatchesTest, ACreateTimeTopicTakesTheLogAppendTimeBitOut) {
  LogFixture f;
  f.Create();
  std::string bytes = MakeBatch("a");
  bytes[batch::kAttributesAt + 1] |= batch::kLogAppendTimeBit;
  EXPECT_EQ(f.Add(Resigned(bytes)), 0);
  EXPECT_EQ(f.BaseOffsets(), std::vector<int64_t>{0});
  EXPECT_FALSE(RecordBatchView(f.BytesOf(f.Read(0).slice)).is_log_append_time());
}

// Two LZ4 frames with a record each: nobody reads the second, and a log may hold them.
TEST(OddBatchesTest, ASearchByTimeStopsAtABatchThatItCannotRead) {
  LogFixture f;
  f.Create();
  const std::string plain = MakeBatch("a", 2);
  const absl::string_view payload = RecordBatchView(plain).payload();
  std::string bytes = plain.substr(0, batch::kHeaderBytes) +
                      Compress(Codec::kLz4, payload.substr(0, payload.size() / 2)) +
                      Compress(Codec::kLz4, payload.substr(payload.size() / 2));
  bytes[batch::kAttributesAt + 1] = static_cast<char>(Codec::kLz4);
  StoreBigEndian<int32_t>(bytes.data() + batch::kLengthAt,
                          static_cast<int32_t>(bytes.size() - batch::kLengthOverhead));
  gyre::Append append(Resigned(bytes));
  append.request.origin = AppendOrigin::kReplication;
  f.log->Append(&append.request);
  ASSERT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  EXPECT_EQ(f.Add(MakeBatch("b", 1, 20, kTestNow + 10)), 2);

  const TimestampResult inside = f.log->OffsetForTimestamp(kTestNow + 1, INT64_MAX);
  EXPECT_EQ(inside.error, ErrorCode::kNone);
  EXPECT_EQ(inside.offset, 0);
  EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + 2, INT64_MAX).offset, 2);
}

}  // namespace
}  // namespace gyre
