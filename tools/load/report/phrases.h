// Line breaks that leave each number beside its unit.
#ifndef GYRE_TOOLS_LOAD_REPORT_PHRASES_H_
#define GYRE_TOOLS_LOAD_REPORT_PHRASES_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre::load {

// `lead` and `text`, continued below the text's start where a line would pass `columns`. With
// `columns` 0 the result is one line.
std::string WrappedText(absl::string_view lead, absl::string_view text, size_t columns);
// Escapes `text`, and puts each flag, and each number with its unit, into an element of the class
// "whole".
std::string ProseHtml(absl::string_view text);

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_REPORT_PHRASES_H_
