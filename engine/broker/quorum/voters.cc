#include "engine/broker/quorum/voters.h"

#include <string>

#include "absl/strings/match.h"
#include "engine/broker/metadata/control_record.h"
#include "proto/leader_change_message.h"
#include "proto/voters_record.h"

namespace gyre {

QuorumVoters ReadVoters(const MetadataReplayer& replayer, absl::string_view listener_name) {
  QuorumVoters voters;
  const auto election = DecodeControlValue<proto::LeaderChangeMessage>(replayer.leader_change());
  if (election.has_value()) {
    voters.leader_id = election->leader_id;
    for (const auto& voter : election->voters) voters.ids.insert(voter.voter_id);
  }
  const auto stored = replayer.quorum_records().find(MetadataControl::kVoters);
  if (stored == replayer.quorum_records().end()) return voters;
  const auto record = DecodeControlValue<proto::VotersRecord>(stored->second);
  if (!record.has_value()) return voters;
  // The set may have changed since the election.
  voters.ids.clear();
  for (const auto& voter : record->voters) {
    voters.ids.insert(voter.voter_id);
    for (const auto& endpoint : voter.endpoints) {
      if (!absl::EqualsIgnoreCase(endpoint.name, listener_name)) continue;
      voters.endpoints.push_back({voter.voter_id, std::string(endpoint.host), endpoint.port});
    }
  }
  return voters;
}

}  // namespace gyre
