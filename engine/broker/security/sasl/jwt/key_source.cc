#include "engine/broker/security/sasl/jwt/key_source.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/admin/http_download.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_system.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kFileIntervalMs = 1000;
constexpr int64_t kRetryIntervalMs = 10'000;

bool IsFile(absl::string_view url) { return absl::StartsWith(url, "file:"); }

absl::StatusOr<std::string> ReadKeyFile(absl::string_view url) {
  const std::string path(absl::StripPrefix(absl::StripPrefix(url, "file:"), "//"));
  // The size also tells a regular file from a FIFO, whose opening would block.
  std::error_code error;
  const uintmax_t size_bytes = std::filesystem::file_size(path, error);
  if (error || size_bytes > KeySet::kMaxJsonBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": ", error ? error.message() : "the file is too large for a key set"));
  }
  return FileSystem::Real().ReadFile(path);
}

}  // namespace

absl::Status CheckKeySource(const KeySourceOptions& options) {
  if (IsFile(options.url)) {
    GYRE_ASSIGN_OR_RETURN(const std::string json, ReadKeyFile(options.url));
    return Annotate(KeySet::Parse(json).status(), options.url);
  }
  absl::string_view rest = options.url;
  if (!absl::ConsumePrefix(&rest, "https://") && !absl::ConsumePrefix(&rest, "http://")) {
    return absl::InvalidArgumentError("the URL must begin with https://, http:// or file:");
  }
  if (absl::StrContains(rest.substr(0, rest.find('/')), '@')) {
    return absl::InvalidArgumentError("the URL appears in the log, so it may not hold a password");
  }
  if (CanDownload()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("downloading needs libcurl (apt install libcurl4); or save the keys with `curl "
                   "-fo /etc/gyre/jwks.json ",
                   options.url, "` and give file:/etc/gyre/jwks.json"));
}

KeySource::KeySource(KeySourceOptions options, const Clock& clock)
    : options_(std::move(options)), thread_("jwks", *this, wakeup_, clock) {
  Refresh(clock.NowNs());
}

KeySource::~KeySource() {
  is_stopping_.store(true, std::memory_order_relaxed);
  thread_.Stop();
}

std::shared_ptr<const KeySet> KeySource::keys() const {
  MutexLock lock(mutex_);
  return keys_;
}

void KeySource::RequestRefresh() {
  if (!is_requested_.exchange(true, std::memory_order_relaxed)) wakeup_.NotifyOne();
}

bool KeySource::RunOnce(int64_t now_ns) {
  if (now_ns >= NextDeadlineNs()) Refresh(now_ns);
  return false;
}

int64_t KeySource::NextDeadlineNs() const {
  int64_t interval_ms = options_.refresh_ms;
  if (IsFile(options_.url)) interval_ms = std::min(interval_ms, kFileIntervalMs);
  if (has_failed_) interval_ms = std::min(interval_ms, kRetryIntervalMs);
  const int64_t due_ns = attempted_ns_ + interval_ms * 1'000'000;
  return is_requested_.load(std::memory_order_relaxed) ? std::min(due_ns, next_early_ns_) : due_ns;
}

void KeySource::Refresh(int64_t now_ns) {
  attempted_ns_ = now_ns;
  if (is_requested_.exchange(false, std::memory_order_relaxed)) {
    next_early_ns_ = now_ns + kRetryIntervalMs * 1'000'000;
  }
  const absl::Status loaded = Load();
  const bool had_failed = std::exchange(has_failed_, !loaded.ok());
  if (loaded.ok() || is_stopping_.load(std::memory_order_relaxed)) return;
  failure_count_.fetch_add(1, std::memory_order_relaxed);
  LOG_IF(WARNING, !had_failed) << "cannot load the keys for tokens from " << options_.url << ": "
                               << loaded.message() << "; until a later attempt succeeds, "
                               << (json_.empty() ? "OAUTHBEARER clients are disconnected"
                                                 : "the previous keys stay in use");
}

absl::Status KeySource::Load() {
  GYRE_ASSIGN_OR_RETURN(std::string json, IsFile(options_.url)
                                              ? ReadKeyFile(options_.url)
                                              : Download(options_.url, options_.ca_path,
                                                         KeySet::kMaxJsonBytes, is_stopping_));
  if (!json_.empty() && json == json_ && !has_failed_) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(KeySet keys, KeySet::Parse(json));
  LOG(INFO) << "loaded the keys for tokens from " << options_.url << ": " << keys.size()
            << " usable";
  json_ = std::move(json);
  MutexLock lock(mutex_);
  keys_ = std::make_shared<const KeySet>(std::move(keys));
  return absl::OkStatus();
}

}  // namespace gyre
