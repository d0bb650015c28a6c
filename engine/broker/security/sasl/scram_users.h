// Finds the SCRAM credential of a name. An unknown name gets a decoy, so that the exchange goes on
// until the proof fails. A decoy is the same at each attempt, and has the iteration count and the
// salt's shape of some real user.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_USERS_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_USERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/broker/metadata/security_records.h"
#include "engine/broker/security/sasl/salt_shape.h"
#include "engine/concurrent/mutex.h"
#include "engine/sasl/scram.h"

namespace gyre {

class ScramUsers {
 public:
  struct Found {
    StoredScramCredential credential;
    bool exists = false;
  };

  // `decoy_key` is secret and survives restarts; otherwise changing salts would betray the decoys.
  explicit ScramUsers(std::string decoy_key) : decoy_key_(std::move(decoy_key)) {}

  // Cheap if the table is the previous object. One call at a time.
  void Set(std::shared_ptr<const ScramTable> table);
  Found Find(ScramHash hash, const std::string& name) const;

 private:
  using Look = std::pair<int32_t, SaltShape>;  // iterations first
  struct Snapshot {
    std::shared_ptr<const ScramTable> table = std::make_shared<const ScramTable>();
    // One look per user, sorted, so that a new user changes few decoys.
    std::map<ScramHash, std::vector<Look>> looks;
  };

  std::shared_ptr<const Snapshot> Current() const ABSL_LOCKS_EXCLUDED(mutex_);
  StoredScramCredential MakeDecoy(const Snapshot& snapshot, ScramHash hash,
                                  const std::string& name) const;

  const std::string decoy_key_;
  mutable Mutex mutex_;
  std::shared_ptr<const Snapshot> snapshot_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const Snapshot>();
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_USERS_H_
