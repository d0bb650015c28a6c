// The first SCRAM users, in the syntax of `kafka-storage format --add-scram`:
//
//   SCRAM-SHA-512=[name=admin,password=secret] SCRAM-SHA-256=[name="a
//   b",password="x,]",iterations=8192]
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_INITIAL_USERS_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_INITIAL_USERS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/sasl/scram.h"

namespace gyre {

struct InitialUser {
  // Takes milliseconds.
  StoredScramCredential MakeCredential() const;

  ScramHash hash = ScramHash::kSha512;
  std::string name;
  std::string password;         // either this
  std::string salted_password;  // or this, with the salt
  std::string salt;             // "": a random salt
  int32_t iterations = kMinScramIterations;
};

// Blanks, commas or semicolons separate the entries. Errors quote nothing of the text.
absl::StatusOr<std::vector<InitialUser>> ParseInitialUsers(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_INITIAL_USERS_H_
