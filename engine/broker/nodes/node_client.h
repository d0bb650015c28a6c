// The NodeThread of a real or a simulated ring: the body of a thread, and its waiting place.
//
// Threads: Open, PostAfter and Wake any; the rest the thread that runs the body.
// Owns: the ring, and the links together with their holders.  Borrows: the clock and the metrics.
#ifndef GYRE_ENGINE_BROKER_NODES_NODE_CLIENT_H_
#define GYRE_ENGINE_BROKER_NODES_NODE_CLIENT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "engine/base/clock.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/nodes/node_mailbox.h"
#include "engine/broker/nodes/node_metrics.h"
#include "engine/client/client_options.h"
#include "engine/client/host_names.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/network/connector.h"
#include "engine/network/frame_decoder.h"
#include "engine/uring/ring.h"

namespace gyre {

class NodeConnection;

struct NodeClientOptions {
  // For a client that fetches records.
  static constexpr ConnectorOptions kForRecords = {
      .receive_buffer_bytes = 128 << 10, .receive_buffer_count = 16, .kept_frame_bytes = 16 << 20};

  std::unique_ptr<uring::Ring> ring;
  const Clock* clock = nullptr;
  int32_t node_id = -1;
  // Null: plain text without a login.
  std::shared_ptr<const LayerFactory> controller_security;
  std::shared_ptr<const LayerFactory> broker_security;
  NodeMetrics* metrics = nullptr;
  ConnectorOptions connector = {
      .receive_buffer_bytes = 16 << 10, .receive_buffer_count = 16, .kept_frame_bytes = 64 << 10};
  // For a thread that must not block; see fs/file_closer.h.
  bool frees_files_in_background = false;
};

class NodeClient final : public NodeThread,
                         public ThreadBody,
                         public ThreadWaiter,
                         private ConnectorEvents {
 public:
  explicit NodeClient(NodeClientOptions options);
  ~NodeClient() override;

  std::shared_ptr<NodeLink> Open(LinkOptions options) override;
  void PostAfter(int64_t delay_ms, Task task) override;

  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override;
  void OnThreadStart() override;
  void OnThreadStop() override;
  void CheckInvariants() const override;
  void Wait(int64_t now_ns, int64_t deadline_ns) override;
  void Wake() override { options_.ring->Wake(); }

 private:
  void OnConnected(ConnectionHandle connection) override;
  void OnFrame(ConnectionHandle connection, absl::string_view payload) override;
  void OnClosed(ConnectionHandle connection, const absl::Status& why) override;

  bool RunTasks(int64_t now_ns);
  NodeConnection& OwnerOf(ConnectionHandle connection);

  const NodeClientOptions options_;
  const Int32LengthPrefixed decoder_;
  const std::shared_ptr<NodeMailbox> mailbox_;
  HostNames names_;
  std::unique_ptr<Connector> connector_;  // null once the thread has stopped
  Connector& connector_for_links_;        // Open may run beside the stop
  std::vector<std::shared_ptr<NodeConnection>> links_;
  std::vector<NodeMailbox::Posted> taken_;
  std::multimap<int64_t, Task> delayed_;  // by the time at which they are due
  bool had_events_ = false;
  int turns_without_ring_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_NODE_CLIENT_H_
