// The final table, for a terminal.
#ifndef GYRE_TOOLS_LOAD_REPORT_TABLE_H_
#define GYRE_TOOLS_LOAD_REPORT_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/load/result.h"

namespace gyre::load {

// The percentiles that every report shows.
inline constexpr double kShownPercents[] = {50, 90, 99, 99.9, 99.99, 99.999};
// A percentile says nothing unless at least one operation lies above it.
constexpr bool HasPercentile(int64_t count, double percent) {
  return static_cast<double>(count) * (100 - percent) / 100 >= 1;
}

struct SummaryLine {
  std::string label;
  std::string text;
};
// A part's results but for the percentiles and the notes.
std::vector<SummaryLine> SummaryLines(const PartResult& part);

// Wraps sentences at `columns`. With 0 each fact stays on one line, as scripts need it.
std::string TableText(const RunResult& result, size_t columns = 0);
// The width of standard output; 0 unless that is a terminal.
size_t TerminalColumns();
// "VALID" or "INVALID: reason; reason".
std::string VerdictText(const RunResult& result);

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_REPORT_TABLE_H_
