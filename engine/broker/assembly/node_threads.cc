#include "engine/broker/assembly/node_threads.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace gyre {

absl::StatusOr<std::unique_ptr<NodeThreads>> NodeThreads::Make(const BrokerAssemblyOptions& options,
                                                               int32_t fetcher_count,
                                                               BrokerPlatform& platform,
                                                               NodeMetrics& metrics) {
  auto threads = std::make_unique<NodeThreads>();
  for (int32_t i = 0; i <= fetcher_count; ++i) {
    NodeClientOptions client;
    GYRE_ASSIGN_OR_RETURN(client.ring, platform.MakeRing(), "calls to other nodes");
    client.clock = &platform.clock();
    client.node_id = options.broker.config.node_id;
    client.controller_security = options.controller_security;
    client.broker_security = options.broker_security;
    client.metrics = &metrics;
    if (i > 0) client.connector = NodeClientOptions::kForRecords;
    // A report of the in-sync replicas may hold a deleted partition last, beside the heartbeats.
    client.frees_files_in_background = i == 0;
    threads->clients_.push_back(std::make_unique<NodeClient>(std::move(client)));
  }
  return threads;
}

std::vector<NodeThread*> NodeThreads::fetchers() const {
  std::vector<NodeThread*> fetchers;
  for (size_t i = 1; i < clients_.size(); ++i) fetchers.push_back(clients_[i].get());
  return fetchers;
}

absl::Status NodeThreads::Start(ThreadFactory& factory) {
  for (size_t i = 0; i < clients_.size(); ++i) {
    const std::string name = i == 0 ? "nodes" : absl::StrCat("fetcher-", i - 1);
    GYRE_ASSIGN_OR_RETURN(std::unique_ptr<RunningThread> thread,
                          factory.Start(name, *clients_[i], *clients_[i]));
    threads_.push_back(std::move(thread));
  }
  return absl::OkStatus();
}

}  // namespace gyre
