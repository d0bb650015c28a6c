#include "tools/load/report/table.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cmath>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "tools/load/report/phrases.h"
#include "tools/load/report/units.h"

namespace gyre::load {
namespace {

using Lines = std::vector<SummaryLine>;

std::string Percent(double percent) { return absl::StrCat("p", percent); }

void AppendThroughput(const PartResult& part, Lines* out) {
  if (part.open_connections > 0) return;  // idle
  const double seconds = part.measured_s > 0 ? part.measured_s : 1;
  out->push_back(
      {"throughput",
       absl::StrFormat("%s/s",
                       Count(static_cast<double>(part.totals.operations_in_window) / seconds))});
  if (part.rate_asked > 0) {
    absl::StrAppendFormat(&out->back().text, " of %s/s asked", Count(part.rate_asked));
  }
  absl::StrAppendFormat(&out->back().text, ", %s/s, over %.1f s",
                        Bytes(static_cast<double>(part.totals.bytes_in_window) / seconds),
                        part.measured_s);
  if (part.client_cpu_s > 0 && part.totals.operations_in_window > 0) {
    out->push_back(
        {"generator",
         absl::StrFormat(
             "%.0f %% of a core, %.2f us an operation", 100 * part.client_cpu_s / seconds,
             1e6 * part.client_cpu_s / static_cast<double>(part.totals.operations_in_window))});
  }
}

void AppendLatency(const PartResult& part, std::string* out) {
  const bool open_loop = part.rate_asked > 0;
  const Totals& totals = part.totals;
  if (!part.has_latency || totals.latency.count() == 0) return;
  absl::StrAppendFormat(out, "  %-12s %12s", "latency", open_loop ? "intended" : "closed loop");
  if (open_loop) absl::StrAppendFormat(out, " %12s %12s", "service", "late start");
  absl::StrAppend(out, "\n");
  const auto row = [&](const std::string& name, auto value) {
    absl::StrAppendFormat(out, "    %-10s %12s", name, Time(value(totals.latency)));
    if (open_loop) {
      absl::StrAppendFormat(out, " %12s %12s", Time(value(totals.service)),
                            Time(value(totals.delay)));
    }
    absl::StrAppend(out, "\n");
  };
  row("mean", [](const Histogram& h) { return static_cast<int64_t>(h.Mean()); });
  for (const double percent : kShownPercents) {
    if (!HasPercentile(totals.latency.count(), percent)) break;
    row(Percent(percent), [percent](const Histogram& h) { return h.Percentile(percent); });
  }
  row("max", [](const Histogram& h) { return h.max(); });
}

void AppendChecks(const PartResult& part, Lines* out) {
  if (!part.checked) return;
  const CheckCounts& checks = part.checks;
  out->push_back(
      {"checked", absl::StrFormat("%d records: %d lost, %d duplicated, %d reordered, %d corrupted",
                                  checks.checked, checks.lost, checks.duplicated, checks.reordered,
                                  checks.corrupted)});
  if (!part.group.empty()) {
    const GroupCounts& group = part.group_counts;
    out->push_back(
        {"group", absl::StrFormat("%d generations, %d commits: %d rewound, %d skipped, %d "
                                  "uncommitted, %d owned twice",
                                  group.generations, group.commits, group.rewound, group.skipped,
                                  group.uncommitted, group.owned_twice)});
  }
  if (part.sent_again > 0) {
    out->push_back({"sent again", absl::StrFormat("%d records after failures", part.sent_again)});
    if (!part.idempotent) {
      absl::StrAppendFormat(&out->back().text,
                            "; without idempotence: %d duplicated and %d reordered by that",
                            checks.duplicated_by_retry, checks.reordered_by_retry);
    }
  }
  if (checks.unread > 0) {
    out->push_back({"not read", absl::StrFormat("%d acknowledged records", checks.unread)});
  }
  if (checks.never_written > 0) {
    out->push_back({"not written", absl::StrFormat("%d records that were never acknowledged",
                                                   checks.never_written)});
  }
  if (checks.foreign > 0) {
    out->push_back({"unchecked", absl::StrFormat("%d records of others", checks.foreign)});
  }
}

void AppendMemory(const PartResult& part, Lines* out) {
  if (part.open_connections == 0) return;
  const auto line = [&](const char* name, int64_t before, int64_t after) {
    if (after == 0) return;
    out->push_back({name, absl::StrFormat("%s before, %s at the end: %s a connection",
                                          Bytes(static_cast<double>(before)),
                                          Bytes(static_cast<double>(after)),
                                          Bytes(static_cast<double>(after - before) /
                                                static_cast<double>(part.open_connections)))});
  };
  out->push_back(
      {"idle", absl::StrFormat("%d connections open at the end", part.open_connections)});
  line("client", part.memory_before.client_bytes, part.memory_after.client_bytes);
  line("server", part.memory_before.server_bytes, part.memory_after.server_bytes);
  line("kernel tcp", part.memory_before.kernel_tcp_bytes, part.memory_after.kernel_tcp_bytes);
}

// The lines below the percentiles.
void AppendDetails(const PartResult& part, Lines* out) {
  const Totals& totals = part.totals;
  if (const Histogram& acks = totals.ack_latency; acks.count() > 0) {
    out->push_back({"ack latency", absl::StrCat("p50 ", Time(acks.Percentile(50)))});
    if (HasPercentile(acks.count(), 99)) {
      absl::StrAppend(&out->back().text, ", p99 ", Time(acks.Percentile(99)));
    }
    absl::StrAppend(&out->back().text, ", max ", Time(acks.max()));
  }
  if (part.rate_asked > 0 && part.has_latency && totals.latency.count() > 0) {
    out->push_back(
        {"schedule",
         absl::StrFormat("starts late by the generator itself: p99 %s, max %s",
                         Time(totals.own_delay.Percentile(99)), Time(totals.own_delay.max()))});
  }
  AppendChecks(part, out);
  AppendMemory(part, out);
  if (part.lost_connections.count > 0) {
    out->push_back({"connections", absl::StrCat(part.lost_connections.count, " lost")});
  }
}

std::string LinesText(const Lines& lines, size_t columns) {
  std::string text;
  for (const SummaryLine& line : lines) {
    text += WrappedText(absl::StrFormat("  %-12s ", line.label), line.text, columns);
  }
  return text;
}

}  // namespace

std::vector<SummaryLine> SummaryLines(const PartResult& part) {
  Lines lines;
  AppendThroughput(part, &lines);
  AppendDetails(part, &lines);
  return lines;
}

std::string VerdictText(const RunResult& result) {
  if (result.valid()) return "VALID";
  std::vector<std::string> reasons;
  if (result.interrupted) reasons.push_back("interrupted");
  for (const PartResult& part : result.parts) {
    for (const std::string& reason : part.reasons) {
      reasons.push_back(result.parts.size() > 1 ? absl::StrCat(part.name, ": ", reason) : reason);
    }
  }
  if (result.interrupted) return absl::StrCat("INVALID (", absl::StrJoin(reasons, "; "), ")");
  return absl::StrCat("INVALID: ", absl::StrJoin(reasons, "; "));
}

std::string TableText(const RunResult& result, size_t columns) {
  std::string out;
  for (const PartResult& part : result.parts) {
    absl::StrAppendFormat(&out, "%s%s\n", part.workload,
                          part.name == part.workload ? "" : absl::StrCat(" [", part.name, "]"));
    Lines above, below;
    AppendThroughput(part, &above);
    AppendDetails(part, &below);
    out += LinesText(above, columns);
    AppendLatency(part, &out);
    out += LinesText(below, columns);
    for (const std::string& note : part.notes) out += WrappedText("  note: ", note, columns);
  }
  for (const std::string& note : result.notes) out += WrappedText("note: ", note, columns);
  return out + WrappedText("", VerdictText(result), columns);
}

size_t TerminalColumns() {
  winsize size = {};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

}  // namespace gyre::load
