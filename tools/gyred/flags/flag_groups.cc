#include "tools/gyred/flags/flag_groups.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/setting.h"
#include "gflags/gflags.h"
#include "glog/logging.h"
#include "tools/gyred/flags/flag_bindings.h"
#include "tools/gyred/flags/flag_rules.h"

namespace gyre {

namespace {

// Does the work of gflags' DEFINE_… macros for a row.
template <typename T>
void DefineAs(const Setting& row) {
  // gflags keeps the current and the default value until the process ends.
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  [[maybe_unused]] const gflags::FlagRegisterer flag(row.name, row.text, __FILE__, new T(),
                                                     new T());
  gflags::SetCommandLineOptionWithMode(row.name, row.default_value.c_str(),
                                       gflags::SET_FLAGS_DEFAULT);
}

void Define(const Setting& row) {
  switch (row.type) {
    case SettingType::kBool:
      return DefineAs<bool>(row);
    case SettingType::kInt:
      return DefineAs<int32_t>(row);
    case SettingType::kLong:
      return DefineAs<int64_t>(row);
    case SettingType::kDouble:
      return DefineAs<double>(row);
    case SettingType::kString:
    case SettingType::kList:
      return DefineAs<std::string>(row);
  }
}

[[maybe_unused]] const bool kFlagsAreDefined = [] {
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) {
      if (!row.from_library) Define(row);
    }
  }
  return true;
}();

FlagBinding BindingOf(const Setting& row, const std::vector<FlagBinding>& bindings) {
  const absl::string_view name = row.name;
  const auto found =
      absl::c_find_if(bindings, [&](const FlagBinding& b) { return b.name == name; });
  if (found != bindings.end()) return *found;
  CHECK(row.from_library) << "--" << name << " needs a line in flag_bindings.cc";
  return {row.name};
}

FlagSpec SpecOf(const Setting& row, const FlagBinding& binding) {
  FlagSpec spec(row.name, row.valid, row.text);
  if (!row.live) return spec;
  CHECK(binding.change != nullptr)
      << "--" << row.name << " is live and needs a setter in flag_bindings.cc";
  spec.Live([binding](BrokerServer& server) {
    return binding.change(CurrentFlagValue(binding.name), server);
  });
  return spec;
}

FlagGroup GroupOf(const FlagSubject& subject, const std::vector<FlagBinding>& all_bindings) {
  FlagGroup group = {subject.title};
  std::vector<FlagBinding> bindings;
  for (const Setting& row : subject.flags) {
    FlagBinding binding = BindingOf(row, all_bindings);
    group.flags.push_back(SpecOf(row, binding));
    if (binding.apply != nullptr) bindings.push_back(std::move(binding));
  }
  group.apply = [bindings](BrokerServerOptions& options) -> absl::Status {
    for (const FlagBinding& binding : bindings) {
      GYRE_RETURN_IF_ERROR(binding.apply(CurrentFlagValue(binding.name), options));
    }
    return CheckFlagsTogether(options);
  };
  return group;
}

}  // namespace

std::vector<FlagGroup> AllFlagGroups() {
  const std::vector<FlagBinding> bindings = FlagBindings();
  std::vector<FlagGroup> groups;
  groups.reserve(FlagSettings().size());
  for (const FlagSubject& subject : FlagSettings()) groups.push_back(GroupOf(subject, bindings));
  return groups;
}

std::string CurrentFlagValue(const char* name) {
  return gflags::GetCommandLineFlagInfoOrDie(name).current_value;
}

absl::Status ApplyFlagsWith(const FlagValues& instead, BrokerServerOptions& options) {
  const std::vector<FlagBinding> bindings = FlagBindings();
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) {
      const gflags::CommandLineFlagInfo info = gflags::GetCommandLineFlagInfoOrDie(row.name);
      const auto other = instead.find(row.name);
      const std::string& value = other != instead.end() ? other->second : info.current_value;
      GYRE_RETURN_IF_ERROR(FlagSpec(row.name, row.valid).Check(info.type, value));
      const FlagBinding binding = BindingOf(row, bindings);
      if (binding.apply != nullptr) GYRE_RETURN_IF_ERROR(binding.apply(value, options));
    }
  }
  return CheckFlagsTogether(options);
}

}  // namespace gyre
