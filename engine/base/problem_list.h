// Gathers the failures of independent checks, so that one refusal names all of them.
//
//   ProblemList problems;
//   problems.Add(CheckKeys(), "key store");
//   problems.Add(CheckTrust());
//   GYRE_RETURN_IF_ERROR(problems.status());
//
// Threads: a value type.
#ifndef GYRE_ENGINE_BASE_PROBLEM_LIST_H_
#define GYRE_ENGINE_BASE_PROBLEM_LIST_H_

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace gyre {

class ProblemList {
 public:
  // Ignores OK and repeated problems. If `status` is a list itself, each line gets the noun.
  void Add(const absl::Status& status, absl::string_view noun = "") {
    if (status.ok()) return;
    if (lines_.empty()) code_ = status.code();
    for (const absl::string_view problem : absl::StrSplit(status.message(), kSeparator)) {
      std::string line = absl::StrCat(noun, noun.empty() ? "" : ": ", problem);
      if (std::ranges::find(lines_, line) == lines_.end()) lines_.push_back(std::move(line));
    }
  }

  // The first problem's code, and a line for each problem. OK without a problem.
  absl::Status status() const { return {code_, absl::StrJoin(lines_, kSeparator)}; }

 private:
  static constexpr char kSeparator[] = "\n  ";

  absl::StatusCode code_ = absl::StatusCode::kOk;
  std::vector<std::string> lines_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_PROBLEM_LIST_H_
