// The authorizer's decisions, audit lines and settings, without a broker.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/acl_host.h"
#include "engine/broker/security/acl/acl_index.h"
#include "engine/broker/security/acl/acl_settings.h"
#include "engine/broker/security/acl/authorizer.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/endpoint.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/acl/acl_test_util.h"

namespace gyre {
namespace {

using ::testing::HasSubstr;
using enum AclOperation;

PeerAddress Peer(const std::string& host) {
  return PeerAddress::Of(*ToSocketAddress({"", host, 7}));
}

std::shared_ptr<const AclTable> TableOf(const std::vector<Acl>& acls) {
  auto table = std::make_shared<AclTable>();
  for (const Acl& acl : acls) table->emplace(Uuid{1, table->size()}, acl);
  return table;
}

class AuthorizerTest : public ::testing::Test {
 protected:
  void Add(const Acl& acl) {
    acls.push_back(acl);
    authorizer.SetAcls(TableOf(acls));
  }
  bool MayRead(absl::string_view topic) {
    return authorizer.Authorize(client, ApiKey::kFetch, kRead, TopicResource(topic));
  }

  ManualClock clock{0, 0};
  MetricRegistry metrics;
  Authorizer authorizer{{.super_users = {kAdmin}}, clock};
  AclClient client{kAlice, Peer("10.0.0.5")};
  std::vector<Acl> acls;
};

TEST_F(AuthorizerTest, ADenyWinsForItsOwnOperationAndASuperUserWinsOverAll) {
  const auto allowed = [this] {
    return authorizer.AllowedOperations(client, TopicResource("pay-1"));
  };
  Add(Prefixed(Allow(kRead, TopicResource("pay-"))));
  EXPECT_EQ(allowed(), OperationBits(kRead, kDescribe));
  Add(Deny(kRead, TopicResource("pay-1"), "User:*"));
  EXPECT_EQ(allowed(), OperationBits(kDescribe));
  Add(Allow(kAll, TopicResource("*")));
  EXPECT_EQ(allowed(), 3576 - OperationBits(kRead));
  Add(Deny(kAll, TopicResource("*"), "User:*", "10.0.0.0/8"));
  EXPECT_EQ(allowed(), 0);
  client.principal = kAdmin;
  EXPECT_EQ(allowed(), 3576);
}

TEST_F(AuthorizerTest, NestedPrefixesCoverExactlyTheirNamesAndTheirPrincipalType) {
  Add(Prefixed(Allow(kRead, TopicResource("a"))));
  Add(Prefixed(Deny(kRead, TopicResource("ab"))));
  Add(Prefixed(Allow(kRead, TopicResource("abc"))));
  Add(Prefixed(Allow(kRead, TopicResource("*"))));
  for (const char* name : {"a", "aab", "ac"}) EXPECT_TRUE(MayRead(name)) << name;
  for (const char* name : {"", "ab", "abc", "abd", "ba", "A"}) EXPECT_FALSE(MayRead(name)) << name;
  client.principal = "Group:alice";
  EXPECT_FALSE(MayRead("a"));
}

// Kafka's rules, read off the list of ACLs for each question.
struct SlowAuthorizer {
  static bool Fits(const Acl& acl, AclOperation asked) {
    const AclOperation own = acl.operation;
    if (own == kAll || own == asked) return true;
    if (acl.permission == AclPermission::kDeny) return false;
    if (asked == kDescribeConfigs) return own == kAlterConfigs;
    return asked == kDescribe && (own == kRead || own == kWrite || own == kDelete || own == kAlter);
  }
  bool Allows(AclOperation operation, const AclResource& resource) const {
    bool is_covered = false;
    bool is_allowed = false;
    for (const Acl& acl : acls) {
      const bool covers = acl.pattern == AclPattern::kPrefixed
                              ? absl::StartsWith(resource.name, acl.resource_name)
                              : acl.resource_name == "*" || acl.resource_name == resource.name;
      if (acl.resource_type != resource.type || !covers) continue;
      is_covered = true;
      if (acl.principal != principal && acl.principal != "User:*") continue;
      if ((acl.host != "*" && acl.host != "10.0.0.5") || !Fits(acl, operation)) continue;
      if (acl.permission == AclPermission::kDeny) return false;
      is_allowed = true;
    }
    return is_covered ? is_allowed : is_open;
  }
  // No pattern has a "z", so these names stand for all names.
  bool AllowsAnyWrite() const {
    const auto writes = [this](const std::string& name) {
      return Allows(kWrite, TopicResource(name));
    };
    return writes("z") || std::ranges::any_of(acls, [&](const Acl& acl) {
             return writes(acl.resource_name) || writes(acl.resource_name + "z");
           });
  }

