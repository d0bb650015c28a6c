// The lines of a text file, however its editor saved it: with or without a byte order mark,
// with the line ends of Unix, Windows or old Macs; from a disk or from a pipe. UTF-16 and
// UTF-32 are refused by name, with the command that converts them.
//
// Threads: any.
#ifndef GYRE_ENGINE_CONFIG_SAVED_TEXT_H_
#define GYRE_ENGINE_CONFIG_SAVED_TEXT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

// Without their ends; the bytes of a line are not changed otherwise. A carriage return ends a
// line before a line feed, and alone in a text that has no line feed.
absl::StatusOr<std::vector<std::string>> LinesOfSavedText(absl::string_view text);

// The same of a file. The message names the path.
absl::StatusOr<std::vector<std::string>> ReadSavedLines(const std::string& path);

// The bytes of a file of settings. Refuses a file too large to be one, such as a log segment.
absl::StatusOr<std::string> ReadSettingsFile(const std::string& path);

bool IsUtf8(absl::string_view text);

// Turns the no-break and thin spaces of web pages into plain spaces, and drops spaces of no width.
std::string WithPlainSpaces(absl::string_view text);
// Skips those spaces and the spaces of ASCII.
absl::string_view WithoutLeadingSpaces(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONFIG_SAVED_TEXT_H_
