// The levels of features in ApiVersions, and their change by UpdateFeatures.
#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/controller/feature_planner.h"
#include "engine/broker/metadata/control_record.h"
#include "gtest/gtest.h"
#include "proto/api_versions.h"
#include "proto/kraft_version_record.h"
#include "proto/update_features.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

using Update = proto::UpdateFeaturesRequest::FeatureUpdate;

constexpr char kNewLevels[] =
    "metadata.version=25 group.version=1 transaction.version=2 share.version=2 streams.version=1";

Update Raise(absl::string_view name, int16_t level) { return {name, level, false, 1}; }
Update Lower(absl::string_view name, int16_t level) { return {name, level, true, 2}; }

class FeaturesTest : public TopicsTest {
 protected:
  proto::ApiVersionsResponse Versions(int16_t version) {
    return Call(
        proto::ApiVersionsRequest{.client_software_name = "a", .client_software_version = "1"},
        version);
  }
  std::string Levels() {
    std::string text;
    for (const auto& feature : Versions(3).finalized_features) {
      absl::StrAppend(&text, text.empty() ? "" : " ", feature.name, "=", feature.max_version_level);
    }
    return text;
  }
  ErrorCode Change(const std::vector<Update>& updates, bool validate_only = false) {
    const proto::UpdateFeaturesRequest request{.feature_updates = updates,
                                               .validate_only = validate_only};
    return Call(request, 2).error_code;
  }
  // Restarts on a directory that another program left with these levels.
  void RestartWith(const std::vector<Update>& levels) {
    ASSERT_TRUE(Close().ok());
    for (const Update& each : levels) {
      AppendToMetadataLog(EncodeFeatureLevelRecord(each.feature, each.max_version_level));
    }
    ASSERT_TRUE(Open().ok());
  }
  const MetadataImage& Image() { return *broker->metadata().Current(); }
};

TEST_F(FeaturesTest, ANewDirectoryHasTransactionsAndEveryTypeOfGroupOn) {
  EXPECT_EQ(Levels(), kNewLevels);
  EXPECT_EQ(MissingFeatureUpgrades(Image()), "");
  const auto& registered = Image().brokers().at(1).max_feature_levels;
  EXPECT_EQ(registered.at("transaction.version"), 2);
  EXPECT_EQ(registered.at("group.version"), 1);
}

TEST_F(FeaturesTest, RangesThatStartAtZeroAreToldFromVersionFourOn) {
  const auto ranges = [this](int16_t version) {
    std::string text;
    for (const auto& feature : Versions(version).supported_features) {
      absl::StrAppend(&text, feature.name, " ", feature.min_version, "-", feature.max_version, ";");
    }
    return text;
  };
  EXPECT_EQ(ranges(3), "metadata.version 7-33;");
  EXPECT_EQ(ranges(4),
            "metadata.version 7-33;group.version 0-1;transaction.version 0-2;"
            "share.version 0-2;streams.version 0-1;");
}

TEST_F(FeaturesTest, AnUpgradedDirectoryKeepsItsLevelsUntilAClientRaisesThem) {
  RestartWith({Lower("group.version", 0), Lower("transaction.version", 0),
               Lower("share.version", 0), Lower("streams.version", 0)});
  EXPECT_EQ(Levels(), "metadata.version=25");
  EXPECT_EQ(MissingFeatureUpgrades(Image()),
            "upgrade --feature group.version=1 --feature transaction.version=2 "
            "--feature share.version=2 --feature streams.version=1");
  const int64_t epoch = Versions(3).finalized_features_epoch;
  EXPECT_EQ(Change({Raise("group.version", 1), Raise("transaction.version", 2),
                    Raise("share.version", 2), Raise("streams.version", 1)}),
            ErrorCode::kNone);
  EXPECT_GT(Versions(3).finalized_features_epoch, epoch);
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Levels(), kNewLevels);
}

TEST_F(FeaturesTest, EveryVersionLowersAndRaisesAndTheOldOnesListTheFeatures) {
  for (int16_t version = 0; version <= 2; ++version) {
    proto::UpdateFeaturesRequest request{
        .feature_updates = {Lower("group.version", 0), Lower("transaction.version", 1)}};
    const auto response = Call(request, version);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_EQ(response.results.size(), version < 2 ? 2u : 0u);
    EXPECT_EQ(Levels(),
              "metadata.version=25 transaction.version=1 share.version=2 streams.version=1");
    request.feature_updates = {Raise("group.version", 1), Raise("transaction.version", 2)};
    EXPECT_EQ(Call(request, version).error_code, ErrorCode::kNone);
    EXPECT_EQ(Levels(), kNewLevels);
  }
}