  bool is_open;
  std::string principal;
  std::vector<Acl> acls;
};

template <typename T>
T Pick(Random& random, std::initializer_list<T> choices) {
  return choices.begin()[random.Below(choices.size())];
}

Acl RandomAcl(Random& random) {
  return {random.OneIn(4) ? AclResourceType::kGroup : AclResourceType::kTopic,
          Pick(random, {"*", "a", "ab", "abc", "abd", "b", "ba"}),
          Pick(random, {AclPattern::kLiteral, AclPattern::kPrefixed}),
          Pick(random, {kAlice, kBob, "User:*", "Group:alice", "Group:*"}),
          Pick(random, {"*", "*", "10.0.0.5", "10.0.0.6", "a.host"}),
          Pick(random, {kAll, kRead, kWrite, kCreate, kDelete, kAlter, kDescribe, kAlterConfigs,
                        kDescribeConfigs}),
          random.OneIn(3) ? AclPermission::kDeny : AclPermission::kAllow};
}

TEST_F(AuthorizerTest, DecisionsEqualASlowReferenceWhileAclsComeAndGo) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    SlowAuthorizer slow{.is_open = random.OneIn(2)};
    Authorizer fast({.allows_without_acl = slow.is_open}, clock);
    for (int step = 0; step < 100; ++step) {
      slow.acls.push_back(RandomAcl(random));
      std::erase_if(slow.acls, [&](const Acl&) { return random.OneIn(2 * seed); });
      std::vector<Acl> all = slow.acls;
      all.push_back(Allow(kAll, kClusterResource, kAdmin));  // leaves producer ids to the topics
      fast.SetAcls(TableOf(all));
      for (int question = 0; question < 20; ++question) {
        const Acl asked = RandomAcl(random);
        const AclResource resource = {asked.resource_type, asked.resource_name};
        slow.principal = asked.principal;
        client.principal = slow.principal;
        ASSERT_EQ(fast.WouldAuthorize(client, asked.operation, resource),
                  slow.Allows(asked.operation, resource));
      }
      ASSERT_EQ(fast.AuthorizeProducerId(client, ApiKey::kInitProducerId), slow.AllowsAnyWrite());
    }
  }
}

TEST_F(AuthorizerTest, NoDecisionSeesHalfOfAChange) {
  std::atomic<bool> is_done = false;
  std::thread reader([&] {
    while (!is_done) ASSERT_FALSE(MayRead("t"));
    EXPECT_TRUE(MayRead("other"));
  });
  for (int i = 0; i < 300; ++i) {
    authorizer.SetAcls(TableOf({}));
    authorizer.SetAcls(
        TableOf({Allow(kRead, TopicResource("*")), Deny(kRead, TopicResource("t"))}));
  }
  is_done = true;
  reader.join();
}

TEST_F(AuthorizerTest, DecisionsAllocateNothing) {
  authorizer.AddMetrics(metrics);
  client.principal = "User:with-a-name-too-long-for-a-short-string";
  Add(Prefixed(Allow(kRead, TopicResource("a-topic-with-a-long"), "User:*", "10.0.0.0/8")));
  const auto decide = [this] {
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(MayRead("a-topic-with-a-long-name") && !MayRead("b"));
  };
  decide();  // uses up the audit lines
  EXPECT_EQ(AllocationsOf(decide), 0);
}

