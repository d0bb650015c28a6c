#include "tools/load/made_topics.h"

#include <atomic>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/client/sync_client.h"
#include "tools/load/load_ring.h"

namespace gyre::load {
namespace {

absl::Status Remove(const MadeTopic& made) {
  const std::atomic<bool> never{false};
  GYRE_ASSIGN_OR_RETURN(std::unique_ptr<uring::Ring> ring, MakeLoadRing(made.options));
  GYRE_ASSIGN_OR_RETURN(const std::unique_ptr<SyncClient> client,
                        SyncClient::Make(std::move(ring), made.client, Clock::Real(), never));
  absl::Status status;
  for (const NamedAddress& broker : made.brokers) {
    status = RemoveTopic(*client, broker, made.topic);
    if (status.ok()) break;
  }
  return status;
}

}  // namespace

std::vector<std::string> RemoveMadeTopics(const std::vector<MadeTopic>& topics) {
  std::vector<std::string> lines;
  for (const MadeTopic& made : topics) {
    if (made.options.keep_topic == true) continue;
    const std::string subject = absl::StrCat("the new topic ", made.topic.name);
    if (KeepsTopic(made.options)) {
      lines.push_back(
          subject +
          " stays for later runs; with --nokeep_topic a run removes the topic that it makes");
    } else if (const absl::Status status = Remove(made); !status.ok()) {
      lines.push_back(absl::StrCat(subject, " could not be removed (", status.message(),
                                   "); remove it with kafka-topics.sh --delete"));
    }
  }
  return lines;
}

}  // namespace gyre::load
