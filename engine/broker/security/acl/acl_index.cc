#include "engine/broker/security/acl/acl_index.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/string_view.h"

namespace gyre {
namespace {

int32_t OperationsMatchedBy(const Acl& acl) {
  using enum AclOperation;
  if (acl.operation < kAll || acl.operation > kTwoPhaseCommit) return 0;
  if (acl.operation == kAll) return ~0;
  int32_t bits = OperationBits(acl.operation);
  if (acl.permission != AclPermission::kAllow) return bits;
  if ((bits & OperationBits(kRead, kWrite, kDelete, kAlter)) != 0) bits |= OperationBits(kDescribe);
  if (acl.operation == kAlterConfigs) bits |= OperationBits(kDescribeConfigs);
  return bits;
}

}  // namespace

AclIndex::AclIndex(std::shared_ptr<const AclTable> table) : table_(std::move(table)) {
  for (const auto& [id, acl] : *table_) Add(acl);
}

void AclIndex::Add(const Acl& acl) {
  const bool is_prefixed = acl.pattern == AclPattern::kPrefixed;
  if (!is_prefixed && acl.pattern != AclPattern::kLiteral) return;
  Patterns& patterns = by_type_[acl.resource_type];
  if (is_prefixed) patterns.prefix_lengths.insert(acl.resource_name.size());
  ByPrincipal& entries = (is_prefixed ? patterns.prefixed : patterns.literal)[acl.resource_name];
  // Kafka stores host names too. Such an ACL covers its resources, but matches no client.
  const std::optional<AclHost> host = AclHost::Parse(acl.host);
  if (!host.has_value()) return;
  const Entry entry = {&acl, *host, OperationsMatchedBy(acl)};
  entries[acl.principal].push_back(entry);
  if (acl.resource_type == AclResourceType::kTopic && acl.permission == AclPermission::kAllow) {
    topic_allows_[acl.principal].push_back(entry);
  }
}

template <typename Visit>
void AclIndex::ForEachMatch(const ByPrincipal& entries, const AclClient& client,
                            AclOperation operation, Visit visit) {
  for (const absl::string_view principal : {client.principal, kEveryPrincipal}) {
    const auto found = entries.find(principal);
    if (found == entries.end()) continue;
    for (const Entry& entry : found->second) {
      if ((entry.operations & OperationBits(operation)) == 0) continue;
      if (entry.host.Covers(client.peer)) visit(*entry.acl);
    }
  }
}

AclMatch AclIndex::Search(const AclClient& client, AclOperation operation,
                          const AclResource& resource, AclPattern pattern) const {
  AclMatch match;
  const auto of_type = by_type_.find(resource.type);
  if (of_type == by_type_.end()) return match;
  const auto consider = [&](const ByName& names, absl::string_view name) {
    const auto found = names.find(name);
    if (found == names.end()) return;
    match.is_covered = true;
    ForEachMatch(found->second, client, operation, [&match](const Acl& acl) {
      if (!match.Has(AclPermission::kDeny)) match.acl = &acl;
    });
  };
  const Patterns& patterns = of_type->second;
  consider(patterns.literal, kAclWildcard);
  for (const size_t length : patterns.prefix_lengths) {
    if (length > resource.name.size()) break;
    consider(patterns.prefixed, resource.name.substr(0, length));
  }
  if (pattern == AclPattern::kLiteral) consider(patterns.literal, resource.name);
  return match;
}

AclMatch AclIndex::Find(const AclClient& client, AclOperation operation,
                        const AclResource& resource) const {
  return Search(client, operation, resource, AclPattern::kLiteral);
}

AclMatch AclIndex::FindWritableTopic(const AclClient& client) const {
  constexpr AclOperation kWrite = AclOperation::kWrite;
  AclMatch match = Search(client, kWrite, TopicResource(""), AclPattern::kPrefixed);
  ForEachMatch(topic_allows_, client, kWrite, [&](const Acl& allow) {
    if (match.acl != nullptr) return;
    const AclMatch found =
        Search(client, kWrite, TopicResource(allow.resource_name), allow.pattern);
    if (found.Has(AclPermission::kAllow)) match = found;
  });
  return match;
}

}  // namespace gyre
