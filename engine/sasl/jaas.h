// Java's JAAS syntax, in which Kafka's users keep their SASL settings:
//
//   org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";
//
// A class name only selects a mechanism; nothing is loaded by name. The text holds passwords, so
// errors give a line and a column and quote nothing.
//
// Threads: any.
#ifndef GYRE_ENGINE_SASL_JAAS_H_
#define GYRE_ENGINE_SASL_JAAS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

struct JaasModule {
  std::string class_name;
  std::map<std::string, std::string> options;  // The last of equal keys wins.

  // "" if the option is missing.
  std::string Option(const std::string& key) const;
};

// The modules of each section, such as "KafkaServer".
using JaasFile = std::map<std::string, std::vector<JaasModule>>;

// Parses a value of sasl.jaas.config, which holds exactly one module.
absl::StatusOr<JaasModule> ParseJaasLine(absl::string_view text);
// Parses sections of the form `Name { module; module; };`.
absl::StatusOr<JaasFile> ParseJaasFile(absl::string_view text);

// The full name of Kafka's login module for the mechanism.
absl::string_view JaasClassOf(SaslMechanism mechanism);

}  // namespace gyre

#endif  // GYRE_ENGINE_SASL_JAAS_H_
