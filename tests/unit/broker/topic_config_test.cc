#include "engine/broker/config/topic_config.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_settings.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

bool Accepts(absl::string_view name, absl::string_view value) {
  return ValidateTopicConfig(name, value).ok();
}

TEST(TopicConfigTest, KeysAreSortedByNameSoThatTheyAreFound) {
  const auto keys = TopicSettings();
  EXPECT_TRUE(std::is_sorted(keys.begin(), keys.end(), [](const auto& a, const auto& b) {
    return absl::string_view(a.name) < absl::string_view(b.name);
  }));
  for (const Setting& key : keys) EXPECT_EQ(FindTopicSetting(key.name), &key);
  EXPECT_EQ(FindTopicSetting("retention"), nullptr);
}

TEST(TopicConfigTest, EveryDefaultIsLegal) {
  for (const Setting& key : TopicSettings()) {
    if (key.hidden) continue;
    EXPECT_TRUE(Accepts(key.name, key.default_value)) << key.name << "=" << key.default_value;
  }
}

TEST(TopicConfigTest, AnUnknownNameIsRefusedByName) {
  const absl::Status status = ValidateTopicConfig("no.such.config", "1");
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_NE(status.message().find("no.such.config"), absl::string_view::npos);
}

TEST(TopicConfigTest, NumbersAreHeldToTheirRanges) {
  EXPECT_TRUE(Accepts("retention.ms", "-1"));
  EXPECT_FALSE(Accepts("retention.ms", "-2"));
  EXPECT_FALSE(Accepts("retention.ms", "soon"));
  EXPECT_TRUE(Accepts("retention.ms", "9223372036854775807"));
  EXPECT_FALSE(Accepts("retention.ms", "9223372036854775808"));
  EXPECT_TRUE(Accepts("max.message.bytes", "0"));
  EXPECT_FALSE(Accepts("max.message.bytes", "2147483648"));
  EXPECT_FALSE(Accepts("segment.bytes", "1048575"));
  EXPECT_TRUE(Accepts("segment.bytes", "1048576"));
  EXPECT_TRUE(Accepts("internal.segment.bytes", "14"));
  EXPECT_TRUE(Accepts("min.cleanable.dirty.ratio", "0.25"));
  EXPECT_FALSE(Accepts("min.cleanable.dirty.ratio", "1.5"));
  EXPECT_FALSE(Accepts("min.cleanable.dirty.ratio", "nan"));
  EXPECT_TRUE(Accepts("compression.gzip.level", "9"));
  EXPECT_FALSE(Accepts("compression.gzip.level", "10"));
}

TEST(TopicConfigTest, ChoicesAreHeldToTheirLists) {
  EXPECT_TRUE(Accepts("cleanup.policy", "compact,delete"));
  EXPECT_TRUE(Accepts("cleanup.policy", "compact, delete"));
  EXPECT_FALSE(Accepts("cleanup.policy", "compact,shred"));
  EXPECT_TRUE(Accepts("compression.type", "zstd"));
  EXPECT_FALSE(Accepts("compression.type", "rar"));
  EXPECT_TRUE(Accepts("preallocate", "TRUE"));
  EXPECT_FALSE(Accepts("preallocate", "yes"));
  EXPECT_FALSE(Accepts("message.timestamp.type", "LogTime"));
}

