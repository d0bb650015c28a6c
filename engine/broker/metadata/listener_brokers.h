// The brokers as the clients of one listener see them. Every broker registers an address for each
// of its listeners, and a client is told the addresses that have the name of the client's listener.
//
// Threads: immutable.
// Owns: a reference to the image, into which all results point.
#ifndef GYRE_ENGINE_BROKER_METADATA_LISTENER_BROKERS_H_
#define GYRE_ENGINE_BROKER_METADATA_LISTENER_BROKERS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

struct BrokerAddress {
  int32_t id = -1;
  absl::string_view host;
  int32_t port = -1;
  std::optional<absl::string_view> rack;
  bool is_fenced = false;
};

class ListenerBrokers {
 public:
  ListenerBrokers(std::shared_ptr<const MetadataImage> image, absl::string_view listener_name);

  const MetadataImage& image() const { return *image_; }
  // The brokers that have the listener, fenced ones too, by id.
  absl::Span<const BrokerAddress> all() const { return addresses_; }
  // Null when the broker is not registered, is fenced or lacks the listener.
  const BrokerAddress* FindLive(int32_t broker_id) const;
  // True when the broker of `partition.replicas[replica_index]` is not live, or has reported the
  // failure of the replica's directory (KIP-858).
  bool IsOffline(const PartitionImage& partition, size_t replica_index) const;

 private:
  std::shared_ptr<const MetadataImage> image_;
  absl::InlinedVector<BrokerAddress, 3> addresses_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_LISTENER_BROKERS_H_
