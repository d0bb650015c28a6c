// One statement of /why, and the words that such statements share.
//
// Threads: any; pure.
#ifndef GYRE_TOOLS_GYRED_PAGE_FINDING_H_
#define GYRE_TOOLS_GYRED_PAGE_FINDING_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace gyre {

struct WhyFinding {
  enum class Level : uint8_t { kProblem, kNote, kWell };

  Level level = Level::kWell;
  absl::string_view title;  // a literal
  std::string fact;
  absl::string_view advice;  // a literal; may be empty
};

// A name that a client chose, cut if it is long, without the control characters of ASCII.
std::string ShownName(absl::string_view name);
std::string ShownDuration(int64_t ms);
std::string ShownRecords(int64_t count);

// "a, b, c and 7 more"; empty if no item matches.
template <typename Item, typename Predicate, typename Name>
std::string ShownNames(const std::vector<Item>& items, Predicate matches, Name name_of) {
  constexpr size_t kMaxNames = 3;
  std::string names;
  size_t count = 0;
  for (const Item& item : items) {
    if (!matches(item) || ++count > kMaxNames) continue;
    absl::StrAppend(&names, count > 1 ? ", " : "", name_of(item));
  }
  if (count > kMaxNames) absl::StrAppend(&names, " and ", count - kMaxNames, " more");
  return names;
}

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_FINDING_H_
