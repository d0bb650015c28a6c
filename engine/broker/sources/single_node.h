// The metadata source of a broker that is its own controller. Open publishes the first image, and
// Register returns when the registration is durable.
//
// Threads: as MetadataSource.
// Owns: the MetadataStore.  Borrows: the context.
#ifndef GYRE_ENGINE_BROKER_SOURCES_SINGLE_NODE_H_
#define GYRE_ENGINE_BROKER_SOURCES_SINGLE_NODE_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/controller/metadata_store.h"
#include "engine/broker/sources/metadata_source.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

class SingleNode final : public MetadataSource {
 public:
  explicit SingleNode(const SourceContext& context);

  MetadataStore& store() { return store_; }

  TransactionChannel& ExtendChannel(TransactionChannel& local) override { return local; }
  absl::Status Open() override;
  absl::Status Register(std::vector<BrokerEndpointImage> endpoints) override;
  void Close() override;
  int64_t broker_epoch() const override { return store_.broker_epoch(); }
  void MaintainSnapshots() override { store_.MaintainSnapshots(); }
  void RetryUnmadePartitions() override { store_.RetryUnmadePartitions(); }
  void RecordDirectory(const Uuid& topic_id, int32_t index) override {
    store_.RecordDirectory(topic_id, index);
  }
  absl::Status Health() const override { return absl::OkStatus(); }
  std::vector<MetricCollector*> Collectors() override { return {}; }
  void CheckInvariants() const override { store_.CheckInvariants(); }

 private:
  // Refuses a directory that has partitions but has lost its metadata log.
  absl::Status CheckMetadataLogIsThere() const;
  absl::StatusOr<LogRef> OpenMetadataLog();

  const SourceContext context_;
  MetadataStore store_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SOURCES_SINGLE_NODE_H_