// Every bound and every form of a value as CreateTopics of Kafka 4.4 was seen to take it.
TEST(TopicConfigTest, ValuesAreTakenAndRefusedAsKafkaDoes) {
  struct Bounds {
    const char* name;
    std::vector<const char*> accepted;
    std::vector<const char*> refused;
  };
  const char* const int_max = "2147483647";
  const char* const beyond_int = "2147483648";
  const char* const long_max = "9223372036854775807";
  const char* const beyond_long = "9223372036854775808";
  for (const Bounds& key : std::vector<Bounds>{
           {"compression.gzip.level", {"-1", "1", "9"}, {"-2", "0", "10"}},
           {"compression.lz4.level", {"1", "17"}, {"0", "18", "-1"}},
           {"compression.zstd.level", {"-131072", "0", "22"}, {"-131073", "23"}},
           {"index.interval.bytes", {"0", int_max}, {"-1", beyond_int}},
           {"max.decompressed.message.bytes", {"1", "2147483639"}, {"0", "2147483640"}},
           {"max.message.bytes", {"0", int_max}, {"-1", beyond_int}},
           {"min.insync.replicas", {"1", int_max}, {"0", beyond_int}},
           {"segment.bytes", {"1048576", int_max}, {"1048575", beyond_int}},
           {"segment.index.bytes", {"4", int_max}, {"3", beyond_int}},
           {"delete.retention.ms", {"0", long_max}, {"-1", beyond_long}},
           {"file.delete.delay.ms", {"0", long_max}, {"-1", beyond_long}},
           {"flush.messages", {"1", long_max}, {"0", beyond_long}},
           {"flush.ms", {"0", long_max}, {"-1", beyond_long}},
           {"local.retention.bytes", {"-2", long_max}, {"-3", beyond_long}},
           {"local.retention.ms", {"-2", long_max}, {"-3", beyond_long}},
           {"max.compaction.lag.ms", {"1", long_max}, {"0", beyond_long}},
           {"message.timestamp.after.max.ms", {"0", long_max}, {"-1", beyond_long}},
           {"message.timestamp.before.max.ms", {"0", long_max}, {"-1", beyond_long}},
           {"min.compaction.lag.ms", {"0", long_max}, {"-1", beyond_long}},
           {"remote.copy.lag.bytes", {"-1", long_max}, {"-2", beyond_long}},
           {"remote.copy.lag.ms", {"-1", long_max}, {"-2", beyond_long}},
           {"retention.bytes", {"-9223372036854775808", long_max}, {beyond_long}},
           {"retention.ms", {"-1", long_max}, {"-2", beyond_long}},
           {"segment.jitter.ms", {"0", long_max}, {"-1", beyond_long}},
           {"segment.ms", {"1", long_max}, {"0", beyond_long}}}) {
    for (const char* value : key.accepted) EXPECT_TRUE(Accepts(key.name, value)) << key.name;
    for (const char* value : key.refused) EXPECT_FALSE(Accepts(key.name, value)) << key.name;
  }
  for (const char* name : {"max.message.bytes", "segment.ms"}) {
    for (const char* value : {"+2000000", " 2000000\t", "002000000", "\x01 2000000\x02"}) {
      EXPECT_TRUE(Accepts(name, value)) << value;
    }
    for (const char* value : {"", "+", "--1", "2000000.0", "2e6", "0x1e8480", "2_000_000"}) {
      EXPECT_FALSE(Accepts(name, value)) << value;
    }
  }
  for (const char* value : {"", "  ", "delete", " delete , compact ", "delete,delete"}) {
    EXPECT_TRUE(Accepts("cleanup.policy", value)) << value;
  }
  for (const char* value : {"delete,", ",delete", "delete,,compact", ",", "Delete", "none"}) {
    EXPECT_FALSE(Accepts("cleanup.policy", value)) << value;
  }
  for (const char* value : {"gzip ", "\x01zstd"}) EXPECT_TRUE(Accepts("compression.type", value));
  for (const char* value : {"", "GZIP", "none", "gzip,lz4"}) {
    EXPECT_FALSE(Accepts("compression.type", value)) << value;
  }
  for (const char* value : {" True ", "fAlse"}) EXPECT_TRUE(Accepts("preallocate", value));
  for (const char* value : {"", "1", "yes"}) EXPECT_FALSE(Accepts("preallocate", value));
  for (const char* value : {"1.0e0", ".5", "1E-400", "-0.0", " +0.5"}) {
    EXPECT_TRUE(Accepts("min.cleanable.dirty.ratio", value)) << value;
  }
  for (const char* value : {"", "-0.1", "1.0000001", "0,5", "inf"}) {
    EXPECT_FALSE(Accepts("min.cleanable.dirty.ratio", value)) << value;
  }
  for (const char* value : {"0:1,", "0:1,,1:1", ",", "01:1", "99999999999:1"}) {
    EXPECT_TRUE(Accepts("leader.replication.throttled.replicas", value)) << value;
  }
  for (const char* value : {"0 :1", "0: 1", "*,*", "+0:1", "none"}) {
    EXPECT_FALSE(Accepts("leader.replication.throttled.replicas", value)) << value;
  }
}