TEST_F(AuthorizerTest, RefusalsAreLoggedWithinALimitAndAllAreCounted) {
  Add(Prefixed(Deny(kAll, TopicResource("a"))));
  authorizer.AddMetrics(metrics);
  Add(Allow(kRead, TopicResource("t")));
  LogText log;
  MayRead("t");
  MayRead("a\nb");
  EXPECT_EQ(log.Take(),
            "audit: denied READ on Topic:LITERAL:a\\nb for User:alice from 10.0.0.5:7 in Fetch: by "
            "the ACL (DENY ALL on Topic:PREFIXED:a for User:alice from *)\n");
  for (int i = 0; i < 99; ++i) MayRead("b");
  EXPECT_EQ(std::ranges::count(log.Take(), '\n'), 4);
  clock.AdvanceMs(10'000);
  MayRead("b");
  EXPECT_THAT(log.Take(), HasSubstr("no ACL covers the resource (95 similar lines held back)"));
  EXPECT_EQ(metrics.Value("gyre_authorizations_total", "result=\"denied\""), 101);
  EXPECT_EQ(metrics.Value("gyre_authorizations_total", "result=\"allowed\""), 1);
  EXPECT_EQ(metrics.Value("gyre_acls"), 2);
}

TEST_F(AuthorizerTest, EachUselessAclGetsOneWarning) {
  LogText log;
  for (const Acl& acl :
       {Allow(kRead, TopicResource("pay-*")), Allow(kWrite, GroupResource("g")),
        Prefixed(Allow(kRead, GroupResource("*"))), Allow(kRead, TopicResource("t"), "user:alice"),
        Deny(kRead, TopicResource("t"), kAlice, "a.host")}) {
    Add(acl);
    EXPECT_THAT(log.Take(), HasSubstr("is probably a mistake"));
  }
  Add(Allow(kRead, TopicResource("t")));
  EXPECT_EQ(log.Take(), "");
}

TEST(AclHostTest, AddressesAreComparedAsNumbersWithinTheirFamily) {
  const struct {
    const char* host;
    const char* inside;
    const char* outside;
  } cases[] = {
      {"::1", "::1", "127.0.0.1"},
      {"0:0:0:0:0:0:0:1", "::1", "::2"},
      {"::ffff:10.0.0.5", "10.0.0.5", "10.0.0.4"},
      {"10.0.16.0/20", "10.0.31.255", "10.0.32.0"},
      {"0.0.0.0/0", "::ffff:10.1.2.3", "::1"},
      {"::/0", "::1", "10.0.0.5"},
      {"fe80::1/128", "fe80::1%lo", "fe80::2%lo"},
  };
  for (const auto& [text, inside, outside] : cases) {
    const std::optional<AclHost> host = AclHost::Parse(text);
    EXPECT_TRUE(host && host->Covers(Peer(inside)) && !host->Covers(Peer(outside))) << text;
  }
  for (const char* text : {"", "localhost", "10.0.0", "10.*", "10.0.0.0/33", "10.0.0.0/", "/8",
                           "::/129", "::/-1", "::/1/1", "::/ 1"}) {
    EXPECT_FALSE(AclHost::Parse(text).has_value()) << text;
  }
}

TEST(AclSettingsTest, SuperUsersAreSplitAtSemicolonsOnly) {
  SecuritySettings settings;
  settings.Set("super.users", "User:CN=a,O=b ; User:c;");
  EXPECT_THAT(ReadAclSettings(settings)->super_users,
              ::testing::ElementsAre("User:CN=a,O=b", "User:c"));
}

TEST(AclSettingsTest, ARefusedSettingNamesItsFix) {
  const char* const cases[][3] = {
      {"super.users", "User:a,User:b", "separate principals by ;"},
      {"super.users", "admin", "write User:"},
      {"authorizer.class.name", "com.example.Own", "StandardAuthorizer"},
      {"allow.everyone.if.no.acl.found", "maybe", "true or false"},
  };
  for (const auto& [key, value, fix] : cases) {
    SecuritySettings settings;
    settings.Set(key, value);
    EXPECT_THAT(CheckAclSettings(settings).ToString(), HasSubstr(fix));
  }
}

}  // namespace
}  // namespace gyre
