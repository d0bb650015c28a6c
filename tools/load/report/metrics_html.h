// The part of the HTML report that puts the broker's own metrics into words.
#ifndef GYRE_TOOLS_LOAD_REPORT_METRICS_HTML_H_
#define GYRE_TOOLS_LOAD_REPORT_METRICS_HTML_H_

#include <string>

#include "tools/load/result.h"

namespace gyre::load {

// Empty for a run without --metrics_url.
std::string MetricsHtml(const RunResult& result);

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_REPORT_METRICS_HTML_H_
