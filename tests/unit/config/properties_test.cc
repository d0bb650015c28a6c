// Properties files are read as Java reads them, however an editor saved them.
#include "engine/config/properties.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

std::string Parsed(const std::string& text) {
  const auto properties = ParseProperties(text);
  if (!properties.ok()) return std::string(properties.status().message());
  std::string all;
  for (const Property& p : *properties)
    absl::StrAppend(&all, p.line, "[", p.key, "|", p.value, "]");
  return all;
}

TEST(PropertiesTest, SeparatorsSpacesAndLineEndsDoNotMatter) {
  for (const char* text : {"k=v", "k:v", "k v", " k\t= v \r\n", "k : v\r", "\ufeffk=v\n",
                           "\u00a0k\u00a0=\u00a0v", "k=\\\r\n  v", "k=v\\"}) {
    EXPECT_EQ(Parsed(text), "1[k|v]") << text;
  }
  EXPECT_EQ(Parsed("a=1\rb==2\nc"), "1[a|1]2[b|=2]3[c|]");
}

TEST(PropertiesTest, OnlyAWholeLineIsACommentAndNoCommentContinues) {
  EXPECT_EQ(Parsed("# a\\\nk=v # w\n ! b\nm=1,\\\n #2"), "2[k|v # w]4[m|1,#2]");
}

TEST(PropertiesTest, EscapesAreThoseOfJava) {
  EXPECT_EQ(Parsed("a\\=\\ b=x\\ny\\:\\\\\nc=\\u00e9\\ud83d\\ude00"), "1[a= b|x\ny:\\]2[c|é😀]");
}

TEST(PropertiesTest, Latin1AndUtf8GiveTheSameValue) {
  EXPECT_EQ(Parsed("k=caf\xe9\nk=café"), "1[k|café]2[k|café]");
}

TEST(PropertiesTest, AnErrorNamesTheLineButNotTheValue) {
  for (const char* end : {"\\users", "\\u12", "\\ud83d", "\\ude00", "\\ \nrest"}) {
    const std::string error = Parsed(absl::StrCat("a=1\nk=S3CRET", end));
    EXPECT_TRUE(absl::StartsWith(error, "line 2: ")) << error;
    EXPECT_FALSE(absl::StrContains(error, "S3CRET")) << error;
  }
}

TEST(PropertiesTest, AnEndlessFileIsRefused) {
  EXPECT_TRUE(absl::StrContains(ReadProperties("/dev/zero").status().message(), "more than"));
}

}  // namespace
}  // namespace gyre
