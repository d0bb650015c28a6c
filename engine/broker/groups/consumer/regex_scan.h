// Finds the topics whose whole name matches a subscription's regular expression, in RE2's syntax.
// The scan works in slices of bounded cost, so that a costly expression or a great number of topics
// does not hold up the other groups of a shard.
//
// A step is one instruction of the compiled expression for one byte of a name. RE2 needs at most
// that much work, about 10 ns a step, and mostly far less.
//
// Threads: one at a time; WhyRegexIsRefused any.
// Owns: a reference to the image.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_SCAN_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_SCAN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "engine/broker/metadata/metadata_image.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace gyre {

inline constexpr size_t kMaxRegexBytes = 4'096;
inline constexpr int kMaxRegexInstructions = 5'000;

// Empty when the expression is valid and within the bounds.
std::string WhyRegexIsRefused(absl::string_view regex);

class RegexScan {
 public:
  // The memory of a scan before its first match.
  static int64_t BytesToStart(const MetadataImage& image);

  // Does no work yet. A refused expression matches nothing.
  RegexScan(absl::string_view regex, std::shared_ptr<const MetadataImage> image);
  ~RegexScan();

  // Stops at the first topic after `step_budget`. Returns the steps taken.
  int64_t Advance(int64_t step_budget);
  bool is_done() const { return compiled_ != nullptr && unseen_.empty(); }
  // Precondition: is_done().
  TopicNames TakeMatches();

  const std::string& regex() const { return regex_; }
  int64_t size_bytes() const;

 private:
  const std::string regex_;
  const std::shared_ptr<const MetadataImage> image_;
  std::unique_ptr<re2::RE2> compiled_;  // null before the first slice
  std::vector<const TopicImage*> unseen_;
  std::vector<absl::string_view> matches_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_SCAN_H_
