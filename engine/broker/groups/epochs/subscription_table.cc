#include "engine/broker/groups/epochs/subscription_table.h"

#include <algorithm>
#include <utility>

namespace gyre {

TopicNames SortedTopicNames(const std::vector<absl::string_view>& names) {
  std::vector<absl::string_view> sorted = names;
  std::sort(sorted.begin(), sorted.end());
  return {sorted.begin(), std::unique(sorted.begin(), sorted.end())};
}

int64_t SubscriptionTable::BytesOf(const TopicNames& names, absl::string_view regex) {
  constexpr int64_t kNodeBytes = 128;
  constexpr int64_t kNameBytes = sizeof(std::string) + 16;
  int64_t bytes = kNodeBytes + std::ssize(regex);
  for (const std::string& name : names) bytes += kNameBytes + std::ssize(name);
  return bytes;
}

int64_t SubscriptionTable::BytesToAdd(const TopicNames& names, absl::string_view regex) const {
  int64_t bytes = BytesOf(names, regex);
  for (const std::string& name : names) {
    if (topics_.CountOf(name) == 0) bytes += Tally::BytesOf(name);
  }
  return bytes;
}

void SubscriptionTable::CountList(const TopicNames& names, absl::string_view regex, int64_t delta) {
  for (const std::string& name : names) topics_.Add(name, delta);
  list_bytes_ += delta * BytesOf(names, regex);
}

void SubscriptionTable::CountSubscription(const ConsumerSubscription& subscription, int64_t delta) {
  CountList(subscription.topic_names, subscription.regex, delta);
  if (!subscription.regex.empty()) regexes_.Add(subscription.regex, delta);
}

const ConsumerSubscription& SubscriptionTable::Add(ConsumerSubscription subscription) {
  auto& [shared, member_count] = *member_counts_.try_emplace(std::move(subscription)).first;
  if (++member_count == 1) CountSubscription(shared, 1);
  return shared;
}

void SubscriptionTable::Remove(const ConsumerSubscription& subscription) {
  const auto found = member_counts_.find(subscription);
  if (--found->second > 0) return;
  CountSubscription(subscription, -1);
  member_counts_.erase(found);
}

void SubscriptionTable::SetMatches(absl::string_view regex, std::optional<TopicNames> topics) {
  if (const auto found = matches_.find(regex); found != matches_.end()) {
    CountList(found->second, regex, -1);
    matches_.erase(found);
  }
  if (!topics.has_value()) return;
  CountList(*topics, regex, 1);
  matches_.emplace(regex, *std::move(topics));
}

const TopicNames* SubscriptionTable::FindMatches(absl::string_view regex) const {
  const auto found = matches_.find(regex);
  return found == matches_.end() ? nullptr : &found->second;
}

bool SubscriptionTable::Includes(const ConsumerSubscription& subscription,
                                 absl::string_view topic) const {
  const auto is_in = [&](const TopicNames& names) {
    return std::binary_search(names.begin(), names.end(), topic);
  };
  if (is_in(subscription.topic_names)) return true;
  const TopicNames* matches = FindMatches(subscription.regex);
  return matches != nullptr && is_in(*matches);
}

}  // namespace gyre
