#include "tools/load/kafka/client.h"

#include <algorithm>

#include "engine/concurrent/atomic_max.h"

namespace gyre::load {
namespace {

// The shortest interval between two Metadata requests of a thread.
constexpr int64_t kMetadataPauseNs = 100'000'000;

}  // namespace

void KafkaShared::NoteAcknowledged(int32_t partition, int64_t end_offset) {
  StoreMax(acknowledged_end[static_cast<size_t>(partition)], end_offset, std::memory_order_relaxed);
}

bool KafkaShared::IsReadToEnd(const CheckedPartition& checked) const {
  return std::max(checked.reader.next_offset(), checked.searched_end) >=
         AcknowledgedEnd(checked.reader.partition());
}

int64_t KafkaShared::SumReadOffsets() {
  uint64_t sum = 0;  // A broker may name any offset.
  for (CheckedPartition& checked : partitions) {
    MutexLock lock(checked.mutex);
    sum += static_cast<uint64_t>(checked.reader.next_offset());
  }
  return static_cast<int64_t>(sum);
}

bool KafkaShared::AllReadTo(const std::vector<int64_t>& ends) {
  for (size_t i = 0; i < partitions.size(); ++i) {
    CheckedPartition& checked = partitions[i];
    MutexLock lock(checked.mutex);
    if (checked.reader.next_offset() < ends[i] && !checked.is_unreadable) return false;
  }
  return true;
}

bool KafkaShared::GroupIsFormed() const {
  for (const std::atomic<int32_t>& each : generations) {
    const int32_t generation = each.load(std::memory_order_relaxed);
    if (generation == 0 || generation != generations[0].load(std::memory_order_relaxed))
      return false;
  }
  return true;
}

void KafkaClient::Turn(int64_t now_ns) {
  if (!metadata_wanted_ || now_ns < ask_at_ns_) return;
  if (control_ != nullptr && move_on_) control_ = nullptr;
  move_on_ = false;
  if (control_ == nullptr) {
    control_ = std::make_unique<Channel>(connector_, router_, *part_.clock, part_.client,
                                         part_.addresses[next_address_], *this);
  }
  control_->Turn(now_ns);
  if (!control_->up() || metadata_asked_) return;
  metadata_asked_ = true;
  control_->Send(MakeMetadataRequest(part_.options.topic), cluster_.VersionOf(ApiKey::kMetadata),
                 0);
}

bool KafkaClient::OnResponse(Channel&, uint64_t, wire::Reader& reader) {
  metadata_asked_ = false;
  ask_at_ns_ = NowNs() + kMetadataPauseNs;
  proto::MetadataResponse response;
  if (!response.Decode(reader, cluster_.VersionOf(ApiKey::kMetadata))) return false;
  // Every failure is retried, because a starting broker learns of its topics late.
  if (ApplyMetadata(response, part_.options.topic, *part_.hosts, &cluster_).ok())
    metadata_wanted_ = false;
  return true;
}

void KafkaClient::OnBroken(Channel&, const absl::Status&, const std::vector<uint64_t>&) {
  metadata_asked_ = false;
  ask_at_ns_ = NowNs() + kMetadataPauseNs;
  if (part_.addresses.size() < 2) return;
  // A channel must not be destroyed inside its own event, so Turn replaces it.
  move_on_ = true;
  next_address_ = (next_address_ + 1) % part_.addresses.size();
}

Channel* ChannelSet::ToLeader(int32_t partition) {
  const std::vector<int32_t>& leaders = client_.cluster().leaders;
  return partition < std::ssize(leaders) ? ToNode(leaders[static_cast<size_t>(partition)])
                                         : nullptr;
}

Channel* ChannelSet::ToNode(int32_t node) {
  const auto address = client_.cluster().nodes.find(node);
  if (address == client_.cluster().nodes.end()) return nullptr;
  std::unique_ptr<Channel>& channel = by_node_[node];
  if (channel == nullptr) {
    channel =
        std::make_unique<Channel>(client_.connector(), client_.router(), *client_.part().clock,
                                  client_.part().client, address->second, events_);
  }
  return channel.get();
}

void ChannelSet::Turn(int64_t now_ns) {
  for (auto& [node, channel] : by_node_) channel->Turn(now_ns);
}

void ChannelSet::LetGo() {
  lost_before_ = lost_connections();
  by_node_.clear();
}

bool ChannelSet::HasUnsentBytes() const {
  return std::ranges::any_of(by_node_,
                             [](const auto& each) { return each.second->unsent_bytes() > 0; });
}

LostConnections ChannelSet::lost_connections() const {
  LostConnections lost = lost_before_;
  for (const auto& [node, channel] : by_node_) lost.Add(channel->lost_connections());
  return lost;
}

}  // namespace gyre::load
