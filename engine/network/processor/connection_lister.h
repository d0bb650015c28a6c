// Describes a processor's connections for /connections, a few in every turn so that traffic goes
// on.
//
// Threads: owner (the processor).
// Owns: a share of each unfinished list.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_LISTER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_LISTER_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "engine/network/connection/connection_table.h"
#include "engine/network/processor/control_mailbox.h"
#include "engine/network/processor/turn.h"

namespace gyre {

class ConnectionLister {
 public:
  ConnectionLister(const Turn& turn, ConnectionTable& table, int processor_index);

  void Add(std::shared_ptr<ConnectionList> list) { lists_.push_back({std::move(list), 0}); }
  bool HasWork() const { return !lists_.empty(); }
  // Adds some connections to the oldest list. Requires HasWork().
  void Continue();
  // Ends the lists as they are, so that their readers stop waiting.
  void Stop();

 private:
  struct ListUnderWay {
    std::shared_ptr<ConnectionList> list;
    uint32_t next_slot = 0;
  };

  const Turn& turn_;
  ConnectionTable& table_;

  const int processor_index_;
  std::vector<ListUnderWay> lists_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_LISTER_H_
