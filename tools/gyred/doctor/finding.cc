#include "tools/gyred/doctor/finding.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"

namespace gyre::doctor {
namespace {

absl::string_view NameOf(Severity severity) {
  switch (severity) {
    case Severity::kOk:
      return "ok";
    case Severity::kWarning:
      return "WARNING";
    case Severity::kProblem:
      return "PROBLEM";
  }
  return "?";
}

std::string Counted(int64_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

}  // namespace

std::string TextOf(const Finding& finding) {
  std::string text =
      absl::StrFormat("%-8s %s: %s\n", NameOf(finding.severity), finding.subject, finding.fact);
  if (!finding.why.empty()) absl::StrAppend(&text, "           why: ", finding.why, "\n");
  if (!finding.fix.empty()) absl::StrAppend(&text, "           fix: ", finding.fix, "\n");
  return text;
}

int64_t CountOf(const Findings& findings, Severity severity) {
  return std::count_if(findings.begin(), findings.end(),
                       [severity](const Finding& finding) { return finding.severity == severity; });
}

std::string SummaryOf(const Findings& findings) {
  return absl::StrCat(Counted(CountOf(findings, Severity::kProblem), "problem"), ", ",
                      Counted(CountOf(findings, Severity::kWarning), "warning"));
}

std::string SizeText(int64_t size_bytes) {
  auto size = static_cast<double>(size_bytes);
  const char* unit = "bytes";
  for (const char* larger : {"KiB", "MiB", "GiB", "TiB"}) {
    if (size < 1024) break;
    size /= 1024;
    unit = larger;
  }
  return absl::StrCat(std::round(size * 10) / 10, " ", unit);
}

}  // namespace gyre::doctor
