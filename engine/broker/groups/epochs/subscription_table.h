// The subscriptions of a group's members, and the topics that they add up to. Members with equal
// subscriptions share one, so a thousand members of one application cost one list of names.
//
// Threads: the shard's turn.
// Invariant: topics() counts the names of each subscription and the matches of each expression.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SUBSCRIPTION_TABLE_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SUBSCRIPTION_TABLE_H_

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/tally.h"

namespace gyre {

// Sorted, without repetitions.
using TopicNames = std::vector<std::string>;

TopicNames SortedTopicNames(const std::vector<absl::string_view>& names);

struct ConsumerSubscription {
  TopicNames topic_names;
  std::string regex;  // empty: none

  auto operator<=>(const ConsumerSubscription&) const = default;
};

class SubscriptionTable {
 public:
  using MatchesByRegex = std::map<std::string, TopicNames, std::less<>>;

  static int64_t BytesOf(const TopicNames& names, absl::string_view regex);
  // As BytesOf, and with the entries that topics() would gain.
  int64_t BytesToAdd(const TopicNames& names, absl::string_view regex) const;

  // The result stays valid until each Add of it has had its Remove.
  const ConsumerSubscription& Add(ConsumerSubscription subscription);
  void Remove(const ConsumerSubscription& subscription);
  bool Has(const ConsumerSubscription& subscription) const {
    return member_counts_.contains(subscription);
  }

  // A null value forgets the expression.
  void SetMatches(absl::string_view regex, std::optional<TopicNames> topics);
  // Null until the expression is resolved.
  const TopicNames* FindMatches(absl::string_view regex) const;
  const MatchesByRegex& matches() const { return matches_; }

  // True when the subscription names the topic, or has an expression that is known to match it.
  bool Includes(const ConsumerSubscription& subscription, absl::string_view topic) const;
  const Tally& topics() const { return topics_; }
  // The expressions that members subscribe to.
  const Tally& regexes() const { return regexes_; }
  int64_t size_bytes() const { return list_bytes_ + topics_.size_bytes() + regexes_.size_bytes(); }

  bool operator==(const SubscriptionTable&) const = default;

 private:
  void CountList(const TopicNames& names, absl::string_view regex, int64_t delta);
  void CountSubscription(const ConsumerSubscription& subscription, int64_t delta);

  std::map<ConsumerSubscription, int64_t> member_counts_;
  MatchesByRegex matches_;
  Tally topics_;
  Tally regexes_;
  int64_t list_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_SUBSCRIPTION_TABLE_H_
