#include "tools/load/report/phrases.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "tools/load/report/chart.h"

namespace gyre::load {
namespace {

// A phrase must fit on a phone.
constexpr size_t kMaxPhraseBytes = 24;

bool IsNumber(absl::string_view word) {
  word = absl::StripPrefix(word, "(");
  return !word.empty() && absl::ascii_isdigit(word.back()) &&
         word.find_first_not_of("-0123456789.,") == absl::string_view::npos;
}

// The words of `text`, with each number joined to the next word.
std::vector<std::string> Phrases(absl::string_view text) {
  std::vector<std::string> phrases;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (!phrases.empty() && IsNumber(phrases.back()) &&
        phrases.back().size() + word.size() < kMaxPhraseBytes) {
      absl::StrAppend(&phrases.back(), " ", word);
    } else {
      phrases.emplace_back(word);
    }
  }
  return phrases;
}

}  // namespace

std::string WrappedText(absl::string_view lead, absl::string_view text, size_t columns) {
  std::vector<std::string> lines;
  for (const std::string& phrase : Phrases(text)) {
    if (lines.empty() ||
        (columns > 0 && lead.size() + lines.back().size() + phrase.size() >= columns)) {
      lines.push_back(phrase);
    } else {
      absl::StrAppend(&lines.back(), " ", phrase);
    }
  }
  return absl::StrCat(lead, absl::StrJoin(lines, "\n" + std::string(lead.size(), ' ')), "\n");
}

std::string ProseHtml(absl::string_view text) {
  return absl::StrJoin(Phrases(text), " ", [](std::string* html, const std::string& phrase) {
    const bool is_whole = phrase.size() <= kMaxPhraseBytes &&
                          (absl::StrContains(phrase, ' ') || absl::StartsWith(phrase, "--"));
    absl::StrAppend(html, is_whole ? "<span class='whole'>" : "", Escape(phrase),
                    is_whole ? "</span>" : "");
  });
}

}  // namespace gyre::load
