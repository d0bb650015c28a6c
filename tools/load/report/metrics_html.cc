#include "tools/load/report/metrics_html.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "tools/load/report/chart.h"
#include "tools/load/report/metrics_page.h"
#include "tools/load/report/units.h"

namespace gyre::load {
namespace {

using Pair = std::pair<absl::string_view, absl::string_view>;

// The server's numbers are not trusted to fit an integer.
std::string Seconds(double seconds) {
  return Time(static_cast<int64_t>(std::clamp(seconds, 0.0, 1e9) * 1e9));
}

struct NamedCounter {
  const char* series;
  const char* words;
  std::string (*show)(double);
};
constexpr NamedCounter kCounters[] = {
    {"kafka_server_brokertopicmetrics_messagesin_total", "records appended", Count},
    {"kafka_server_brokertopicmetrics_bytesin_total", "bytes appended", Bytes},
    {"kafka_server_brokertopicmetrics_bytesout_total", "bytes fetched", Bytes},
    {"kafka_server_brokertopicmetrics_failedproducerequests_total", "failed appends", Count},
    {"kafka_server_brokertopicmetrics_failedfetchrequests_total", "failed fetches", Count},
    {"gyre_log_syncs", "syncs of the disk", Count},
    {"gyre_log_wal_writes_total", "writes to the write-ahead log", Count},
    {"network_frames_received_total", "requests received", Count},
    {"network_connections_accepted_total", "connections accepted", Count},
    {"network_memory_waits_total", "waits for memory", Count},
    {"process_cpu_seconds_total", "processor time", Seconds},
};

constexpr absl::string_view kPhasePrefix = "gyre_request_duration_seconds{request=\"";
// In the order of a request's life.
constexpr Pair kPhases[] = {
    {"request_queue", "waiting for a handler"},
    {"local", "in the handler"},
    {"remote", "waiting for the disk, records or members"},
    {"throttle", "throttled"},
    {"response_queue", "waiting for the network thread"},
    {"response_send", "sending the answer"},
    {"total", "in all"},
};

struct Bars {
  std::string title;
  double request_count = 0;
  std::vector<std::pair<std::string, double>> seconds;
};

// Each group has its own scale, since a rare JoinGroup of seconds would flatten all other bars.
std::string BarRows(const Bars& bars) {
  if (bars.seconds.empty()) return "";
  double longest = 1e-9;
  for (const auto& [words, seconds] : bars.seconds) longest = std::max(longest, seconds);
  std::string html = absl::StrCat("<tr><th colspan='3'>", Escape(bars.title), "</th></tr>");
  for (const auto& [words, seconds] : bars.seconds) {
    absl::StrAppendFormat(&html,
                          "<tr><td>%s</td><td>%s</td><td class='track'>"
                          "<div class='bar' style='width:%.1f%%'></div></td></tr>",
                          Escape(words), Seconds(seconds), 100 * std::max(seconds, 0.0) / longest);
  }
  return html;
}

// The phases of a Gyre server's requests, the most frequent request first.
std::vector<Bars> RequestBars(const std::vector<MetricMean>& means) {
  std::map<absl::string_view, Bars> by_request;
  for (const auto& [phase, words] : kPhases) {
    const std::string suffix = absl::StrCat("\",phase=\"", phase, "\"}");
    for (const MetricMean& mean : means) {
      absl::string_view request = mean.name;
      if (!absl::ConsumePrefix(&request, kPhasePrefix) || !absl::ConsumeSuffix(&request, suffix))
        continue;
      Bars& bars = by_request[request];
      bars.title = absl::StrCat(request, " requests: ", Count(mean.count));
      bars.request_count = mean.count;
      if (mean.mean > 0) bars.seconds.emplace_back(words, mean.mean);
    }
  }
  std::vector<Bars> requests;
  requests.reserve(by_request.size());
  for (auto& [request, bars] : by_request) requests.push_back(std::move(bars));
  std::ranges::stable_sort(requests, {}, [](const Bars& bars) { return -bars.request_count; });
  return requests;
}

// Other timers of any server: `flush_time_seconds{disk="a"}` reads "flush time (disk a)".
Bars OtherBars(const std::vector<MetricMean>& means) {
  Bars bars{.title = "Other times"};
  for (const MetricMean& mean : means) {
    if (absl::StartsWith(mean.name, kPhasePrefix)) continue;
    Pair name = absl::StrSplit(mean.name, absl::MaxSplits('{', 1));
    const bool is_seconds = absl::ConsumeSuffix(&name.first, "_seconds");
    if (!is_seconds && !absl::ConsumeSuffix(&name.first, "_ns")) continue;
    const std::string words =
        absl::StrCat(name.first, name.second.empty() ? "" : " (", name.second);
    bars.seconds.emplace_back(
        absl::StrReplaceAll(words, {{"_", " "}, {"=\"", " "}, {"\",", ", "}, {"\"}", ")"}}),
        is_seconds ? mean.mean : mean.mean / 1e9);
  }
  return bars;
}

std::string WideTable(const std::string& rows) {
  return absl::StrCat("<table class='wide'>", rows, "</table>");
}

std::string Folded(absl::string_view summary, const std::string& rows) {
  if (rows.empty()) return "";
  return absl::StrCat("<details><summary>", summary, "</summary>", WideTable(rows), "</details>");
}

std::string TimesHtml(const RunResult& result) {
  const std::vector<MetricMean> means = MetricMeans(result.metrics_before, result.metrics_after);
  const std::vector<Bars> requests = RequestBars(means);
  std::string frequent, rare;
  for (const Bars& bars : requests) {
    (bars.request_count * 10 >= requests.front().request_count ? frequent : rare) += BarRows(bars);
  }
  frequent += BarRows(OtherBars(means));
  if (frequent.empty()) return "";
  double client_ns = 0;
  for (const PartResult& part : result.parts)
    client_ns = std::max(client_ns, part.totals.service.Mean());
  return absl::StrCat(
      "<h3>Where the time went</h3><p class='soft'>Means over the run, by the broker's clock. "
      "The client's mean service time was <span class='whole'>",
      Seconds(client_ns / 1e9), "</span>.</p>", WideTable(frequent),
      Folded("Rarer requests", rare));
}

}  // namespace

std::string MetricsHtml(const RunResult& result) {
  if (result.metrics_after.empty()) return "";
  const std::vector<MetricChange> changes =
      MetricChanges(result.metrics_before, result.metrics_after);
  std::string named, all;
  for (const NamedCounter& counter : kCounters) {
    const auto change =
        std::ranges::find(changes, std::string(counter.series), &MetricChange::name);
    // A restart of the broker sets its counters back.
    if (change == changes.end() || change->after < change->before) continue;
    absl::StrAppend(&named, "<tr><td>", counter.words, "</td><td>",
                    counter.show(change->after - change->before), "</td></tr>");
  }
  for (const MetricChange& change : changes) {
    absl::StrAppendFormat(&all,
                          "<tr><td><code>%s</code> <span class='soft flag'>from %g to "
                          "%g</span></td><td>%+g</td></tr>",
                          Escape(change.name), change.before, change.after,
                          change.after - change.before);
  }
  return absl::StrCat("<h2>The broker's own metrics</h2><table>", named, "</table>",
                      TimesHtml(result),
                      Folded("Every series that changed, by its Prometheus name", all));
}

}  // namespace gyre::load
