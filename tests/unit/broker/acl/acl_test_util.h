// A broker with an authorizer, and short ways to write ACLs and to watch their effects.
#ifndef GYRE_TESTS_UNIT_BROKER_ACL_ACL_TEST_UTIL_H_
#define GYRE_TESTS_UNIT_BROKER_ACL_ACL_TEST_UTIL_H_

#include <sys/prctl.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/network/request/login.h"
#include "gtest/gtest.h"
#include "proto/create_acls.h"
#include "proto/delete_acls.h"
#include "proto/fetch.h"
#include "proto/wire/error_code.h"
#include "tests/integration/counting_allocator.h"
#include "tests/unit/base/log_text.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {

inline constexpr char kAdmin[] = "User:admin";
inline constexpr char kAlice[] = "User:alice";
inline constexpr char kBob[] = "User:bob";

inline Acl Allow(AclOperation operation, const AclResource& resource,
                 std::string principal = kAlice, std::string host = "*") {
  return {resource.type,        std::string(resource.name),
          AclPattern::kLiteral, std::move(principal),
          std::move(host),      operation,
          AclPermission::kAllow};
}
inline Acl Deny(AclOperation operation, const AclResource& resource, std::string principal = kAlice,
                std::string host = "*") {
  Acl acl = Allow(operation, resource, std::move(principal), std::move(host));
  acl.permission = AclPermission::kDeny;
  return acl;
}
inline Acl Prefixed(Acl acl) {
  acl.pattern = AclPattern::kPrefixed;
  return acl;
}

// The request points into `acls`.
inline proto::CreateAclsRequest CreationOf(const std::vector<Acl>& acls) {
  proto::CreateAclsRequest request;
  for (const Acl& acl : acls) {
    request.creations.push_back({static_cast<int8_t>(acl.resource_type), acl.resource_name,
                                 static_cast<int8_t>(acl.pattern), acl.principal, acl.host,
                                 static_cast<int8_t>(acl.operation),
                                 static_cast<int8_t>(acl.permission)});
  }
  return request;
}

template <typename Filter = proto::DeleteAclsRequest::Filter>
Filter FilterOf(std::optional<absl::string_view> name, AclPattern pattern = AclPattern::kAny,
                AclOperation operation = AclOperation::kAny) {
  return {.resource_type_filter = static_cast<int8_t>(AclResourceType::kAny),
          .resource_name_filter = name,
          .pattern_type_filter = static_cast<int8_t>(pattern),
          .principal_filter = std::nullopt,
          .host_filter = std::nullopt,
          .operation = static_cast<int8_t>(operation),
          .permission_type = static_cast<int8_t>(AclPermission::kAny)};
}

// The errors of a response, at any depth.
using Errors = std::set<ErrorCode>;
template <typename Response>
Errors ErrorsOf(const Response& response) {
  Errors errors;
  ForEachErrorCode(response, [&errors](ErrorCode error) { errors.insert(error); });
  errors.erase(ErrorCode::kNone);
  return errors;
}

// Always 0 under a sanitizer.
template <typename Function>
int64_t AllocationsOf(Function function) {
  prctl(PR_SET_NAME, "processor-test");  // only threads of such names are counted
  testing::AllocationCount count;
  function();
  return count.Stop();
}

// Begins with the topic "t", and with the super user as the client.
class AclBrokerTest : public TopicsTest {
 protected:
  void SetUp() override {
    options.config.security.Set("authorizer.class.name", "StandardAuthorizer");
    options.config.security.Set("super.users", kAdmin);
    TopicsTest::SetUp();
    Become(kAdmin);
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  }
  void Become(std::string principal) {
    session.owned_login = std::make_unique<Login>();
    session.login()->Complete(std::move(principal));
  }
  // Afterwards Alice is the client.
  void AddAcls(const std::vector<Acl>& acls) {
    Become(kAdmin);
    EXPECT_EQ(ErrorsOf(Call(CreationOf(acls), 3)), Errors());
    Become(kAlice);
  }
  Uuid IdOf(absl::string_view topic) { return broker->metadata().Current()->FindTopic(topic)->id; }
  proto::FetchRequest::Topic StartOf(absl::string_view topic) {
    return {topic, IdOf(topic), {{.partition_max_bytes = 1000}}};
  }
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_ACL_ACL_TEST_UTIL_H_
