#include "engine/fs/simulated_bytes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/fs/file.h"

namespace gyre {
namespace {

using Change = SimulatedBytes::Change;

constexpr int64_t kSectorBytes = 512;

void ApplyWrite(std::string& content, int64_t position, absl::string_view bytes) {
  const auto begin = static_cast<size_t>(position);
  if (content.size() < begin + bytes.size()) content.resize(begin + bytes.size(), '\0');
  bytes.copy(content.data() + begin, bytes.size());
}

void Apply(std::string& content, const Change& change) {
  if (change.kind == Change::Kind::kTruncate) {
    content.resize(static_cast<size_t>(change.position), '\0');
  } else {
    ApplyWrite(content, change.position, change.bytes);
  }
}

void ApplySomeSectors(std::string& content, const Change& change, Random& random) {
  if (change.kind == Change::Kind::kTruncate && random.OneIn(2)) Apply(content, change);
  int64_t position = change.position;
  for (absl::string_view left = change.bytes; !left.empty();) {
    const absl::string_view sector =
        left.substr(0, static_cast<size_t>(kSectorBytes - position % kSectorBytes));
    if (random.OneIn(2)) ApplyWrite(content, position, sector);
    position += static_cast<int64_t>(sector.size());
    left.remove_prefix(sector.size());
  }
}

void ApplyTorn(std::string& content, Change change, Random& random) {
  if (change.kind == Change::Kind::kDirectWrite) ApplySomeSectors(content, change, random);
  if (change.kind != Change::Kind::kWrite) return;
  change.bytes.resize(random.Below(change.bytes.size() + 1));
  if (!change.bytes.empty()) Apply(content, change);
}

}  // namespace

uint64_t SimulatedBytes::Make(Change change) {
  const int64_t end = change.position + static_cast<int64_t>(change.bytes.size());
  uint64_t fetched_count = 0;
  switch (change.kind) {
    case Change::Kind::kWrite:
      for (const int64_t edge : {change.position, end}) {
        if (edge % File::kPageBytes != 0) fetched_count += Cache(edge, 1);
      }
      Cache(change.position, change.bytes.size());
      break;
    case Change::Kind::kDirectWrite:
      for (int64_t at = change.position; at < end; at += File::kPageBytes) {
        uncached_pages_.insert(at / File::kPageBytes);
      }
      break;
    case Change::Kind::kTruncate:
      uncached_pages_.erase(uncached_pages_.lower_bound(end / File::kPageBytes),
                            uncached_pages_.end());
      break;
  }
  Apply(content_, change);
  unsynced_.push_back(std::move(change));
  return fetched_count;
}

uint64_t SimulatedBytes::Cache(int64_t position, size_t size_bytes) {
  if (size_bytes == 0 || uncached_pages_.empty()) return 0;
  const int64_t last = position + static_cast<int64_t>(size_bytes) - 1;
  const size_t count_before = uncached_pages_.size();
  uncached_pages_.erase(uncached_pages_.lower_bound(position / File::kPageBytes),
                        uncached_pages_.upper_bound(last / File::kPageBytes));
  return count_before - uncached_pages_.size();
}

void SimulatedBytes::SyncPrefix(int64_t size_bytes) {
  std::vector<Change> left;
  for (Change& change : unsynced_) {
    // The inode has one size, so a truncation is not left behind.
    if (change.kind == Change::Kind::kTruncate) {
      for (const Change& earlier : std::exchange(left, {})) Apply(durable_, earlier);
      Apply(durable_, change);
      continue;
    }
    const auto inside_bytes = static_cast<size_t>(
        std::clamp<int64_t>(size_bytes - change.position, 0, std::ssize(change.bytes)));
    if (inside_bytes > 0)
      ApplyWrite(durable_, change.position, change.bytes.substr(0, inside_bytes));
    change.bytes.erase(0, inside_bytes);
    change.position += static_cast<int64_t>(inside_bytes);
    if (!change.bytes.empty()) left.push_back(std::move(change));
  }
  unsynced_ = std::move(left);
}

void SimulatedBytes::DropCached(size_t position) {
  // The size is the inode's, which stays; bytes that the disk lacks read as zeros.
  const size_t size_bytes = content_.size();
  content_.resize(position);
  content_.append(durable_, std::min(position, durable_.size()));
  content_.resize(size_bytes, '\0');
}

void SimulatedBytes::LosePower(PowerLossMode mode, Random& random) {
  switch (mode) {
    case PowerLossMode::kKeepEverything:
      return;
    case PowerLossMode::kDropUnsynced:
      break;
    case PowerLossMode::kKeepPrefix: {
      const size_t kept = random.Below(unsynced_.size() + 1);
      for (size_t i = 0; i < kept; ++i) Apply(durable_, unsynced_[i]);
      if (kept < unsynced_.size()) ApplyTorn(durable_, unsynced_[kept], random);
      break;
    }
    case PowerLossMode::kKeepSubset:
      for (const Change& change : unsynced_) ApplySomeSectors(durable_, change, random);
      break;
  }
  unsynced_.clear();
  content_ = durable_;
}

}  // namespace gyre
