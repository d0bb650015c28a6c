// The topics that this process created. They are removed after its last run, since the parts of a
// scenario and the steps of a search share them.
//
// Threads: the main thread.
#ifndef GYRE_TOOLS_LOAD_MADE_TOPICS_H_
#define GYRE_TOOLS_LOAD_MADE_TOPICS_H_

#include <string>
#include <vector>

#include "engine/client/admin_calls.h"
#include "engine/client/client_options.h"
#include "engine/client/host_names.h"
#include "tools/load/options.h"

namespace gyre::load {

struct MadeTopic {
  CreatedTopic topic;
  Options options;
  ClientOptions client;
  std::vector<NamedAddress> brokers;
};

// Removes the topics that are not to be kept. Returns a line for each topic that stays without
// --keep_topic.
std::vector<std::string> RemoveMadeTopics(const std::vector<MadeTopic>& topics);

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_MADE_TOPICS_H_
