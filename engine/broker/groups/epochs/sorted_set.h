// A set of units of work, such as partitions or tasks, with the operations that reconciliation
// needs. `Set` is the derived class. An `Item` is ordered, and its `epoch` is no part of its
// identity.
//
// Threads: value.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SORTED_SET_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SORTED_SET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

namespace gyre {

template <typename Item, typename Set>
class SortedSet {
 public:
  // NOLINTBEGIN(bugprone-crtp-constructor-accessibility): the sets inherit these constructors.
  SortedSet() = default;
  // Takes any order, and drops repetitions.
  explicit SortedSet(std::vector<Item> items) : sorted_(std::move(items)) {
    if (!std::is_sorted(sorted_.begin(), sorted_.end())) std::sort(sorted_.begin(), sorted_.end());
    sorted_.erase(std::unique(sorted_.begin(), sorted_.end()), sorted_.end());
    // shrink_to_fit does nothing in a build without exceptions.
    if (sorted_.capacity() > sorted_.size()) sorted_ = std::vector(sorted_);
  }
  // NOLINTEND(bugprone-crtp-constructor-accessibility)

  auto begin() const { return sorted_.begin(); }
  auto end() const { return sorted_.end(); }
  size_t size() const { return sorted_.size(); }
  bool empty() const { return sorted_.empty(); }

  // Null when the set lacks the item.
  const Item* Find(const Item& item) const {
    const auto found = std::lower_bound(begin(), end(), item);
    return found != end() && *found == item ? &*found : nullptr;
  }
  bool Contains(const Item& item) const { return Find(item) != nullptr; }
  bool ContainsAll(const Set& other) const {
    return std::includes(begin(), end(), other.begin(), other.end());
  }

  // Asks `keeps` about each item once, in order.
  template <typename Predicate>
  Set Where(Predicate keeps) const {
    std::vector<Item> kept;
    for (const Item& item : sorted_) {
      if (keeps(item)) kept.push_back(item);
    }
    return Set(std::move(kept));
  }
  // In the results of these three, an item of this set keeps its epoch.
  Set Within(const Set& other) const {
    return Where([&](const Item& item) { return other.Contains(item); });
  }
  Set Without(const Set& other) const {
    return Where([&](const Item& item) { return !other.Contains(item); });
  }
  Set With(const Set& other) const {
    std::vector<Item> all;
    std::set_union(begin(), end(), other.begin(), other.end(), std::back_inserter(all));
    return Set(std::move(all));
  }
  Set AtEpoch(int32_t epoch) const {
    std::vector<Item> items = sorted_;
    for (Item& item : items) item.epoch = epoch;
    return Set(std::move(items));
  }

  bool operator==(const SortedSet&) const = default;

 private:
  std::vector<Item> sorted_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SORTED_SET_H_
