// What a release stored opens whole in every later one. Each *.tar.gz here is a data directory
// that a release wrote, with a list of what is in it (write_data.py makes them): every topic, id,
// config, batch and record is looked for.
#include <cstdlib>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/broker/broker.h"
#include "engine/fs/file_system.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "gtest/gtest.h"
#include "tests/integration/broker_harness.h"

namespace gyre {
namespace {

constexpr absl::string_view kHere = "tests/compat";
constexpr absl::string_view kSuffix = ".tar.gz";

std::vector<std::string> Releases() {
  std::vector<std::string> releases;
  const std::vector<std::string> names = *FileSystem::Real().List(std::string(kHere));
  for (const std::string& name : names) {
    if (absl::EndsWith(name, kSuffix)) {
      releases.push_back(name.substr(0, name.size() - kSuffix.size()));
    }
  }
  return releases;
}

int64_t Number(absl::string_view text) {
  int64_t number = -1;
  EXPECT_TRUE(absl::SimpleAtoi(text, &number)) << text;
  return number;
}

std::string SizeAndText(const std::optional<absl::string_view>& text) {
  return text.has_value() ? absl::StrCat(text->size(), "\t", *text) : "-1\t";
}

// The lines that expected.txt has for the batches and records of one partition.
void Describe(const PartitionLog& log, std::set<std::string>* lines) {
  const std::string name =
      absl::StrCat(log.topic_partition().topic, "\t", log.topic_partition().partition, "\t");
  for (int64_t offset = log.log_start_offset(); offset < log.log_end_offset();) {
    const ReadResult read = log.Read(offset, 1 << 20, INT64_MAX, /*min_one_batch=*/true);
    ASSERT_EQ(read.error, ErrorCode::kNone) << name << offset;
    std::string bytes(static_cast<size_t>(read.slice.size_bytes), '\0');
    if (bytes.empty()) break;  // Compaction took the rest.
    ASSERT_TRUE(read.slice.file->ReadExactly(read.slice.position, bytes.data(), bytes.size()).ok());
    for (absl::string_view rest = bytes; !rest.empty();) {
      ASSERT_EQ(CheckBatchShape(rest), BatchShape::kOk) << name << offset;
      const RecordBatchView view(rest);
      const absl::string_view whole = rest.substr(0, static_cast<size_t>(view.size_bytes()));
      ASSERT_EQ(view.crc(), ComputeBatchCrc(whole)) << name << offset;
      lines->insert(absl::StrCat("batch\t", name, view.base_offset(), "\t", view.last_offset(),
                                 "\t", view.leader_epoch(), "\t", view.codec_id()));
      const absl::StatusOr<std::string> payload = Decompress(view.codec(), view.payload());
      ASSERT_TRUE(payload.ok()) << payload.status();
      RecordReader reader(view, *payload);
      Record record;
      while (reader.Next(&record)) {
        lines->insert(absl::StrCat("record\t", name, record.offset, "\t", record.timestamp, "\t",
                                   SizeAndText(record.key), "\t", SizeAndText(record.value)));
      }
      ASSERT_TRUE(reader.ok()) << name << offset;
      offset = view.next_offset();
      rest.remove_prefix(whole.size());
    }
  }
}

class DataFormatTest : public testing::TestWithParam<std::string>, public BrokerHarness {
 protected:
  void SetUp() override {
    const std::string parent = options.broker.log_dir.substr(0, options.broker.log_dir.rfind('/'));
    const std::string command =
        absl::StrCat("tar -xzf ", kHere, "/", GetParam(), kSuffix, " -C ", parent);
    ASSERT_EQ(std::system(command.c_str()), 0) << command;
    std::ifstream file(absl::StrCat(parent, "/expected.txt"));
    for (std::string line; std::getline(file, line);) {
      const std::vector<std::string> words = absl::StrSplit(line, '\t');
      if (words[0] == "batch" || words[0] == "record") {
        expected_[{words.at(1), static_cast<int32_t>(Number(words.at(2)))}].insert(line);
      } else {
        facts_.push_back(words);
      }
    }
    ASSERT_GT(facts_.size(), 5u);
  }

  void CheckTopic(const std::vector<std::string>& words) {
    const MetadataImage::TopicPtr topic =
        server->broker().metadata().Current()->FindTopic(words.at(1));
    ASSERT_NE(topic, nullptr) << words[1];
    EXPECT_EQ(topic->id.ToString(), words.at(2)) << words[1];
    EXPECT_EQ(topic->partitions.size(), static_cast<size_t>(Number(words.at(3)))) << words[1];
  }
  void CheckConfig(const std::vector<std::string>& words) {
    const MetadataImage::TopicPtr topic =
        server->broker().metadata().Current()->FindTopic(words.at(1));
    ASSERT_NE(topic, nullptr) << words[1];
    const auto found = topic->configs.find(words.at(2));
    ASSERT_NE(found, topic->configs.end()) << absl::StrJoin(words, " ");
    EXPECT_EQ(found->second, words.at(3)) << absl::StrJoin(words, " ");
  }
  void CheckPartition(const std::vector<std::string>& words) {
    const TopicPartition partition{words.at(1), static_cast<int32_t>(Number(words.at(2)))};
    const LogRef log = server->broker().logs().Find(partition);
    ASSERT_NE(log, nullptr) << partition.ToString();
    ASSERT_FALSE(log->is_offline()) << log->offline_reason();
    const bool is_closed = words.at(4) == "closed";
    if (is_closed) EXPECT_EQ(log->log_end_offset(), Number(words.at(3))) << partition.ToString();
    std::set<std::string> found;
    ASSERT_NO_FATAL_FAILURE(Describe(*log, &found));
    const std::set<std::string>& expected = expected_[partition];
    for (const std::string& line : expected) {
      ASSERT_TRUE(found.contains(line)) << "not found: " << line;
    }
    if (is_closed) EXPECT_EQ(found.size(), expected.size()) << partition.ToString();
  }
  void CheckAll() {
    for (const std::vector<std::string>& words : facts_) {
      if (words[0] == "topic") CheckTopic(words);
      if (words[0] == "config") CheckConfig(words);
      if (words[0] == "partition") CheckPartition(words);
      if (HasFatalFailure()) return;
    }
  }

  std::vector<std::vector<std::string>> facts_;
  std::map<TopicPartition, std::set<std::string>> expected_;
};

TEST_P(DataFormatTest, EverythingThatAReleaseStoredIsThere) {
  ASSERT_TRUE(Start().ok());
  CheckAll();
  // What this release makes of the directory is whole for its next start, too.
  ASSERT_TRUE(Stop().ok());
  ASSERT_TRUE(Start().ok());
  CheckAll();
}

std::string TestName(const testing::TestParamInfo<std::string>& info) {
  return absl::StrJoin(absl::StrSplit(info.param, absl::ByAnyChar("-.")), "_");
}

INSTANTIATE_TEST_SUITE_P(Releases, DataFormatTest, testing::ValuesIn(Releases()), TestName);

}  // namespace
}  // namespace gyre
