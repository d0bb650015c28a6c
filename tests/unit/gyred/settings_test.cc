// The table of settings agrees with gflags, with the bindings and with the broker.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/config/topic_settings.h"
#include "gflags/gflags.h"
#include "gtest/gtest.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/flags/flag_bindings.h"
#include "tools/gyred/flags/flag_groups.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {
namespace {

std::map<std::string, Setting> FlagRows() {
  std::map<std::string, Setting> rows;
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) rows[row.name] = row;
  }
  return rows;
}

// Returns the row's choices, or the two ends of its range.
std::vector<std::string> ExtremeValues(const Setting& row) {
  if (row.type == SettingType::kBool) return {"false", "true"};
  if (row.type == SettingType::kString || row.type == SettingType::kList) return row.valid.choices;
  const int64_t type_max = row.type == SettingType::kInt ? INT32_MAX : INT64_MAX;
  return {absl::StrCat(std::max(row.valid.min, -type_max - 1)),
          absl::StrCat(std::min(row.valid.max, type_max))};
}

TEST(SettingsTest, EveryRowIsAnUnsetFlagWithTheDefaultOfTheRow) {
  for (const auto& [name, row] : FlagRows()) {
    const gflags::CommandLineFlagInfo flag = gflags::GetCommandLineFlagInfoOrDie(row.name);
    EXPECT_EQ(flag.default_value, row.default_value) << name;
    EXPECT_EQ(flag.current_value, row.default_value) << name;
    EXPECT_TRUE(flag.is_default) << name;
  }
}

TEST(SettingsTest, EveryBindingHasItsOwnRowAndHoldsAllValuesOfTheRow) {
  std::map<std::string, Setting> rows = FlagRows();
  for (const FlagBinding& binding : FlagBindings()) {
    const auto row = rows.extract(binding.name);
    ASSERT_FALSE(row.empty()) << binding.name << " has no row or is bound twice";
    if (binding.apply == nullptr) continue;
    for (const std::string& value : ExtremeValues(row.mapped())) {
      BrokerServerOptions options;
      EXPECT_FALSE(absl::IsInternal(binding.apply(value, options))) << binding.name << "=" << value;
    }
  }
}

// A row names its default choice by a word, and the options name it by an enumerator.
TEST(SettingsTest, DefaultChoicesMatchTheInitialOptions) {
  const gflags::FlagSaver saver;
  gflags::SetCommandLineOption("log_dirs", "somewhere");
  BrokerServerOptions options;
  ASSERT_TRUE(FlagRegistry(AllFlagGroups()).Apply(options).ok());
  const BrokerServerOptions initial;
  EXPECT_EQ(options.broker.flush_mode, initial.broker.flush_mode);
  EXPECT_EQ(options.admin.writes, initial.admin.writes);
  EXPECT_EQ(options.network.accept_mode, initial.network.accept_mode);
  const auto& connection = options.network.processor.connection;
  EXPECT_EQ(connection.dispatch, Dispatch::kInline);  // The engine starts with kPool.
  EXPECT_EQ(connection.file_transfer, initial.network.processor.connection.file_transfer);
}

TEST(SettingsTest, TheFormerNameOfTheStallFlagCountsUnlessTheNewNameIsSet) {
  const gflags::FlagSaver saver;
  gflags::SetCommandLineOption("log_dirs", "somewhere");
  gflags::SetCommandLineOption("log_direct_patience_ms", "7");
  BrokerServerOptions options;
  ASSERT_TRUE(FlagRegistry(AllFlagGroups()).Apply(options).ok());
  EXPECT_EQ(options.writes.direct_stall_ms, 7);
  gflags::SetCommandLineOption("log_direct_stall_ms", "9");
  ASSERT_TRUE(FlagRegistry(AllFlagGroups()).Apply(options).ok());
  EXPECT_EQ(options.writes.direct_stall_ms, 9);
}

TEST(SettingsTest, ATopicConfigIsMarkedOnlyStoredExactlyIfNoValueHasAnEffect) {
  const TopicConfig unset = EffectiveTopicConfig({}, {});
  for (const Setting& row : TopicSettings()) {
    bool has_effect = false;
    for (const std::string& value : ExtremeValues(row)) {
      const TopicConfig set = EffectiveTopicConfig({{row.name, value}}, {});
      has_effect |= set != unset;
    }
    EXPECT_EQ(row.only_stored, !has_effect) << row.name;
  }
}

TEST(SettingsTest, EveryTopicConfigHasAText) {
  for (const Setting& row : TopicSettings()) EXPECT_STRNE(row.text, "") << row.name;
}

}  // namespace
}  // namespace gyre
