#include "tools/log/console.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"

namespace gyre::log_tool {
namespace {

constexpr int64_t kProgressIntervalNs = 2'000'000'000;

std::string Escape(absl::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isprint(byte) && c != '\\') {
      text += c;
    } else {
      absl::StrAppendFormat(&text, "\\x%02x", byte);
    }
  }
  return text;
}

}  // namespace

Console::Console(std::ostream& results, std::ostream& messages, const Clock& clock,
                 bool escapes_results)
    : results_(results),
      messages_(messages),
      clock_(clock),
      escapes_results_(escapes_results),
      last_progress_ns_(clock.NowNs()) {}

void Console::Print(absl::string_view line) {
  if (escapes_results_) {
    results_ << Escape(line) << '\n';
  } else {
    results_ << line << '\n';
  }
}

void Console::Complain(absl::string_view line) {
  messages_ << "gyre_log: " << Escape(line) << '\n';
}

void Console::MaybeShowProgress(absl::string_view line) {
  const int64_t now_ns = clock_.NowNs();
  if (now_ns - last_progress_ns_ < kProgressIntervalNs) return;
  last_progress_ns_ = now_ns;
  messages_ << Escape(line) << '\n';
}

}  // namespace gyre::log_tool