// Release ee612f0 accepts empty items, and Kafka does not.
TEST(TopicConfigTest, AStoredPolicyWithAnEmptyItemMeansItsOthers) {
  EXPECT_TRUE(EffectiveTopicConfig({{"cleanup.policy", "compact,"}}, {}).is_compacted);
  EXPECT_TRUE(EffectiveTopicConfig({{"cleanup.policy", ",compact"}}, {}).is_compacted);
}

TEST(TopicConfigTest, WhatRangesCannotSayIsCheckedToo) {
  EXPECT_TRUE(Accepts("compression.gzip.level", "-1"));
  EXPECT_FALSE(Accepts("compression.gzip.level", "0"));
  EXPECT_TRUE(Accepts("remote.storage.enable", "false"));
  EXPECT_FALSE(Accepts("remote.storage.enable", "true"));
  for (const char* name :
       {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"}) {
    for (const char* value : {"", "*", "0:1", "0:1, 12:3"}) EXPECT_TRUE(Accepts(name, value));
    for (const char* value : {"0", "0:", "a:b", "-1:2", "*,0:1", "0:1:2"}) {
      EXPECT_FALSE(Accepts(name, value)) << value;
    }
  }
}

TEST(TopicConfigTest, TheCompactionLagsMustNotContradict) {
  EXPECT_TRUE(ValidateTogether({}).ok());
  EXPECT_TRUE(ValidateTogether({{"min.compaction.lag.ms", "10"}}).ok());
  EXPECT_TRUE(
      ValidateTogether({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "10"}}).ok());
  EXPECT_FALSE(
      ValidateTogether({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "9"}}).ok());
}

TEST(TopicConfigTest, ATopicsOwnValueWinsOverTheBrokersOverTheBuiltIn) {
  TopicConfigDefaults defaults;
  defaults.max_message_bytes = 5000;
  TopicConfig config = EffectiveTopicConfig({}, defaults);
  EXPECT_EQ(config.max_message_bytes, 5000);
  EXPECT_FALSE(config.is_compacted);
  config = EffectiveTopicConfig({{"max.message.bytes", "7000"},
                                 {"cleanup.policy", "compact"},
                                 {"message.timestamp.type", "LogAppendTime"}},
                                defaults);
  EXPECT_EQ(config.max_message_bytes, 7000);
  EXPECT_TRUE(config.is_compacted);
  EXPECT_TRUE(config.log_append_time);
}

TEST(TopicConfigTest, AnIllegalStoredValueIsSkipped) {
  const TopicConfig config = EffectiveTopicConfig({{"segment.bytes", "tiny"}}, {});
  EXPECT_EQ(config.segment_bytes, TopicConfigDefaults().segment_bytes);
}

TEST(TopicConfigTest, TheListSaysWhereEachValueComesFrom) {
  TopicConfigDefaults defaults;
  defaults.segment_bytes = 2'000'000;
  const auto list =
      ListTopicConfig({{"retention.ms", "1000"}, {"internal.segment.bytes", "100"}}, defaults);
  const auto find = [&](absl::string_view name) {
    return std::find_if(list.begin(), list.end(),
                        [&](const ConfigValue& entry) { return entry.name == name; });
  };
  EXPECT_EQ(find("retention.ms")->source, ConfigValue::kTopic);
  EXPECT_EQ(find("retention.ms")->value, "1000");
  EXPECT_EQ(find("segment.bytes")->source, ConfigValue::kStaticBroker);
  EXPECT_EQ(find("segment.bytes")->value, "2000000");
  EXPECT_EQ(find("cleanup.policy")->source, ConfigValue::kDefault);
  EXPECT_EQ(find("internal.segment.bytes"), list.end());
}

}  // namespace
}  // namespace gyre
