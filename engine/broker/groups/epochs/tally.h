// Counts how often each name is in use, and forgets a name that is no longer used.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_TALLY_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_TALLY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

class Tally {
 public:
  static int64_t BytesOf(absl::string_view name) { return 96 + std::ssize(name); }

  // Pairs of name and count, by name.
  auto begin() const { return counts_.begin(); }
  auto end() const { return counts_.end(); }
  size_t size() const { return counts_.size(); }
  int64_t size_bytes() const { return size_bytes_; }
  // Changes whenever a name comes or goes.
  int64_t version() const { return version_; }

  int64_t CountOf(absl::string_view name) const {
    const auto found = counts_.find(name);
    return found == counts_.end() ? 0 : found->second;
  }

  // Precondition: the count does not fall below zero.
  void Add(absl::string_view name, int64_t delta) {
    auto found = counts_.find(name);
    if (found == counts_.end()) {
      found = counts_.emplace(name, 0).first;
      size_bytes_ += BytesOf(name);
      ++version_;
    }
    found->second += delta;
    if (found->second != 0) return;
    size_bytes_ -= BytesOf(name);
    ++version_;
    counts_.erase(found);
  }

  bool operator==(const Tally& other) const { return counts_ == other.counts_; }

 private:
  std::map<std::string, int64_t, std::less<>> counts_;
  int64_t size_bytes_ = 0;
  int64_t version_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_TALLY_H_
