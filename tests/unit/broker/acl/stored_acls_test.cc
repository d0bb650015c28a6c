// Creating, listing and deleting ACLs, and the ACLs and warnings of a start.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/security/acl/acl.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/access_control_entry_record.h"
#include "proto/delete_acls.h"
#include "proto/describe_acls.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/acl/acl_test_util.h"

namespace gyre {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using enum AclOperation;

class StoredAclsTest : public AclBrokerTest {
 protected:
  // Each resource that the filter finds, with the number of its ACLs.
  std::string List(std::optional<absl::string_view> name = std::nullopt,
                   AclPattern pattern = AclPattern::kAny, AclOperation operation = kAny) {
    Become(kAdmin);
    std::string text;
    const auto response = Call(FilterOf<proto::DescribeAclsRequest>(name, pattern, operation), 3);
    for (const auto& resource : response.resources) {
      absl::StrAppend(&text, resource.resource_name, ":", resource.acls.size(), " ");
    }
    return text;
  }
  proto::DeleteAclsResponse Remove(std::vector<proto::DeleteAclsRequest::Filter> filters) {
    Become(kAdmin);
    return Call(proto::DeleteAclsRequest{.filters = std::move(filters)}, 3);
  }
  bool MayWrite(const char* principal) {
    Become(principal);
    return Produce("t", MakeBatch("a")).error_code == ErrorCode::kNone;
  }
  // Returns the log of the start.
  std::string RestartWith(const std::string& key, const std::string& value) {
    Crash();
    options.config.security.Set(key, value);
    LogText log;
    EXPECT_TRUE(Open().ok());
    broker->WarnAboutAcls({{.name = listener.bound.listener_name}});
    return log.Take();
  }
};

TEST_F(StoredAclsTest, InvalidAclsAreRefusedOneByOneAndRepeatedAclsAreStoredOnce) {
  const AclResource topic = TopicResource("t");
  for (const Acl& invalid :
       {Allow(kAny, topic), Allow(AclOperation{99}, topic), Allow(kRead, TopicResource("")),
        Allow(kRead, topic, "alice"), Allow(kRead, topic, kAlice, "a.host"),
        Allow(kAlter, {AclResourceType::kCluster, "mine"}),
        Allow(kRead, {AclResourceType{0}, "t"})}) {
    const auto response = Call(CreationOf({invalid, Allow(kRead, topic), Allow(kRead, topic)}), 1);
    EXPECT_EQ(response.results.at(0).error_code, ErrorCode::kInvalidRequest);
    EXPECT_EQ(response.results.at(2).error_code, ErrorCode::kNone);
    EXPECT_EQ(List(), "t:1 ");
  }
}

TEST_F(StoredAclsTest, FiltersSelectByNamePatternAndOperation) {
  AddAcls({Allow(kAll, TopicResource("*")), Prefixed(Allow(kRead, TopicResource("a"))),
           Allow(kRead, TopicResource("ab")), Deny(kWrite, TopicResource("ab")),
           Allow(kRead, TopicResource("b"))});
  EXPECT_EQ(List("ab"), "ab:2 ");
  EXPECT_EQ(List("a", AclPattern::kLiteral), "");
  EXPECT_EQ(List("ab", AclPattern::kMatch), "*:1 a:1 ab:2 ");
  EXPECT_EQ(List("ab", AclPattern::kMatch, kAll), "*:1 ");
  EXPECT_EQ(List("ab", AclPattern{9}), "");
  const auto results =
      Remove({FilterOf("ab"), FilterOf("ab", AclPattern::kMatch), FilterOf("b", AclPattern{0})})
          .filter_results;
  EXPECT_EQ(results.at(0).matching_acls.size(), 2u);
  EXPECT_EQ(results.at(1).matching_acls.size(), 4u);
  EXPECT_EQ(results.at(2).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(List(), "b:1 ");
}

TEST_F(StoredAclsTest, ARequestBeyondTheLimitChangesNothing) {
  const Errors too_large = {ErrorCode::kInvalidRequest};
  AddAcls({Allow(kRead, TopicResource("t")), Allow(kWrite, TopicResource("t"))});
  EXPECT_EQ(ErrorsOf(Remove(std::vector(5001, FilterOf("t")))), too_large);
  EXPECT_EQ(ErrorsOf(Call(CreationOf(std::vector(10'001, Allow(kAll, TopicResource("u")))), 3)),
            too_large);
  EXPECT_EQ(List(), "t:2 ");
}

TEST_F(StoredAclsTest, RemovingOneAclKeepsItsNeighbourThroughACrashAndASnapshot) {
  AddAcls({Allow(kWrite, TopicResource("t")), Allow(kWrite, TopicResource("t"), kBob)});
  auto of_bob = FilterOf("t");
  of_bob.principal_filter = kBob;
  LogText log;
  Remove({of_bob});
  EXPECT_THAT(log.Take(), HasSubstr("audit: User:admin from [::]:0 deleted (ALLOW WRITE on Topic"));
  const int64_t offset = broker->metadata().Current()->offset();
  options.config.metadata_log = {
      .bytes_between_snapshots = 1, .retention_bytes = 0, .segment_bytes = 400};
  for (int life = 0; life < 3; ++life) {
    EXPECT_TRUE(MayWrite(kAlice));
    EXPECT_FALSE(MayWrite(kBob));
    broker->WriteCheckpoints();
    Crash();
    ASSERT_TRUE(Open().ok());
  }
  EXPECT_GT(broker->logs().Find({"__cluster_metadata", 0})->log_start_offset(), offset);
  EXPECT_EQ(List(), "t:1 ");
}

TEST_F(StoredAclsTest, AChangeCountsAndIsAnsweredOnlyWhenDurable) {
  file_io.set_immediate(false);
  const auto creation = Send(CreationOf({Allow(kWrite, TopicResource("t"))}), 3);
  EXPECT_FALSE(creation->answered());
  EXPECT_FALSE(MayWrite(kAlice));
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  EXPECT_TRUE(creation->answered());
  EXPECT_TRUE(MayWrite(kAlice));
}

TEST_F(StoredAclsTest, AnAclThatOnlyKafkaAcceptsIsKeptAndCanBeDeleted) {
  ASSERT_TRUE(Close().ok());
  const proto::AccessControlEntryRecord record{{1, 1}, 2, "t", 3, kAlice, "a.host", 4, 3};
  AppendToMetadataLog(EncodeMetadataRecord(record, 0));
  EXPECT_THAT(RestartWith("allow.everyone.if.no.acl.found", "true"),
              HasSubstr("(ALLOW WRITE on Topic:LITERAL:t for User:alice from a.host) is probably"));
  EXPECT_FALSE(MayWrite(kAlice));
  Remove({FilterOf("t")});
  EXPECT_TRUE(MayWrite(kAlice));
}

TEST_F(StoredAclsTest, TheFirstAclOfAnOpenResourceLocksOthersOutWithAWarning) {
  EXPECT_THAT(RestartWith("allow.everyone.if.no.acl.found", "true"), HasSubstr("open to every"));
  EXPECT_TRUE(MayWrite(kBob));
  LogText log;
  AddAcls({Deny(kRead, TopicResource("t"))});
  EXPECT_THAT(log.Take(), HasSubstr("locks out"));
  EXPECT_FALSE(MayWrite(kBob));
  AddAcls({Deny(kWrite, TopicResource("t"))});
  EXPECT_THAT(log.Take(), Not(HasSubstr("locks out")));
}

TEST_F(StoredAclsTest, WithoutAnAuthorizerStoredAclsGetAWarningAndTheCallsAreDisabled) {
  AddAcls({Deny(kAll, TopicResource("t"))});
  EXPECT_THAT(RestartWith("authorizer.class.name", ""), HasSubstr("ACLs (1) are not enforced"));
  EXPECT_TRUE(MayWrite(kAlice));
  const Errors disabled = {ErrorCode::kSecurityDisabled};
  EXPECT_EQ(ErrorsOf(Call(proto::DescribeAclsRequest(), 3)), disabled);
  EXPECT_EQ(ErrorsOf(Call(CreationOf({Acl()}), 3)), disabled);
  EXPECT_EQ(ErrorsOf(Remove({FilterOf("t")})), disabled);
}

TEST_F(StoredAclsTest, AStartWarnsWhenAllAreRefusedOrASecureListenerAllowsAll) {
  EXPECT_THAT(RestartWith("super.users", "user:admin"), HasSubstr("matches no client"));
  EXPECT_THAT(RestartWith("super.users", ""), HasSubstr("every client will be refused"));
  EXPECT_THAT(RestartWith("authorizer.class.name", ""), Not(HasSubstr("authorizer")));
  EXPECT_THAT(RestartWith("listener.security.protocol.map", "PLAINTEXT:SSL"),
              HasSubstr("has no authorizer"));
}

}  // namespace
}  // namespace gyre
