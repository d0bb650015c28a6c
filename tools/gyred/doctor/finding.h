// One statement of the doctor, and its text on the terminal.
//
// Threads: a value.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_FINDING_H_
#define GYRE_TOOLS_GYRED_DOCTOR_FINDING_H_

#include <cstdint>
#include <string>
#include <vector>

namespace gyre::doctor {

enum class Severity : uint8_t {
  kOk,
  kWarning,  // the broker works, but slower or with less room than it could have
  kProblem,  // the broker cannot start, can lose records, or cannot be reached
};

struct Finding {
  Severity severity = Severity::kOk;
  std::string subject;
  std::string fact;
  std::string why;  // empty if the fact speaks for itself
  std::string fix;
};
using Findings = std::vector<Finding>;

std::string TextOf(const Finding& finding);
// "1 problem, 2 warnings".
std::string SummaryOf(const Findings& findings);
int64_t CountOf(const Findings& findings, Severity severity);

// "64 KiB", "1.5 GiB".
std::string SizeText(int64_t size_bytes);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_FINDING_H_
