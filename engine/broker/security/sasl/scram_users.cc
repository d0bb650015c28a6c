#include "engine/broker/security/sasl/scram_users.h"

#include <algorithm>

namespace gyre {

void ScramUsers::Set(std::shared_ptr<const ScramTable> table) {
  const std::shared_ptr<const Snapshot> previous = Current();
  if (table == previous->table) return;
  auto next = std::make_shared<Snapshot>();
  for (const auto& [user, credential] : *table) {
    next->looks[static_cast<ScramHash>(user.mechanism)].emplace_back(
        credential.iterations, SaltShape::Of(credential.salt));
  }
  for (auto& [hash, looks] : next->looks) std::sort(looks.begin(), looks.end());
  next->table = std::move(table);
  MutexLock lock(mutex_);
  snapshot_ = std::move(next);
}

ScramUsers::Found ScramUsers::Find(ScramHash hash, const std::string& name) const {
  const std::shared_ptr<const Snapshot> snapshot = Current();
  // Known names pay for a decoy too, so that both answers take equally long.
  Found found{MakeDecoy(*snapshot, hash, name)};
  const auto stored = snapshot->table->find(ScramUser{name, static_cast<int8_t>(hash)});
  if (stored != snapshot->table->end()) found = {stored->second, true};
  return found;
}

std::shared_ptr<const ScramUsers::Snapshot> ScramUsers::Current() const {
  MutexLock lock(mutex_);
  return snapshot_;
}

StoredScramCredential ScramUsers::MakeDecoy(const Snapshot& snapshot, ScramHash hash,
                                            const std::string& name) const {
  const std::string seed = Hmac(hash, decoy_key_, name);
  Look look{kMinScramIterations, SaltShape()};
  if (const auto looks = snapshot.looks.find(hash); looks != snapshot.looks.end()) {
    const size_t fraction = static_cast<uint8_t>(seed[0]) << 8 | static_cast<uint8_t>(seed[1]);
    look = looks->second[(fraction * looks->second.size()) >> 16];
  }
  return {.salt = look.second.MakeSalt(seed),
          .stored_key = seed,
          .server_key = seed,
          .iterations = look.first};
}

}  // namespace gyre
