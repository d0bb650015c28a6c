#include "engine/broker/groups/consumer/regex_scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "re2/re2.h"

namespace gyre {

namespace {

// Bounds the program and the automaton's cache together.
constexpr int64_t kRegexMemoryBytes = 512 << 10;
// RE2 expands a Unicode class into hundreds of ranges while it parses, before its own bound
// applies.
constexpr int kMaxRegexUnicodeParts = 16;

int CountUnicodeParts(absl::string_view regex) {
  int count = 0;
  for (; !regex.empty(); regex.remove_prefix(1)) {
    const bool is_lead_byte = static_cast<unsigned char>(regex.front()) >= 0xc0;
    if (is_lead_byte || absl::StartsWithIgnoreCase(regex, "\\p") ||
        absl::StartsWith(regex, "\\x{")) {
      ++count;
    }
  }
  return count;
}

// RE2 writes each counted repetition out before its own bound applies, which for 4 KiB of
// `a{0,1000}b{0,1000}` takes a million allocations. Nested repetitions share their copies, so the
// counts add up.
int64_t SumRepetitionCounts(absl::string_view regex) {
  int64_t sum = 0;
  for (size_t at = regex.find('{'); at != regex.npos; at = regex.find('{', at + 1)) {
    const absl::string_view rest = regex.substr(at + 1);
    int32_t largest = 0;
    for (const absl::string_view digits :
         absl::StrSplit(rest.substr(0, rest.find_first_not_of("0123456789,")), ',')) {
      int32_t count = 0;
      if (absl::SimpleAtoi(digits, &count)) largest = std::max(largest, count);
    }
    sum += largest;
  }
  return sum;
}

// Empty when the expression is cheap to parse.
std::string WhyRegexIsNotParsed(absl::string_view regex) {
  if (regex.size() > kMaxRegexBytes) {
    return absl::StrCat("The regular expression has ", regex.size(), " bytes, and the bound is ",
                        kMaxRegexBytes, ". Subscribe to a list of topics instead.");
  }
  if (SumRepetitionCounts(regex) > kMaxRegexInstructions) {
    return absl::StrCat("The counted repetitions of the regular expression add up to more than ",
                        kMaxRegexInstructions, ". Use * or + instead.");
  }
  if (CountUnicodeParts(regex) <= kMaxRegexUnicodeParts) return "";
  return absl::StrCat("The regular expression has more than ", kMaxRegexUnicodeParts,
                      " Unicode classes and characters. Topic names need only ASCII.");
}

std::unique_ptr<re2::RE2> CompileTopicRegex(absl::string_view regex) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kRegexMemoryBytes);
  return std::make_unique<re2::RE2>(std::string(regex), options);
}

bool IsWithinRegexBounds(const re2::RE2& compiled) {
  return compiled.ok() && compiled.ProgramSize() <= kMaxRegexInstructions;
}

}  // namespace

std::string WhyRegexIsRefused(absl::string_view regex) {
  if (std::string why = WhyRegexIsNotParsed(regex); !why.empty()) return why;
  const std::unique_ptr<re2::RE2> compiled = CompileTopicRegex(regex);
  if (IsWithinRegexBounds(*compiled)) return "";
  if (compiled->ok() || compiled->error_code() == re2::RE2::ErrorPatternTooLarge) {
    return absl::StrCat("The regular expression compiles to more than ", kMaxRegexInstructions,
                        " instructions. Use fewer counted repetitions and Unicode classes.");
  }
  return absl::StrCat("The regular expression is not valid in RE2's syntax: ", compiled->error(),
                      ".");
}

int64_t RegexScan::BytesToStart(const MetadataImage& image) {
  constexpr size_t kTopicBytes = sizeof(const TopicImage*) + 2 * sizeof(absl::string_view);
  return kRegexMemoryBytes + static_cast<int64_t>(kTopicBytes * image.topic_count());
}

RegexScan::RegexScan(absl::string_view regex, std::shared_ptr<const MetadataImage> image)
    : regex_(regex), image_(std::move(image)) {}

RegexScan::~RegexScan() = default;

int64_t RegexScan::Advance(int64_t step_budget) {
  int64_t steps = 0;
  if (compiled_ == nullptr) {
    // Kafka may have stored an expression beyond the bounds.
    const bool is_parsed = WhyRegexIsNotParsed(regex_).empty();
    compiled_ = CompileTopicRegex(is_parsed ? regex_ : "");
    if (is_parsed && IsWithinRegexBounds(*compiled_)) {
      unseen_ = image_->UnsortedTopics();
    } else {
      GYRE_LOG_EVERY(WARNING, 10) << "the stored subscription " << QuotedForLog(regex_)
                                  << " matches no topic: "
                                  << absl::Utf8SafeCHexEscape(WhyRegexIsRefused(regex_));
    }
    constexpr int64_t kCompileStepsPerByte = 200;
    steps = kCompileStepsPerByte * (std::ssize(regex_) + compiled_->ProgramSize()) +
            std::ssize(unseen_);
  }
  while (!unseen_.empty() && steps < step_budget) {
    const std::string& name = unseen_.back()->name;
    unseen_.pop_back();
    steps += std::ssize(name) * compiled_->ProgramSize();
    if (re2::RE2::FullMatch(name, *compiled_)) matches_.push_back(name);
  }
  return steps;
}

TopicNames RegexScan::TakeMatches() { return SortedTopicNames(std::exchange(matches_, {})); }

int64_t RegexScan::size_bytes() const { return BytesToStart(*image_); }

}  // namespace gyre
