// Decides requests by the rules of Kafka's StandardAuthorizer (decision 0033): a super user may do
// everything; else a DENY wins over an ALLOW; a resource that no ACL covers follows the default;
// all else is refused.
//
// Threads: any, but one SetAcls at a time, and AddMetrics before the first request. A decision
// allocates only for its log line, and takes a lock only as a thread's first after SetAcls.
// Borrows: the clock.
// Invariant: a decision sees one whole version of the ACLs.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_AUTHORIZER_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_AUTHORIZER_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/acl_index.h"
#include "engine/broker/security/acl/acl_settings.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/counter.h"
#include "proto/wire/api_key.h"

namespace gyre {

class MetricRegistry;

class Authorizer {
 public:
  Authorizer(AclSettings settings, const Clock& clock);

  // Replaces all ACLs, and warns of doubtful new ones. Cheap when `table` is the present table.
  void SetAcls(std::shared_ptr<const AclTable> table) ABSL_LOCKS_EXCLUDED(mutex_);
  // Rises after each replacement.
  uint64_t acls_version() const { return acls_version_.load(std::memory_order_acquire); }

  // These two count the decision and write its audit line.
  bool Authorize(const AclClient& client, ApiKey api, AclOperation operation,
                 const AclResource& resource);
  // Allowed by IDEMPOTENT_WRITE on the cluster, or by WRITE on any topic.
  bool AuthorizeProducerId(const AclClient& client, ApiKey api);

  // The decision of Authorize without count and audit, for filtering lists.
  bool WouldAuthorize(const AclClient& client, AclOperation operation,
                      const AclResource& resource) const;
  // Returns the allowed ones among OperationsOf(resource.type).
  int32_t AllowedOperations(const AclClient& client, const AclResource& resource) const;

  void AddMetrics(MetricRegistry& metrics);

 private:
  struct Decision {
    bool is_allowed;
    const char* rule;
    const Acl* acl = nullptr;
  };

  // The index, and each ACL in it, stays valid until this thread's next call.
  const AclIndex& CurrentIndex() const ABSL_LOCKS_EXCLUDED(mutex_);
  Decision Decide(const AclIndex& index, const AclClient& client, AclOperation operation,
                  const AclResource& resource) const;
  Decision Judge(const AclMatch& match) const;
  void Audit(const Decision& decision, const AclClient& client, ApiKey api, AclOperation operation,
             const AclResource& resource);
  void WarnAboutNewAcl(const Acl& acl, const AclIndex& before);

  const AclSettings settings_;
  const Clock& clock_;

  mutable Mutex mutex_;
  std::shared_ptr<const AclIndex> index_ ABSL_GUARDED_BY(mutex_);
  // Equals index_.get(). Released by SetAcls; CurrentIndex acquires and only compares the address.
  std::atomic<const AclIndex*> newest_;
  std::atomic<uint64_t> acls_version_{0};
  bool has_loaded_ = false;

  // Chosen by principal, so that one noisy client rarely hides the refusals of another.
  std::array<LogEvery, 16> refusal_logs_;
  LogEvery warning_log_{20};
  Counter allowed_;
  Counter denied_;
  Gauge acl_count_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_AUTHORIZER_H_
