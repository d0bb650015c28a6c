// Sends the requests about configs to a TestBroker or through a Client.
#ifndef GYRE_TESTS_UNIT_BROKER_CONTROLLER_CONFIG_CALLS_H_
#define GYRE_TESTS_UNIT_BROKER_CONTROLLER_CONFIG_CALLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "proto/alter_configs.h"
#include "proto/describe_configs.h"
#include "proto/incremental_alter_configs.h"

namespace gyre {

struct Target {
  int8_t type;
  absl::string_view name;
};
inline constexpr Target kTopicT = {2, "t"};
inline constexpr Target kThisBroker = {4, "1"};
inline constexpr Target kAllBrokers = {4, ""};

using Edit = proto::IncrementalAlterConfigsRequest::Config;
inline Edit Set(absl::string_view key, absl::string_view value) { return {key, 0, value}; }
inline Edit Unset(absl::string_view key) { return {key, 1, std::nullopt}; }
inline Edit AddItems(absl::string_view key, absl::string_view value) { return {key, 2, value}; }
inline Edit DropItems(absl::string_view key, absl::string_view value) { return {key, 3, value}; }

template <typename Caller>
class ConfigCalls {
 public:
  ErrorCode Alter(Target target, const std::vector<Edit>& edits, bool validate_only = false) {
    proto::IncrementalAlterConfigsRequest request;
    request.resources.push_back({target.type, target.name, edits});
    request.validate_only = validate_only;
    return Outcome(request, 1);
  }
  ErrorCode Replace(Target target, const std::vector<proto::AlterConfigsRequest::Config>& configs,
                    int16_t version = 2) {
    proto::AlterConfigsRequest request;
    request.resources.push_back({target.type, target.name, configs});
    return Outcome(request, version);
  }
  // Expects a refusal whose message names the key and the value, also when only validating.
  void ExpectRefused(Target target, const Edit& edit, ErrorCode error) {
    for (const bool validate_only : {true, false}) {
      EXPECT_EQ(Alter(target, {edit}, validate_only), error) << edit.name;
      for (const absl::string_view part : {edit.name, edit.value.value_or("")}) {
        EXPECT_NE(message_.find(std::string(part)), std::string::npos) << message_;
      }
    }
  }

  proto::DescribeConfigsResponse::Result Describe(Target target,
                                                  const std::vector<absl::string_view>& keys = {},
                                                  int16_t version = 4) {
    proto::DescribeConfigsRequest request;
    request.resources.push_back({target.type, target.name, keys});
    request.include_synonyms = true;
    request.include_documentation = version >= 3;
    return caller_->Call(request, version).results.at(0);
  }
  proto::DescribeConfigsResponse::Config Entry(Target target, absl::string_view key) {
    return Describe(target, {key}).configs.at(0);
  }
  // "VALUE (SOURCE)".
  std::string Value(Target target, absl::string_view key) {
    const auto entry = Entry(target, key);
    return absl::StrCat(entry.value.value_or("null"), " (", int{entry.config_source}, ")");
  }
  // "NAME=VALUE (SOURCE), …".
  std::string Synonyms(Target target, absl::string_view key) {
    std::string text;
    for (const auto& synonym : Entry(target, key).synonyms) {
      absl::StrAppend(&text, text.empty() ? "" : ", ", synonym.name, "=",
                      synonym.value.value_or("null"), " (", int{synonym.source}, ")");
    }
    return text;
  }

 private:
  friend Caller;
  explicit ConfigCalls(Caller* caller) : caller_(caller) {}

  template <typename Message>
  ErrorCode Outcome(const Message& request, int16_t version) {
    const auto result = caller_->Call(request, version).responses.at(0);
    message_ = std::string(result.error_message.value_or(""));
    return result.error_code;
  }

  Caller* caller_;
  std::string message_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_CONTROLLER_CONFIG_CALLS_H_
