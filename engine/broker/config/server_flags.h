// The broker's view of the flags of the server above it. Live flags are broker configs, but only
// the server can check and apply their values. Flags have their own names here, with underscores.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_CONFIG_SERVER_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_SERVER_FLAGS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace gyre {

// A flag's value by its name. Null stands for the value with which the server started.
using FlagTargets = std::map<std::string, std::optional<std::string>, std::less<>>;

struct FlagChange {
  std::string flag;
  std::optional<std::string> value;  // as in FlagTargets
  // The client chose this value to apply now. False for a value that a deletion uncovers, and for a
  // value of all brokers that this broker's own value hides.
  bool is_direct = false;
};

class ServerFlags {
 public:
  using Done = absl::AnyInvocable<void(const absl::Status&)>;

  virtual ~ServerFlags() = default;

  virtual std::string StartValue(const std::string& flag) const = 0;
  virtual std::string CurrentValue(const std::string& flag) const = 0;

  // An error says why the client at `peer` ("127.0.0.1:50312") must not change flags.
  virtual absl::Status Permission(absl::string_view peer) const = 0;
  // Checks the values together with all other flags, and changes nothing. May resolve host names.
  virtual absl::Status Check(const std::vector<FlagChange>& changes) const = 0;
  // Brings the server to `targets` without blocking the caller. `done` runs once, on any thread.
  // Precondition: `targets` is not empty.
  virtual void EnqueueChange(const FlagTargets& targets, Done done) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_SERVER_FLAGS_H_
