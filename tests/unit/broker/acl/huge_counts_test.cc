// No served API believes a count before the counted bytes are there.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/handlers/served_apis.h"
#include "gtest/gtest.h"
#include "proto/all_messages.h"
#include "proto/descriptor.h"
#include "tests/unit/broker/acl/acl_test_util.h"

namespace gyre {
namespace {

using proto::FieldType;

// The number of zero bytes that make the shortest value of a type.
size_t ShortestSize(FieldType type) {
  using enum FieldType;
  switch (type) {
    case kBool:
    case kInt8:
      return 1;
    case kInt16:
    case kUint16:
    case kError:
    case kString:
      return 2;
    case kInt32:
    case kUint32:
    case kBytes:
    case kRecords:
      return 4;
    case kInt64:
    case kFloat64:
      return 8;
    case kUuid:
      return 16;
    case kStruct:
      break;
  }
  return 0;
}

// A request with one element in each array, and the positions of all its counts.
struct Sample {
  Sample(ApiKey key, const proto::MessageDescriptor& message, int16_t api_version)
      : version(api_version), is_flexible(message.FlexibleIn(api_version)) {
    frame = {0, static_cast<char>(key), 0, static_cast<char>(version), 0, 0, 0, 0, 0, 0};
    AddTagCount();
    AddStruct(*message.root);
  }
  void AddCount(const std::string& bytes) {
    count_positions.push_back(frame.size());
    frame += bytes;
  }
  void AddTagCount() {
    if (is_flexible) AddCount({0});
  }
  void AddStruct(const proto::StructDescriptor& type) {
    for (const proto::FieldDescriptor& field : type.fields) {
      if (!field.InVersion(version) || field.tag >= 0) continue;
      if (field.array) AddCount(is_flexible ? std::string{2} : std::string{0, 0, 0, 1});
      if (field.type == FieldType::kStruct) {
        if (!field.array && field.NullableIn(version)) frame += '\1';
        AddStruct(*field.element);
      } else if (is_flexible && field.type >= FieldType::kString) {
        frame += '\1';  // empty text or bytes
      } else {
        frame.append(ShortestSize(field.type), '\0');
      }
    }
    AddTagCount();
  }

  int16_t version;
  bool is_flexible;
  std::string frame;
  std::vector<size_t> count_positions;
};

class HugeCountsTest : public AclBrokerTest {
 protected:
  int64_t AllocationsUntilClose(const std::string& frame) {
    return AllocationsOf(
        [&] { EXPECT_EQ(SendFrame(frame)->kind(), ResponseKind::kCloseConnection); });
  }
};

TEST_F(HugeCountsTest, AHugeCountClosesTheConnectionAndAllocatesNoMoreThanAMalformedCount) {
  for (const ServedApi& api : ServedApis()) {
    const auto* message = proto::FindMessage(absl::StrCat(ApiKeyName(api.key), "Request"));
    ASSERT_NE(message, nullptr) << api.key;
    for (int16_t version = api.min_version; version <= api.max_version; ++version) {
      const Sample sample(api.key, *message, version);
      const size_t header_bytes = sample.is_flexible ? 11 : 10;
      ASSERT_TRUE(message->round_trip(sample.frame.substr(header_bytes), version).decoded);
      const char* huge = sample.is_flexible ? "\xff\xff\xff\xff\x07" : "\x7f\xff\xff\xff";
      for (const size_t position : sample.count_positions) {
        SCOPED_TRACE(absl::StrCat(message->name, " version ", version, " position ", position));
        const std::string start = sample.frame.substr(0, position);
        const std::string rest(32, '\0');
        // These bytes are a count in neither encoding.
        const int64_t baseline =
            AllocationsUntilClose(absl::StrCat(start, "\xff\xff\xff\xfe\xff", rest));
        EXPECT_LE(AllocationsUntilClose(absl::StrCat(start, huge, rest)), baseline);
      }
    }
  }
}

}  // namespace
}  // namespace gyre
