// A flag as people type it, in a file or on a command line. Spaces, dashes and quotation marks
// that an editor or a web page put in place of the plain ones are read as the plain ones. A text
// that holds more than one flag is refused: it would be taken as one odd value.
//
// Threads: any.
#ifndef GYRE_ENGINE_CONFIG_FLAG_TEXT_H_
#define GYRE_ENGINE_CONFIG_FLAG_TEXT_H_

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

// Whether the program has a flag of that name.
using IsFlag = absl::FunctionRef<bool(absl::string_view name)>;

struct FlagLine {
  bool is_blank = false;  // or a comment; the rest says nothing then
  std::string name;
  std::optional<std::string> value;  // none: NAME stands alone
  bool is_dashed = false;            // "--NAME" or "-NAME"
  bool has_equals = false;           // "NAME=VALUE" or "NAME = VALUE"
  bool is_spaced = false;            // something else than "=" comes right after NAME
};

// A line of a file. A comment begins with a # at the line's beginning or behind a space.
absl::StatusOr<FlagLine> ParseFlagLine(absl::string_view line, IsFlag is_flag);

// Takes the dash or two before a flag's name off `text`. False: there is none.
bool ConsumeDashes(absl::string_view* text);

// The value of flag `name` without the quotation marks around it. A value that this returned
// comes back from it as it is.
absl::StatusOr<std::string> ValueAsMeant(absl::string_view name, absl::string_view value,
                                         IsFlag is_flag);

// "--NAME=VALUE", with quotation marks where ParseFlagLine needs them.
std::string FlagFileLine(absl::string_view name, absl::string_view value);

bool BeginsWithQuotationMark(absl::string_view text);

// Whether `text` has a word such as "password". The test is loose, for text that no parser accepts.
bool MentionsSecret(absl::string_view text);
// `text` for an error message: "…" replaces everything after the name with such a word.
std::string WithoutSecret(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONFIG_FLAG_TEXT_H_
