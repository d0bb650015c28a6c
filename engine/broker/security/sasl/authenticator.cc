#include "engine/broker/security/sasl/authenticator.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "engine/sasl/mechanism.h"
#include "engine/sasl/secrets.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kDecoyKeyBytes = 32;

bool OffersScram(const SaslListenerSettings& listener) {
  return absl::c_any_of(listener.mechanisms,
                        [](const auto& each) { return IsScram(each.mechanism); });
}

bool CanAnybodyLogIn(const SaslListener& listener, const ScramTable& users) {
  return absl::c_any_of(listener.offers(), [&](const SaslOffer& offer) {
    if (!IsScram(offer.mechanism)) return true;
    const auto number = static_cast<int8_t>(ScramHashOf(offer.mechanism));
    return absl::c_any_of(users, [&](const auto& user) { return user.first.mechanism == number; });
  });
}

}  // namespace

absl::StatusOr<std::string> LoadDecoyKey(const SaslSettings& settings,
                                         const DataDirectory& directory) {
  if (absl::c_none_of(settings.listeners, OffersScram)) return std::string();
  const std::string path = directory.path() + "/scram-decoy.key";
  absl::StatusOr<std::string> key = directory.file_system().ReadFile(path);
  if (key.ok() ? key->size() != kDecoyKeyBytes : absl::IsNotFound(key.status())) {
    key = SecureRandomBytes(kDecoyKeyBytes);
    GYRE_RETURN_IF_ERROR(directory.file_system().WriteFileAtomically(path, *key));
  }
  // A crash or a restore may have left the file open to others. A file system without modes gets
  // its warning from the metadata store.
  directory.file_system().HideFromOthers(path).IgnoreError();
  return key;
}

absl::Status AddInitialUsers(const SaslSettings& settings, MetadataStore& store) {
  if (settings.initial_users.empty()) return absl::OkStatus();
  std::vector<ScramChange> changes;
  changes.reserve(settings.initial_users.size());
  for (const InitialUser& user : settings.initial_users) {
    changes.push_back({{user.name, static_cast<int8_t>(user.hash)}, user.MakeCredential()});
  }
  GYRE_ASSIGN_OR_RETURN(const bool added, store.AddFirstScramCredentials(changes),
                        "sasl.scram.initial.users");
  LOG(INFO) << (added ? "stored the users of sasl.scram.initial.users"
                      : "SCRAM users exist, so sasl.scram.initial.users has no effect")
            << "; the setting can be removed";
  return absl::OkStatus();
}

Authenticator::Authenticator(std::string decoy_key, DelegationTokenSettings tokens,
                             const Clock& clock, Timer& timer, ContinuationLane& lane)
    : clock_(clock),
      scram_users_(std::move(decoy_key)),
      delegation_tokens_(std::move(tokens), clock),
      delayed_answers_(clock, timer, lane) {}

absl::Status Authenticator::Start(const SaslSettings& settings, const MetadataImage& image) {
  for (const std::string& warning : settings.warnings) LOG(WARNING) << warning;
  for (const SaslListenerSettings& each : settings.listeners) {
    SaslListener& listener =
        listeners_.emplace_back(each, scram_users_, delegation_tokens_, clock_);
    GYRE_RETURN_IF_ERROR(listener.Start(), "listener " + each.name);
    // A member of a cluster has no image yet.
    LOG_IF(WARNING, image.offset() >= 0 && !CanAnybodyLogIn(listener, image.scram_credentials()))
        << "nobody can log in at listener " << each.name
        << ", whose mechanisms have no users; give the first users with sasl.scram.initial.users, "
           "or add users through another listener";
  }
  return absl::OkStatus();
}

void Authenticator::OnMetadataPublished(const std::shared_ptr<const MetadataImage>& image) {
  scram_users_.Set({image, &image->scram_credentials()});
  delegation_tokens_.Set({image, &image->delegation_tokens()});
}

SaslListener* Authenticator::FindListener(absl::string_view name) {
  for (SaslListener& listener : listeners_) {
    if (listener.name() == name) return &listener;
  }
  return nullptr;
}

void Authenticator::Collect(MetricSink& sink) {
  for (const SaslListener& listener : listeners_) listener.Collect(sink);
}

}  // namespace gyre