TEST_F(FeaturesTest, OneBadUpdateRefusesAllAndSaysWhy) {
  const int64_t offset = Image().offset();
  const std::string long_name(30'000, 'x');
  const std::pair<Update, const char*> cases[] = {
      {Raise("transaction.version", 3), "the levels 0 to 2"},
      {Lower("transaction.version", -1), "the levels 0 to 2"},
      {Raise("transaction.version", 1), "ask for a downgrade"},
      {{"transaction.version", 2, false, 0}, "type 0 is unknown"},
      {{"transaction.version", 2, false, 4}, "type 4 is unknown"},
      {Lower("metadata.version", 26), "ask for an upgrade"},
      {Lower("metadata.version", 0), "the levels 7 to 33"},
      {Raise("eligible.leader.replicas.version", 1), "lacks the feature"},
      {Raise("kraft.version", 1), "with --feature"},
      {Lower("no.such.version", 0), "no such feature"},
      {Raise(long_name, 1), "no such feature"},
  };
  for (const auto& [update, why] : cases) {
    const auto response = Call(
        proto::UpdateFeaturesRequest{.feature_updates = {Lower("group.version", 0), update}}, 1);
    const absl::string_view message = response.error_message.value_or("");
    EXPECT_EQ(response.error_code, ErrorCode::kInvalidUpdateVersion) << why;
    EXPECT_TRUE(absl::StrContains(message, why) && message.size() < 300) << message;
    EXPECT_TRUE(response.results.empty());
  }
  EXPECT_EQ(Image().offset(), offset);
}

TEST_F(FeaturesTest, AValidationChangesNothing) {
  EXPECT_EQ(Change({Lower("group.version", 0)}, true), ErrorCode::kNone);
  EXPECT_EQ(Change({Raise("group.version", 2)}, true), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(Levels(), kNewLevels);
}

TEST_F(FeaturesTest, TheMetadataVersionIsNeverLoweredAcrossNewRecords) {
  EXPECT_EQ(Change({Lower("metadata.version", 23)}), ErrorCode::kNone);
  EXPECT_EQ(Change({{"metadata.version", 22, true, 3}}), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(Change({Raise("metadata.version", 31)}), ErrorCode::kNone);
  EXPECT_EQ(Change({Lower("metadata.version", 29)}), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(Change({Lower("metadata.version", 30)}), ErrorCode::kNone);
  EXPECT_EQ(Image().FeatureLevel("metadata.version"), 30);
}

TEST_F(FeaturesTest, AFeatureOfKafkaIsHiddenAndMayStayOrBeTurnedOff) {
  constexpr char kName[] = "eligible.leader.replicas.version";
  RestartWith({Raise(kName, 1)});
  EXPECT_EQ(Levels(), kNewLevels);
  EXPECT_EQ(Change({Raise(kName, 1)}), ErrorCode::kNone);
  EXPECT_EQ(Change({Raise(kName, 2)}), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(Image().FeatureLevel(kName), 1);
  EXPECT_EQ(Change({Lower(kName, 0)}), ErrorCode::kNone);
  EXPECT_EQ(Image().FeatureLevel(kName), 0);
}

TEST_F(FeaturesTest, TheKraftVersionOfKafkasQuorumStaysAndGetsNoRecord) {
  const QuorumRecords quorum = {
      {MetadataControl::kKraftVersion,
       EncodeControlValue(proto::KraftVersionRecord{.kraft_version = 1}, 0)}};
  FeaturePlanner planner(Image());
  EXPECT_EQ(planner.Update({{"kraft.version", {1}}}, quorum).error, ErrorCode::kNone);
  EXPECT_TRUE(planner.records().empty());
  const FeatureUpdate off = {0, FeatureUpdate::Type::kUnsafeDowngrade};
  EXPECT_EQ(planner.Update({{"kraft.version", off}}, quorum).error,
            ErrorCode::kInvalidUpdateVersion);
}

TEST_F(FeaturesTest, AnUpdateThatTheDiskRefusesDoesNotAct) {
  Fault fault{Fault::Operation::kWrite};
  fault.error = ENOSPC;
  fault.permanent = true;
  disk.InjectFault(fault);
  EXPECT_EQ(Change({Lower("group.version", 0)}), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(Levels(), kNewLevels);
}

}  // namespace
}  // namespace gyre
