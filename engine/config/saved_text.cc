#include "engine/config/saved_text.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"

namespace gyre {
namespace {

constexpr absl::string_view kUtf8Mark = "\xef\xbb\xbf";

// Each odd space, and its plain form.
constexpr std::pair<absl::string_view, absl::string_view> kOddSpaces[] = {
    {"\u00a0", " "}, {"\u2007", " "}, {"\u2009", " "}, {"\u202f", " "},
    {"\u3000", " "}, {"\u200b", ""},  {"\u2060", ""},  {"\ufeff", ""},
};

// Whether every other byte is zero, as in UTF-16 of Latin letters without a byte order mark.
bool AlternatesWithZeros(absl::string_view text) {
  constexpr size_t kLookedAt = 16;
  text = text.substr(0, kLookedAt);
  if (text.size() < 4) return false;
  for (size_t i = 2; i < text.size(); ++i) {
    if ((text[i] == '\0') != (text[i - 2] == '\0')) return false;
  }
  return (text[0] == '\0') != (text[1] == '\0');
}

// "" for what may be UTF-8.
absl::string_view OtherEncodingOf(absl::string_view text) {
  if (absl::StartsWith(text, absl::string_view("\xff\xfe\0\0", 4)) ||
      absl::StartsWith(text, absl::string_view("\0\0\xfe\xff", 4))) {
    return "UTF-32";
  }
  if (absl::StartsWith(text, "\xff\xfe") || absl::StartsWith(text, "\xfe\xff")) return "UTF-16";
  if (!AlternatesWithZeros(text)) return "";
  return text[0] == '\0' ? "UTF-16BE" : "UTF-16LE";
}

absl::StatusOr<std::string> ReadToTheEnd(const std::string& path, size_t max_bytes) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return FileError("open", path, errno);
  std::string text;
  ssize_t size = 0;
  int error = 0;
  do {
    char chunk[64 * 1024];
    size = read(fd, chunk, sizeof(chunk));
    error = size < 0 ? errno : 0;
    if (size > 0) text.append(chunk, static_cast<size_t>(size));
  } while ((size > 0 || error == EINTR) && text.size() <= max_bytes);
  close(fd);
  if (size < 0) return FileError("read", path, error);
  if (text.size() <= max_bytes) return text;
  return absl::InvalidArgumentError(
      absl::StrCat(path, " has more than ", max_bytes, " bytes; is it the right file?"));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> LinesOfSavedText(absl::string_view text) {
  if (const absl::string_view encoding = OtherEncodingOf(text); !encoding.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("this text is ", encoding,
                                                   "; save it as UTF-8 (iconv -f ", encoding,
                                                   " -t UTF-8 OLD > NEW)"));
  }
  absl::ConsumePrefix(&text, kUtf8Mark);
  const bool has_line_feeds = absl::StrContains(text, '\n');
  std::vector<std::string> lines;
  for (absl::string_view line : absl::StrSplit(text, has_line_feeds ? '\n' : '\r')) {
    if (has_line_feeds) absl::ConsumeSuffix(&line, "\r");
    lines.emplace_back(line);
  }
  if (lines.back().empty()) lines.pop_back();
  return lines;
}

absl::StatusOr<std::vector<std::string>> ReadSavedLines(const std::string& path) {
  GYRE_ASSIGN_OR_RETURN(const std::string text, ReadToTheEnd(path, SIZE_MAX));
  GYRE_ASSIGN_OR_RETURN(std::vector<std::string> lines, LinesOfSavedText(text), path);
  return lines;
}

absl::StatusOr<std::string> ReadSettingsFile(const std::string& path) {
  constexpr size_t kMaxBytes = 4 << 20;
  return ReadToTheEnd(path, kMaxBytes);
}

bool IsUtf8(absl::string_view text) {
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    const size_t size = first < 0x80                    ? 1
                        : first >= 0xc2 && first < 0xe0 ? 2
                        : first >= 0xe0 && first < 0xf0 ? 3
                        : first >= 0xf0 && first < 0xf5 ? 4
                                                        : 0;
    if (size == 0 || size > text.size()) return false;
    const absl::string_view rest = text.substr(1, size - 1);
    if (!std::all_of(rest.begin(), rest.end(), [](char c) { return (c & 0xc0) == 0x80; })) {
      return false;
    }
    text.remove_prefix(size);
  }
  return true;
}

std::string WithPlainSpaces(absl::string_view text) {
  return absl::StrReplaceAll(text, absl::MakeConstSpan(kOddSpaces));
}

absl::string_view WithoutLeadingSpaces(absl::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    text = absl::StripLeadingAsciiWhitespace(text);
    for (const auto& space : kOddSpaces) absl::ConsumePrefix(&text, space.first);
  }
  return text;
}

}  // namespace gyre
