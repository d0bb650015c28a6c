#include "engine/broker/groups/share/simple_assignor.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <utility>

namespace gyre {

namespace {

// Partitions that are divided among the same members.
struct SharePool {
  std::vector<GroupPartition> partitions;  // ascending
  std::vector<size_t> members;
};

// Divides a pool that has members and partitions. Both are named by their places in the pool.
class PoolDivider {
 public:
  explicit PoolDivider(const SharePool& pool)
      : pool_(pool),
        sharing_((pool.members.size() + pool.partitions.size() - 1) / pool.partitions.size()),
        least_share_(sharing_ * pool.partitions.size() / pool.members.size()),
        spare_count_(sharing_ * pool.partitions.size() % pool.members.size()),
        rooms_(pool.partitions.size(), sharing_),
        shares_(pool.members.size()) {}

  void Keep(size_t member, const PartitionSet& target) {
    const std::vector<GroupPartition>& all = pool_.partitions;
    for (auto old = std::lower_bound(target.begin(), target.end(), all.front());
         old != target.end() && !(all.back() < *old) && MayTake(member); ++old) {
      const auto place =
          static_cast<size_t>(std::lower_bound(all.begin(), all.end(), *old) - all.begin());
      if (all[place] == *old && rooms_[place] > 0) Give(member, place);
    }
  }

  // Begins with the member `first`, so that the larger shares of many pools go to different
  // members.
  void Fill(size_t first) {
    std::deque<size_t> open;
    for (size_t place = 0; place < rooms_.size(); ++place) {
      if (rooms_[place] > 0) open.push_back(place);
    }
    for (size_t i = 0; i < shares_.size(); ++i) {
      const size_t member = (first + i) % shares_.size();
      while (MayTake(member) && !open.empty()) {
        // A member that shares partitions has two at most, so only the first can be a repetition.
        const bool has_next = !shares_[member].empty() && shares_[member].front() == open.front();
        if (has_next && open.size() == 1) break;
        if (has_next) std::swap(open[0], open[1]);
        const size_t place = open.front();
        open.pop_front();
        Give(member, place);
        if (rooms_[place] > 0) open.push_back(place);
      }
    }
  }

  void AppendTo(std::vector<std::vector<GroupPartition>>& result) const {
    for (size_t member = 0; member < shares_.size(); ++member) {
      for (const size_t place : shares_[member]) {
        result[pool_.members[member]].push_back(pool_.partitions[place]);
      }
    }
  }

 private:
  bool MayTake(size_t member) const {
    return shares_[member].size() < least_share_ + (spare_count_ > 0 ? 1 : 0);
  }
  void Give(size_t member, size_t place) {
    shares_[member].push_back(place);
    --rooms_[place];
    if (shares_[member].size() > least_share_) --spare_count_;
  }

  const SharePool& pool_;
  const size_t sharing_;  // the members of a partition
  const size_t least_share_;
  size_t spare_count_;         // of the members that may yet get one partition more
  std::vector<size_t> rooms_;  // the members that each partition lacks
  std::vector<std::vector<size_t>> shares_;
};

// With equal subscriptions, all topics have the pool under the zero id.
std::map<Uuid, SharePool> MakeSharePools(const std::vector<ShareSubscriber>& members,
                                         const PartitionSet& assignable) {
  std::map<Uuid, SharePool> pools;
  if (members.empty()) return pools;
  const std::vector<Uuid>& first = *members.front().topics;
  const bool are_equal = std::ranges::all_of(members, [&](const ShareSubscriber& member) {
    return member.topics == &first || *member.topics == first;
  });
  for (size_t i = 0; i < members.size(); ++i) {
    if (are_equal) {
      pools[Uuid()].members.push_back(i);
    } else {
      for (const Uuid& topic_id : *members[i].topics) pools[topic_id].members.push_back(i);
    }
  }
  for (const GroupPartition& partition : assignable) {
    if (are_equal && !std::binary_search(first.begin(), first.end(), partition.topic_id)) continue;
    pools[are_equal ? Uuid() : partition.topic_id].partitions.push_back(partition);
  }
  return pools;
}

}  // namespace

std::vector<PartitionSet> AssignShares(const std::vector<ShareSubscriber>& members,
                                       const PartitionSet& assignable) {
  std::vector<std::vector<GroupPartition>> shares(members.size());
  size_t divided_count = 0;
  for (const auto& [topic_id, pool] : MakeSharePools(members, assignable)) {
    if (pool.members.empty() || pool.partitions.empty()) continue;
    PoolDivider divider(pool);
    for (size_t i = 0; i < pool.members.size(); ++i)
      divider.Keep(i, *members[pool.members[i]].target);
    divider.Fill(divided_count);
    divider.AppendTo(shares);
    divided_count += pool.partitions.size();
  }
  std::vector<PartitionSet> result;
  result.reserve(shares.size());
  for (std::vector<GroupPartition>& share : shares) result.emplace_back(std::move(share));
  return result;
}

}  // namespace gyre
