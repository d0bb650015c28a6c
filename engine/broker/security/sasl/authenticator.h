// The broker's side of SASL: the listeners that demand a login, the SCRAM users, the delegation
// tokens, and the place where failures wait for their answers.
//
// Threads: Start one controlling thread, before any request; the rest any.
// Borrows: clock, timer and lane.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_AUTHENTICATOR_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_AUTHENTICATOR_H_

#include <list>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/broker/controller/metadata_store.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/security/sasl/delegation_tokens.h"
#include "engine/broker/security/sasl/sasl_listener.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/security/sasl/scram_users.h"
#include "engine/concurrent/continuation.h"
#include "engine/metrics/exposition.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/timer/timer.h"

namespace gyre {

// Reads the secret behind the decoys of ScramUsers, or makes and stores a new secret.
// Returns "" and touches no file if no listener offers SCRAM.
absl::StatusOr<std::string> LoadDecoyKey(const SaslSettings& settings,
                                         const DataDirectory& directory);

// Stores the initial users unless the cluster has SCRAM users already; blocks.
absl::Status AddInitialUsers(const SaslSettings& settings, MetadataStore& store);

class Authenticator final : public MetricCollector {
 public:
  Authenticator(std::string decoy_key, DelegationTokenSettings tokens, const Clock& clock,
                Timer& timer, ContinuationLane& lane);

  // Sets the listeners up and logs the warnings; blocks.
  absl::Status Start(const SaslSettings& settings, const MetadataImage& image);
  void OnMetadataPublished(const std::shared_ptr<const MetadataImage>& image);

  // Null if the listener has no SASL.
  SaslListener* FindListener(absl::string_view name);
  const DelegationTokens& delegation_tokens() const { return delegation_tokens_; }
  DelayedOperationPurgatory& delayed_answers() { return delayed_answers_; }

  void Collect(MetricSink& sink) override;

 private:
  const Clock& clock_;
  ScramUsers scram_users_;
  DelegationTokens delegation_tokens_;
  std::list<SaslListener> listeners_;
  DelayedOperationPurgatory delayed_answers_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_AUTHENTICATOR_H_
