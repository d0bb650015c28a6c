#include "engine/broker/controller/scram_planner.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/sasl/scram.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

const char* WhyUnacceptable(const StoredScramCredential& credential) {
  if (credential.iterations < kMinScramIterations || credential.iterations > kMaxScramIterations) {
    return "The number of iterations must be from 4096 to 16384.";
  }
  // Every client that names the user is sent the salt, before any login.
  if (credential.salt.empty() || credential.salt.size() > 1024)
    return "The salt must have 1 to 1024 bytes.";
  if (credential.stored_key.empty() || credential.server_key.empty()) {
    return "The salted password is empty.";
  }
  return nullptr;
}

}  // namespace

ScramChangeResult ScramPlanner::Alter(const ScramChange& change) {
  const ScramUser& user = change.user;
  if (user.name.empty()) return {"", ErrorCode::kUnacceptableCredential, "The user name is empty."};
  const auto hash = static_cast<ScramHash>(user.mechanism);
  if (hash != ScramHash::kSha256 && hash != ScramHash::kSha512) {
    return {user.name, ErrorCode::kUnsupportedSaslMechanism,
            "The mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512."};
  }
  std::string record;
  if (change.credential.has_value()) {
    if (const char* why = WhyUnacceptable(*change.credential)) {
      return {user.name, ErrorCode::kUnacceptableCredential, why};
    }
    record = EncodeScramRecord(user, *change.credential);
  } else if (table_.contains(user)) {
    record = EncodeScramRemoval(user);
  } else {
    return {user.name, ErrorCode::kResourceNotFound,
            "The user has no credential for this mechanism."};
  }
  if (batch_.TryAdd({std::move(record)})) return {user.name};
  return {user.name, ErrorCode::kInvalidRequest,
          "The request changes too many users. Split the request."};
}

std::vector<ScramChangeResult> ScramPlanner::AlterAll(const std::vector<ScramChange>& changes) {
  std::map<absl::string_view, int> occurrences;
  for (const ScramChange& change : changes) ++occurrences[change.user.name];
  std::vector<ScramChangeResult> results;
  for (const ScramChange& change : changes) {
    const int count = std::exchange(occurrences[change.user.name], 0);
    if (count == 1) {
      results.push_back(Alter(change));
    } else if (count > 1) {
      results.push_back({change.user.name, ErrorCode::kDuplicateResource,
                         "The request names the user twice. Send one request for each mechanism."});
    }
  }
  return results;
}

}  // namespace gyre
