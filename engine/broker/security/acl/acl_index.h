// One version of the ACLs, arranged for searches that allocate nothing. A search looks up the name,
// "*", and one prefix for each prefix length in use; the ACLs of other names and principals cost
// nothing.
//
// Threads: immutable.
// Owns: a reference to the table, into which all keys and results point.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_INDEX_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/acl_host.h"
#include "engine/network/endpoint.h"

namespace gyre {

struct AclClient {
  absl::string_view principal;
  PeerAddress peer;
};

struct AclMatch {
  // A DENY that matches, else an ALLOW that matches, else null.
  const Acl* acl = nullptr;
  // True if any ACL covers the resource, for any client and operation.
  bool is_covered = false;

  bool Has(AclPermission permission) const {
    return acl != nullptr && acl->permission == permission;
  }
};

class AclIndex {
 public:
  explicit AclIndex(std::shared_ptr<const AclTable> table);

  AclMatch Find(const AclClient& client, AclOperation operation, const AclResource& resource) const;
  // Finds an ALLOW of WRITE on topics that no DENY of the same or a wider pattern cancels. Without
  // such an ACL, the result is that of a topic which only "*" covers.
  AclMatch FindWritableTopic(const AclClient& client) const;

  const AclTable& table() const { return *table_; }

 private:
  struct Entry {
    const Acl* acl;
    AclHost host;
    int32_t operations;  // with the implied ones
  };
  using ByPrincipal = absl::flat_hash_map<absl::string_view, std::vector<Entry>>;
  using ByName = absl::flat_hash_map<absl::string_view, ByPrincipal>;
  struct Patterns {
    ByName literal;
    ByName prefixed;
    std::set<size_t> prefix_lengths;
  };

  void Add(const Acl& acl);
  // With kPrefixed, considers only the ACLs that cover every name with that prefix.
  AclMatch Search(const AclClient& client, AclOperation operation, const AclResource& resource,
                  AclPattern pattern) const;
  template <typename Visit>
  static void ForEachMatch(const ByPrincipal& entries, const AclClient& client,
                           AclOperation operation, Visit visit);

  const std::shared_ptr<const AclTable> table_;
  absl::flat_hash_map<AclResourceType, Patterns> by_type_;
  ByPrincipal topic_allows_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_INDEX_H_
