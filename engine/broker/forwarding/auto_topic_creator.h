// Asks the active controller for the topics that are created on first use. Clients ask for a
// missing topic many times a second, so a name has one creation under way, and then rests briefly.
//
// Threads: any, without blocking. Answers arrive on the NodeThread.
// Borrows: the arguments of its constructor.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_AUTO_TOPIC_CREATOR_H_
#define GYRE_ENGINE_BROKER_FORWARDING_AUTO_TOPIC_CREATOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/controller/creation_attempts.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

namespace proto {
struct CreateTopicsResponse;
}  // namespace proto

class AutoTopicCreator {
 public:
  // Further topics of clients are created when the clients ask again.
  static constexpr size_t kMaxBusyNames = 1000;
  static constexpr int64_t kRestMs = 1000;

  AutoTopicCreator(const Clock& clock, const MetadataCache& metadata, NodeThread& nodes,
                   NodeLink& link, Forwarder& forwarder, CreationAttempts& attempts)
      : clock_(clock),
        metadata_(metadata),
        nodes_(nodes),
        link_(link),
        forwarder_(forwarder),
        attempts_(attempts) {}

  // An error says why the topic cannot be created now, or why the last attempt failed.
  absl::Status CreateInternal(const NewTopic& topic) ABSL_LOCKS_EXCLUDED(mutex_);
  void CreateFor(Requester client, std::vector<NewTopic> topics) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Status CheckLiveBrokers(const NewTopic& topic) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnAnswer(std::vector<std::string> names,
                const absl::StatusOr<proto::CreateTopicsResponse>& answer)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Counts and logs a failure, and returns the error for clients.
  absl::Status Report(absl::string_view name, absl::string_view why)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  const MetadataCache& metadata_;
  NodeThread& nodes_;
  NodeLink& link_;
  Forwarder& forwarder_;
  CreationAttempts& attempts_;
  LogEvery failure_log_{2};

  Mutex mutex_;
  std::set<std::string> busy_names_ ABSL_GUARDED_BY(mutex_);
  // The last outcome for each internal topic that CreateInternal has seen.
  std::map<std::string, absl::Status> internal_outcomes_ ABSL_GUARDED_BY(mutex_);
  int64_t failure_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_AUTO_TOPIC_CREATOR_H_
