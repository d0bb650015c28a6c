#include "tools/load/kafka/membership.h"

#include <atomic>
#include <memory>
#include <string>

#include "engine/concurrent/mutex.h"

namespace gyre::load {
namespace {

GroupChannel::MakeChannel ChannelMaker(KafkaClient& client) {
  return [&client](const NamedAddress& peer, ChannelEvents& events) {
    ClientOptions options = client.part().client;
    options.timeout_ns = RebalancePatienceNs(client.options());
    return std::make_unique<Channel>(client.connector(), client.router(), *client.part().clock,
                                     options, peer, events);
  };
}

}  // namespace

int64_t RebalancePatienceNs(const Options& options) {
  return options.timeout_ns + GroupOptions().session_timeout_ms * int64_t{1'000'000};
}

Membership::Membership(KafkaClient& client, Consumer& consumer, int32_t index)
    : client_(client),
      consumer_(consumer),
      index_(index),
      member_({.group = client.options().group,
               .topic = client.options().topic,
               .partition_count = static_cast<int32_t>(client.shared().partitions.size()),
               .commit_interval_ns = client.options().commit_every_ns},
              *this),
      channel_(member_, client.cluster(), *client.part().hosts, ChannelMaker(client)) {
  consumer.set_on_advance(
      [this](int32_t partition, int64_t offset) { member_.Advance(partition, offset); });
}

bool Membership::IsOnLeave(const Window& window, int64_t now_ns) const {
  const Options& options = client_.options();
  if (options.rebalance_every_ns == 0) return false;
  // The group is complete in even intervals; the members take the odd intervals off in turn.
  const int64_t interval = (now_ns - window.start_ns) / options.rebalance_every_ns;
  // The last interval is calm, or the records that a rebalance delays would fail the rate's check.
  if (window.start_ns + (interval + 2) * options.rebalance_every_ns > window.end_ns) return false;
  return interval % 2 == 1 && interval / 2 % options.connections == index_;
}

void Membership::OnAssigned(int32_t generation, const PartitionOffsets& committed) {
  KafkaShared& shared = client_.shared();
  PartitionOffsets offsets = committed;
  for (auto& [partition, offset] : offsets) {
    offset = shared.ResumeOffset(partition, offset);
    CheckedPartition& checked = shared.partitions[static_cast<size_t>(partition)];
    MutexLock lock(checked.mutex);
    if (!checked.group.was_assigned()) checked.reader.Rewind(offset);
    checked.group.OnAssigned(generation, index_, offset);
  }
  consumer_.Assign(offsets);
  shared.generations[static_cast<size_t>(index_)].store(generation, std::memory_order_relaxed);
}

void Membership::Report(void (GroupCheck::*event)(int64_t), const PartitionOffsets& offsets) {
  for (const auto& [partition, offset] : offsets) {
    CheckedPartition& checked = client_.shared().partitions[static_cast<size_t>(partition)];
    MutexLock lock(checked.mutex);
    (checked.group.*event)(offset);
  }
}

void Membership::Collect(PartResult* result) const {
  result->lost_connections.Add(channel_.lost_connections());
  if (!member_.failure().ok()) ++result->totals.errors[std::string(member_.failure().message())];
}

}  // namespace gyre::load
