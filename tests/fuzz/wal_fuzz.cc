// The reader of the write-ahead log, on a file whose checksums are right wherever the input wants:
// the reader ends, and hands out only entries that hold whole batches.
//
//   tools/dev/fuzz 60 //tests/fuzz:wal_fuzz
#include <fuzzer/FuzzedDataProvider.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/crc32c.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record_batch.h"
#include "engine/storage/wal/wal_reader.h"
#include "glog/logging.h"

namespace gyre::wal {
namespace {

constexpr uint64_t kSalt = 7;
constexpr int kMaxBlocks = 8;

// Changes a few bytes of `bytes`, or none.
void Damage(FuzzedDataProvider& input, std::string& bytes) {
  for (int count = input.ConsumeIntegralInRange(0, 2); count > 0; --count) {
    bytes[input.ConsumeIntegralInRange<size_t>(0, bytes.size() - 1)] =
        input.ConsumeIntegral<char>();
  }
}

uint64_t EntryNumber(FuzzedDataProvider& input) {
  return input.ConsumeBool() ? input.ConsumeIntegral<uint64_t>()
                             : input.ConsumeIntegralInRange<uint64_t>(0, 8);
}

std::string MakeHeader(FuzzedDataProvider& input) {
  std::string block(kBlockBytes, '\0');
  const int64_t position = input.ConsumeBool()
                               ? input.ConsumeIntegral<int64_t>()
                               : kBlockBytes * input.ConsumeIntegralInRange(1, kMaxBlocks + 4);
  EncodeHeader({input.ConsumeIntegral<uint8_t>(), kSalt, position, EntryNumber(input)},
               block.data());
  Damage(input, block);
  return block;
}

std::string MakeFrame(FuzzedDataProvider& input) {
  std::string frame(kFrameHeaderBytes, '\0');
  for (int count = input.ConsumeIntegralInRange(1, 3); count > 0; --count) {
    BatchBuilder builder({});
    builder.Add(0, "key", input.ConsumeRandomLengthString(100));
    const std::string batch = builder.Build();
    std::string entry(kEntryHeaderBytes, '\0');
    EncodeEntryHeader({}, 0, std::ssize(batch), entry.data());
    entry += batch;
    Damage(input, entry);
    frame += entry;
  }
  const int64_t size_bytes = std::ssize(frame);
  const uint32_t entries_crc = Crc32c(frame.substr(kFrameHeaderBytes));
  frame.resize(static_cast<size_t>(RoundUpToBlock(size_bytes)));
  FinishFrame({size_bytes, kSalt, EntryNumber(input)}, entries_crc, frame.data());
  Damage(input, frame);
  return frame;
}

void CheckEntry(const Entry& entry, int64_t frame_position) {
  CHECK_EQ(frame_position % kBlockBytes, 0);
  CHECK_LT(entry.base_offset, entry.end_offset);
  for (absl::string_view rest = entry.batches; !rest.empty();) {
    CHECK(CheckBatchShape(rest) == BatchShape::kOk);
    rest.remove_prefix(static_cast<size_t>(RecordBatchView(rest).size_bytes()));
  }
}

void Check(FuzzedDataProvider& input) {
  std::string file = MakeHeader(input);
  file += MakeHeader(input);
  for (int count = input.ConsumeIntegralInRange(0, kMaxBlocks); count > 0; --count) {
    file += MakeFrame(input);
  }
  file.resize(file.size() - input.ConsumeIntegralInRange<size_t>(0, file.size()));
  FaultInjectingFileSystem disk(1);
  CHECK(disk.CreateDirectory("/d").ok());
  CHECK(disk.WriteFileAtomically("/d/.gyre-wal", file).ok());
  CHECK(
      disk.WriteFileAtomically("/d/.gyre-wal-retired", input.ConsumeRemainingBytesAsString()).ok());
  const absl::StatusOr<Contents> contents = ReadEntries(disk, "/d", CheckEntry);
  if (!contents.ok()) return;
  const std::string text = contents->retired.ToText();
  CHECK(RetiredEntries::Parse(text, contents->header.salt).ok()) << text;
}

}  // namespace
}  // namespace gyre::wal

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  FuzzedDataProvider input(data, size);
  gyre::wal::Check(input);
  return 0;
}
