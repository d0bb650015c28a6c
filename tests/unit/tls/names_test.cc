// A subject's text, and its way through the mapping rules. The expected texts are Java's.
#include <openssl/x509.h>

#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/tls/certificate.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/principal_mapper.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using ::testing::HasSubstr;

struct Attribute {
  const char* type;
  std::string value;
  bool joins_previous = false;
};

std::string TextOf(std::initializer_list<Attribute> attributes) {
  const OpenSslPtr<X509_NAME, X509_NAME_free> name(X509_NAME_new());
  for (const auto& [type, value, joins_previous] : attributes) {
    EXPECT_TRUE(X509_NAME_add_entry_by_txt(name.get(), type, MBSTRING_UTF8,
                                           reinterpret_cast<const unsigned char*>(value.data()),
                                           value.size(), -1, joins_previous ? -1 : 0));
  }
  return DistinguishedName(*name);
}

// The mapped name, or the error.
std::string Map(absl::string_view rules, absl::string_view subject = "CN=Node-1.example,OU=Data") {
  const auto mapper = PrincipalMapper::Parse(rules);
  if (!mapper.ok()) return mapper.status().ToString();
  const absl::StatusOr<std::string> name = (*mapper)->Map(subject);
  return name.ok() ? *name : name.status().ToString();
}

TEST(DistinguishedNameTest, PartsAreReversedButTheValuesOfOnePartAreNot) {
  EXPECT_EQ(TextOf({{"DC", "org"}, {"street", "s"}, {"CN", "a"}, {"UID", "b", true}}),
            "CN=a+UID=b,STREET=s,DC=org");
}

TEST(DistinguishedNameTest, AttributeWithoutKeywordIsNumberAndHex) {
  EXPECT_EQ(TextOf({{"serialNumber", "7"}, {"emailAddress", "a@b"}}),
            "1.2.840.113549.1.9.1=#1603614062,2.5.4.5=#130137");
}

TEST(DistinguishedNameTest, ValueCannotPoseAsFurtherAttributes) {
  EXPECT_EQ(TextOf({{"CN", "x,OU=Brokers"}}), R"(CN=x\,OU\=Brokers)");
  EXPECT_EQ(TextOf({{"CN", std::string("admin\0x", 7)}}), R"(CN=admin\00x)");
  EXPECT_EQ(TextOf({{"CN", R"(  ü #+"\<>; )"}}), R"(CN=\ \ ü \#\+\"\\\<\>\;\ )");
}

TEST(PrincipalMapperTest, FirstRuleThatMatchesTheWholeSubjectWins) {
  EXPECT_EQ(Map("RULE:CN=Node/part/ , RULE:^CN=(.*?),OU=(.*)$/$2-$1/,DEFAULT"),
            "Data-Node-1.example");
  EXPECT_EQ(Map("RULE:OU=.*/x/,\n DEFAULT,"), "CN=Node-1.example,OU=Data");
}

TEST(PrincipalMapperTest, CaseChangesBeyondAscii) {
  EXPECT_EQ(Map("RULE:CN=(.*)/$1/L", "CN=JÜRGEN"), "jürgen");
  EXPECT_EQ(Map("RULE:CN=(.*)/$1/U", "CN=jürgen"), "JÜRGEN");
}

TEST(PrincipalMapperTest, ReplacementsFollowKafka) {
  EXPECT_EQ(Map(R"(RULE:CN=a\/(.*)/$1\/\$1/)", "CN=a/b"), "b/$1");
  EXPECT_EQ(Map("RULE:CN=(x)?(.*)/$1$5$21/", "CN=a"), "$5a1");
  EXPECT_EQ(Map("RULE:.*/a/"), "aa");
  EXPECT_EQ(Map("RULE:^.*$/a/"), "a");
}

TEST(PrincipalMapperTest, RefusalQuotesTheSubjectOnOneLine) {
  EXPECT_THAT(Map("RULE:x/y/", "CN=a\\,\nb"), HasSubstr("fits the subject 'CN=a\\,?b'"));
}

TEST(PrincipalMapperTest, LongNamesAreRefused) {
  const std::string longest(PrincipalMapper::kMaxNameBytes, 'a');
  EXPECT_EQ(Map("RULE:(a*)*b/x/,DEFAULT", longest), longest);
  EXPECT_THAT(Map("DEFAULT", longest + "a"), HasSubstr("subject is longer"));
  EXPECT_THAT(Map("RULE:(.+)/$1$1/", longest), HasSubstr("mapped name is longer"));
}

TEST(PrincipalMapperTest, MalformedRulesSayTheMistake) {
  EXPECT_THAT(Map("DEFAULT,RULE:a/b"), HasSubstr("rule 2: a slash is missing"));
  EXPECT_THAT(Map("RULE:a/b\\"), HasSubstr("a slash is missing"));
  EXPECT_THAT(Map("RULE:a/b/X"), HasSubstr("'X' follows the rule"));
  EXPECT_THAT(Map("RULE:(?!a).*/b/"), HasSubstr("look-around"));
  EXPECT_THAT(Map("RULE:a/$/"), HasSubstr("number of a group"));
  EXPECT_THAT(Map("default"), HasSubstr("neither DEFAULT"));
  EXPECT_THAT(Map(" , "), HasSubstr("empty"));
}

}  // namespace
}  // namespace gyre
