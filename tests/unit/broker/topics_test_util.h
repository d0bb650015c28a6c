// The fixture of the tests of topics and of the metadata log.
#ifndef GYRE_TESTS_UNIT_BROKER_TOPICS_TEST_UTIL_H_
#define GYRE_TESTS_UNIT_BROKER_TOPICS_TEST_UTIL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/config_record.h"
#include "proto/create_topics.h"
#include "proto/delete_topics.h"
#include "proto/metadata.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

class TopicsTest : public BrokerTest {
 protected:
  static proto::CreateTopicsRequest Request(std::vector<absl::string_view> names) {
    proto::CreateTopicsRequest request;
    for (absl::string_view name : names) {
      auto& topic = request.topics.emplace_back();
      topic.name = name;
      topic.num_partitions = 1;
      topic.replication_factor = 1;
    }
    return request;
  }
  bool Exists(absl::string_view name) {
    return broker->metadata().Current()->FindTopic(name) != nullptr;
  }
  // Puts a record behind the others of a broker that is closed.
  void AppendToMetadataLog(const std::string& record) {
    const absl::StatusOr<FileRef> file =
        disk.Open("/data/__cluster_metadata-0/00000000000000000000.log", OpenMode::kReadWrite);
    ASSERT_TRUE(file.ok());
    std::string bytes(static_cast<size_t>(*(*file)->SizeBytes()), '\0');
    ASSERT_TRUE((*file)->ReadExactly(0, bytes.data(), bytes.size()).ok());
    BatchOptions last;
    for (absl::string_view rest = bytes; !rest.empty();) {
      const RecordBatchView batch(rest);
      last.base_offset = batch.next_offset();
      last.leader_epoch = batch.leader_epoch();
      rest.remove_prefix(static_cast<size_t>(batch.size_bytes()));
    }
    const std::string batch = BatchBuilder(last).Add(kTestNow, std::nullopt, record).Build();
    ASSERT_TRUE(
        (*file)->WriteAll(static_cast<int64_t>(bytes.size()), batch.data(), batch.size()).ok());
  }
  // As kafka-configs.sh --entity-type brokers sets it; `broker_id` "" is --entity-default.
  void SetBrokerConfig(absl::string_view broker_id, absl::string_view name,
                       absl::string_view value) {
    proto::ConfigRecord record;
    record.resource_type = 4;
    record.resource_name = broker_id;
    record.name = name;
    record.value = value;
    AppendToMetadataLog(EncodeMetadataRecord(record, 0));
  }
  // Asks for a topic that is not there, and returns it as it was made.
  MetadataImage::TopicPtr AutoCreate(absl::string_view name) {
    proto::MetadataRequest request;
    request.topics.emplace().emplace_back().name = name;
    EXPECT_EQ(Call(request, 12).topics.at(0).error_code, ErrorCode::kUnknownTopicOrPartition);
    return broker->metadata().Current()->FindTopic(name);
  }
  ErrorCode Delete(absl::string_view name) {
    proto::DeleteTopicsRequest request;
    request.topic_names = {name};
    return Call(request, 5).responses.at(0).error_code;
  }
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_TOPICS_TEST_UTIL_H_
