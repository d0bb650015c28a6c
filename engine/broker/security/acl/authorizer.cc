#include "engine/broker/security/acl/authorizer.h"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl_checks.h"
#include "engine/broker/security/acl/acl_text.h"
#include "engine/metrics/exposition.h"
#include "engine/metrics/metric_registry.h"
#include "glog/logging.h"

namespace gyre {

Authorizer::Authorizer(AclSettings settings, const Clock& clock)
    : settings_(std::move(settings)),
      clock_(clock),
      index_(std::make_shared<const AclIndex>(std::make_shared<const AclTable>())),
      newest_(index_.get()) {}

const AclIndex& Authorizer::CurrentIndex() const {
  // The thread's reference keeps the index alive, so no other index can have the same address.
  thread_local std::shared_ptr<const AclIndex> held;
  if (held.get() != newest_.load(std::memory_order_acquire)) [[unlikely]] {
    held.reset();  // may free an index, which must not happen under the lock
    MutexLock lock(mutex_);
    held = index_;
  }
  return *held;
}

void Authorizer::SetAcls(std::shared_ptr<const AclTable> table) {
  const AclIndex& before = CurrentIndex();
  if (&before.table() == table.get()) return;
  for (const auto& [id, acl] : *table) {
    if (!before.table().contains(id)) WarnAboutNewAcl(acl, before);
  }
  has_loaded_ = true;
  acl_count_.Add(std::ssize(*table) - std::ssize(before.table()));
  auto index = std::make_shared<const AclIndex>(std::move(table));
  MutexLock lock(mutex_);
  index_.swap(index);
  newest_.store(index_.get(), std::memory_order_release);
  acls_version_.fetch_add(1, std::memory_order_release);
}

void Authorizer::WarnAboutNewAcl(const Acl& acl, const AclIndex& before) {
  const auto warn = [&](absl::string_view effect, absl::string_view why) {
    if (uint64_t held_back = 0; warning_log_.TryTake(clock_.NowNs(), &held_back)) {
      LOG(WARNING) << "the ACL " << AclText(acl) << effect << why << HeldBackSuffix(held_back);
    }
  };
  if (const char* why = WhyAclIsUseless(acl)) warn(" is probably a mistake. ", why);
  if (!settings_.allows_without_acl || !has_loaded_) return;
  if (before.Find({}, AclOperation::kAll, {acl.resource_type, acl.resource_name}).is_covered)
    return;
  warn(" locks out every client without an ALLOW: ",
       "allow.everyone.if.no.acl.found applies only to resources that no ACL covers");
}

Authorizer::Decision Authorizer::Judge(const AclMatch& match) const {
  if (match.acl != nullptr) return {match.Has(AclPermission::kAllow), "by the ACL ", match.acl};
  if (match.is_covered) return {false, "no ACL allows the operation"};
  return {settings_.allows_without_acl, "no ACL covers the resource"};
}

Authorizer::Decision Authorizer::Decide(const AclIndex& index, const AclClient& client,
                                        AclOperation operation, const AclResource& resource) const {
  if (settings_.super_users.contains(client.principal)) return {true, "a super user"};
  return Judge(index.Find(client, operation, resource));
}

void Authorizer::Audit(const Decision& decision, const AclClient& client, ApiKey api,
                       AclOperation operation, const AclResource& resource) {
  const auto line = [&] {
    return absl::StrCat("audit: ", decision.is_allowed ? "allowed " : "denied ",
                        AclOperationText(operation), " on ", AclResourceText(resource), " for ",
                        AclNameText(client.principal), " from ", client.peer.ToString(), " in ",
                        ApiKeyName(api), ": ", decision.rule,
                        decision.acl == nullptr ? "" : AclText(*decision.acl));
  };
  if (decision.is_allowed) {
    allowed_.Increment();
    VLOG(1) << line();
    return;
  }
  denied_.Increment();
  const size_t log = absl::Hash<absl::string_view>()(client.principal) % refusal_logs_.size();
  if (uint64_t held_back = 0; refusal_logs_[log].TryTake(clock_.NowNs(), &held_back)) {
    LOG(INFO) << line() << HeldBackSuffix(held_back);
  }
}

bool Authorizer::Authorize(const AclClient& client, ApiKey api, AclOperation operation,
                           const AclResource& resource) {
  const Decision decision = Decide(CurrentIndex(), client, operation, resource);
  Audit(decision, client, api, operation, resource);
  return decision.is_allowed;
}

bool Authorizer::AuthorizeProducerId(const AclClient& client, ApiKey api) {
  const AclIndex& index = CurrentIndex();
  Decision decision = Decide(index, client, AclOperation::kIdempotentWrite, kClusterResource);
  if (!decision.is_allowed) decision = Judge(index.FindWritableTopic(client));
  if (!decision.is_allowed) decision = {false, "the client may not WRITE to any topic either"};
  Audit(decision, client, api, AclOperation::kIdempotentWrite, kClusterResource);
  return decision.is_allowed;
}

bool Authorizer::WouldAuthorize(const AclClient& client, AclOperation operation,
                                const AclResource& resource) const {
  return Decide(CurrentIndex(), client, operation, resource).is_allowed;
}

int32_t Authorizer::AllowedOperations(const AclClient& client, const AclResource& resource) const {
  const AclIndex& index = CurrentIndex();
  int32_t allowed = 0;
  for (auto left = static_cast<uint32_t>(OperationsOf(resource.type)); left != 0;
       left &= left - 1) {
    const auto operation = static_cast<AclOperation>(std::countr_zero(left));
    if (Decide(index, client, operation, resource).is_allowed) allowed |= OperationBits(operation);
  }
  return allowed;
}

void Authorizer::AddMetrics(MetricRegistry& metrics) {
  const auto add = [&metrics](absl::string_view result) {
    return metrics.AddCounter("gyre_authorizations_total",
                              "Decisions on the resources that requests named.",
                              MetricLabel("result", result));
  };
  allowed_ = add("allowed");
  denied_ = add("denied");
  acl_count_ = metrics.AddGauge("gyre_acls", "ACLs that the authorizer enforces.");
  acl_count_.Add(std::ssize(CurrentIndex().table()));
}

}  // namespace gyre
