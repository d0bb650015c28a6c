#include "engine/broker/metadata/listener_brokers.h"

#include <algorithm>
#include <utility>

#include "engine/base/uuid.h"

namespace gyre {

namespace {

// KIP-858 reserves these ids; zero stands for a replica from before that KIP.
constexpr Uuid kUnassignedDirectory{0, 1};
constexpr Uuid kLostDirectory{0, 2};

bool HasOnlineDirectory(const BrokerImage& broker, const Uuid& directory) {
  if (directory == kLostDirectory) return false;
  return directory.is_zero() || directory == kUnassignedDirectory || broker.directories.empty() ||
         std::ranges::count(broker.directories, directory) > 0;
}

}  // namespace

ListenerBrokers::ListenerBrokers(std::shared_ptr<const MetadataImage> image,
                                 absl::string_view listener_name)
    : image_(std::move(image)) {
  for (const auto& [id, broker] : image_->brokers()) {
    const auto endpoint = std::ranges::find_if(
        broker.endpoints, [&](const auto& each) { return each.name == listener_name; });
    if (endpoint == broker.endpoints.end()) continue;
    addresses_.push_back({id, endpoint->host, endpoint->port, std::nullopt, broker.fenced});
    if (broker.has_rack) addresses_.back().rack = broker.rack;
  }
}

const BrokerAddress* ListenerBrokers::FindLive(int32_t broker_id) const {
  for (const BrokerAddress& address : addresses_) {
    if (address.id == broker_id) return address.is_fenced ? nullptr : &address;
  }
  return nullptr;
}

bool ListenerBrokers::IsOffline(const PartitionImage& partition, size_t replica_index) const {
  const int32_t broker_id = partition.replicas[replica_index];
  if (FindLive(broker_id) == nullptr) return true;
  return replica_index < partition.directories.size() &&
         !HasOnlineDirectory(image_->brokers().at(broker_id), partition.directories[replica_index]);
}

}  // namespace gyre
