#include "tools/load/report/metrics_page.h"

#include <cmath>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/admin/http_download.h"
#include "engine/base/status_macros.h"

namespace gyre::load {

absl::StatusOr<MetricValues> FetchMetrics(const std::string& url,
                                          const std::atomic<bool>& interrupted) {
  constexpr size_t kMaxPageBytes = 32 << 20;
  absl::string_view rest = url;
  const bool is_http =
      absl::ConsumePrefix(&rest, "http://") || absl::ConsumePrefix(&rest, "https://");
  const absl::string_view authority = rest.substr(0, rest.find('/'));
  if (!is_http || authority.empty() || authority.find_first_of("?#") != authority.npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", url, "\" is not http://HOST:PORT/PATH or https://HOST:PORT/PATH"));
  }
  if (absl::StrContains(authority, '@')) {
    return absl::InvalidArgumentError("the URL appears in reports, so it may not hold a password");
  }
  if (!CanDownload()) {
    return absl::UnavailableError("reading the page needs libcurl (apt install libcurl4)");
  }
  const std::string page_url = absl::StrContains(rest, '/') ? url : url + "/metrics";
  const std::string ca_path(absl::NullSafeStringView(std::getenv("SSL_CERT_FILE")));
  // The load reaches the broker without a proxy, and so does this request.
  GYRE_ASSIGN_OR_RETURN(const std::string page,
                        Download(page_url, ca_path, kMaxPageBytes, interrupted, HttpProxy::kNone),
                        url);
  return ParseMetrics(page);
}

MetricValues ParseMetrics(absl::string_view text) {
  MetricValues values;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    // The name ends at its labels' brace, or at the first space.
    const size_t brace = line.rfind('}');
    const size_t end = brace == absl::string_view::npos ? line.find(' ') : brace + 1;
    if (end == absl::string_view::npos) continue;
    const std::vector<absl::string_view> rest =
        absl::StrSplit(line.substr(end), ' ', absl::SkipEmpty());
    double value = 0;
    if (!rest.empty() && absl::SimpleAtod(rest[0], &value) && std::isfinite(value)) {
      values[std::string(line.substr(0, end))] = value;
    }
  }
  return values;
}

std::vector<MetricChange> MetricChanges(const MetricValues& before, const MetricValues& after) {
  std::vector<MetricChange> changes;
  for (const auto& [name, value] : after) {
    const auto found = before.find(name);
    const double earlier = found == before.end() ? 0 : found->second;
    if (value == earlier || absl::StrContains(name, "_bucket{") ||
        absl::StrContains(name, "quantile=")) {
      continue;
    }
    changes.push_back({name, earlier, value});
  }
  return changes;
}

std::vector<MetricMean> MetricMeans(const MetricValues& before, const MetricValues& after) {
  std::vector<MetricMean> means;
  const auto change = [&](const std::string& name) {
    const auto now = after.find(name);
    const auto then = before.find(name);
    return (now == after.end() ? 0 : now->second) - (then == before.end() ? 0 : then->second);
  };
  for (const auto& [name, value] : after) {
    const size_t labels = std::min(name.find('{'), name.size());
    if (!absl::EndsWith(name.substr(0, labels), "_sum")) continue;
    const std::string base = name.substr(0, labels - 4);
    const double count = change(absl::StrCat(base, "_count", name.substr(labels)));
    if (count <= 0) continue;
    means.push_back({absl::StrCat(base, name.substr(labels)), change(name) / count, count});
  }
  return means;
}

}  // namespace gyre::load
