// Checks, lists and changes flags. gflags holds the values; the registry adds each flag's
// subject, its valid values and its way into a running server. gyred fills the registry
// from the table of settings (flag_groups.h).
//
// Threads: Check, Apply and Help before the server's threads start; List and Set from any
// thread. The registry's lock admits one Set at a time.
#ifndef GYRE_TOOLS_GYRED_FLAGS_FLAG_REGISTRY_H_
#define GYRE_TOOLS_GYRED_FLAGS_FLAG_REGISTRY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/setting.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class BrokerServer;
struct BrokerServerOptions;

// A flag's value by its name.
using FlagValues = std::map<std::string, std::string, std::less<>>;

class FlagSpec {
 public:
  // Passes the flag's current value to the running server. An error leaves the server unchanged.
  using LiveSetter = std::function<absl::Status(BrokerServer& server)>;

  // `name` is a flag that gflags knows. `help` replaces the text that gflags has for the flag.
  explicit FlagSpec(const char* name, ValidValues valid = {}, const char* help = nullptr)
      : name_(name), help_(help), valid_(std::move(valid)) {}

  FlagSpec& Live(LiveSetter setter) {
    live_ = std::move(setter);
    return *this;
  }

  const char* name() const { return name_; }
  const char* help() const { return help_; }
  const LiveSetter& live() const { return live_; }
  std::string GoodValues() const { return valid_.ToString(); }
  // Whether `text` is a good value of gflags' type `type`; the message has the range.
  absl::Status Check(absl::string_view type, absl::string_view text) const;

 private:
  const char* name_;
  const char* help_;
  ValidValues valid_;
  LiveSetter live_;
};

struct FlagGroup {
  const char* title;
  std::vector<FlagSpec> flags;
  // Copies the group's flags into the options and refuses values that contradict
  // each other. May be null.
  std::function<absl::Status(BrokerServerOptions& options)> apply;
};

class FlagRegistry {
 public:
  struct Entry {
    std::string name;
    std::string group;
    std::string type;  // gflags': "int32", "bool", "string", …
    std::string value;
    std::string default_value;
    std::string help;
    std::string unit;  // "ms", "bytes" or ""
    std::string good_values;
    bool live = false;
  };

  enum class Lifetime : uint8_t { kUntilRestart, kStored };

  // CHECKs that each named flag exists.
  explicit FlagRegistry(std::vector<FlagGroup> groups);

  // INVALID_ARGUMENT names the first bad flag, its value and what would be good.
  absl::Status Check() const;
  // Check, then every group's apply.
  absl::Status Apply(BrokerServerOptions& options) const;

  // Sets any flag, a library's too, from the command line. INVALID_ARGUMENT names the
  // good values, or the nearest flag if `name` is unknown.
  absl::Status SetBeforeStart(absl::string_view name, absl::string_view value);
  // The error that SetBeforeStart would return.
  absl::Status CheckValue(absl::string_view name, absl::string_view value) const;
  // The flags that were set, even to their defaults.
  FlagValues Given() const;
  // gflags' type of a flag, or "" if there is no such flag.
  static std::string TypeOf(absl::string_view name);

  // The flag that is meant by a name in another spelling, Kafka's among them (log.dirs,
  // broker.id); "" if no flag matches.
  std::string MeantBy(absl::string_view name) const;
  // INVALID_ARGUMENT; names the nearest flag, if one is near.
  absl::Status NoSuchFlag(absl::string_view name) const;

  // Lists the flags by subject, with defaults. `full` adds the flags of gflags and glog.
  std::string Help(bool full) const;

  // Does not wait for a Set under way. The list already shows the new value.
  std::vector<Entry> List() const;
  // NOT_FOUND: gyred has no such flag. FAILED_PRECONDITION: the flag is not live.
  // INVALID_ARGUMENT: a bad value. An error changes nothing.
  absl::Status Set(absl::string_view name, absl::string_view value, BrokerServer& server,
                   Lifetime lifetime = Lifetime::kUntilRestart);

 private:
  std::string AdviceFor(absl::string_view unknown_name) const;
  const FlagSpec* Find(absl::string_view name) const;
  // Applies only the group that `flag` belongs to.
  absl::Status ApplyGroup(const FlagSpec& flag, BrokerServerOptions& options) const;

  const std::vector<FlagGroup> groups_;
  // Security flags with the prefix of a listener, whose names gflags cannot know in advance.
  FlagValues of_listeners_;
  Mutex mutex_;  // one change at a time
};

// The error for a value `text` of `flag` that is none of `choices` ("pool or inline").
absl::Status BadFlagValue(absl::string_view flag, absl::string_view text,
                          absl::string_view choices);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_FLAG_REGISTRY_H_
