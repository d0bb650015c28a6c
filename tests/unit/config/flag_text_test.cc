// A flag as people type it: what an editor changed about it is undone, and what would be one odd
// value is refused.
#include "engine/config/flag_text.h"

#include <string>

#include "absl/strings/match.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

bool IsFlagOfTest(absl::string_view name) { return name == "place" || name == "size"; }

TEST(FlagTextTest, ALineIsReadAsItIsMeant) {
  const std::pair<const char*, const char*> cases[] = {
      {"--place=/x", "/x"},
      {" --place=/x \t", "/x"},
      {"--place= /x", "/x"},
      {"--place=\"/x\"", "/x"},
      {"--place='/x'  # the place", "/x"},
      {"--place=“/x”", "/x"},
      {"--place=„/x“", "/x"},
      {"--place=‘/x’", "/x"},
      {"--place=\"/x #1\" # a comment", "/x #1"},
      {"--place=/x#1", "/x#1"},
      {"--place=/x\u00a0", "/x"},
      {"\ufeff--place=/x", "/x"},
      {"--place=/o'brien's", "/o'brien's"},
      {"--place=/my data", "/my data"},
      {"--place=/a - b", "/a - b"},
      {"--place=A.size=3,B.size=4", "A.size=3,B.size=4"},
      {"–place=/x", "/x"},
      {"—place=/x", "/x"},
      {"––place=/x", "/x"},
      {"--place=−1", "-1"},
      {"--place=", ""},
      {"--place= # nothing", ""},
      {"--place=\"\"", ""},
  };
  for (const auto& [line, value] : cases) {
    const absl::StatusOr<FlagLine> flag = ParseFlagLine(line, IsFlagOfTest);
    ASSERT_TRUE(flag.ok()) << flag.status();
    EXPECT_EQ(flag->name, "place") << line;
    EXPECT_EQ(flag->value, value) << line;
    EXPECT_TRUE(flag->is_dashed && flag->has_equals && !flag->is_spaced) << line;
  }
}

TEST(FlagTextTest, AnotherFormIsTold) {
  EXPECT_TRUE(ParseFlagLine(" ", IsFlagOfTest)->is_blank);
  EXPECT_TRUE(ParseFlagLine(" # --place=/x", IsFlagOfTest)->is_blank);
  const FlagLine alone = *ParseFlagLine("--place # a comment", IsFlagOfTest);
  EXPECT_EQ(alone.name, "place");
  EXPECT_FALSE(alone.value.has_value());
  const FlagLine spaced = *ParseFlagLine("place = /x", IsFlagOfTest);
  EXPECT_TRUE(!spaced.is_dashed && spaced.has_equals && spaced.is_spaced);
  EXPECT_EQ(spaced.value, "/x");
  for (const char* line : {"place: /x", "place /x"}) {
    const FlagLine other = *ParseFlagLine(line, IsFlagOfTest);
    EXPECT_EQ(other.name, "place") << line;
    EXPECT_EQ(other.value, "/x") << line;
    EXPECT_FALSE(other.has_equals) << line;
  }
}

TEST(FlagTextTest, WhatWouldBeOneOddValueIsRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"/x --size=3", "--size needs a line of its own in a file"},
      {"/x --other", "--other needs a line"},
      {"/x -size=3", "--size needs a line"},
      {"/x –size=3", "--size needs a line"},
      {"/x size=3", "--size needs a line"},
      {"/x, --size=3", "--size needs a line"},
      {"/x;--size=3", "--size needs a line"},
      {"\"/x --size=3\"", "--size needs a line"},
      {"\"/x", "quotation marks"},
      {"/x\"", "quotation marks"},
      {"'/x\"", "quotation marks"},
      {"\"/x\",\"/y\"", "quotation marks"},
      {"\"'/x'\"", "quotation marks"},
      {"\"", "quotation marks"},
      {"/x \\", "without a \\ at its end"},
  };
  for (const auto& [value, words] : cases) {
    const absl::Status status = ValueAsMeant("place", value, IsFlagOfTest).status();
    EXPECT_TRUE(absl::StartsWith(status.message(), "--place=")) << status;
    EXPECT_TRUE(absl::StrContains(status.message(), words)) << value << ": " << status;
  }
  const absl::Status latin = ParseFlagLine("--place=/gr\xf6\xdf", IsFlagOfTest).status();
  EXPECT_TRUE(absl::StrContains(latin.message(), "is not UTF-8")) << latin;
  EXPECT_TRUE(ParseFlagLine("# gr\xf6\xdf", IsFlagOfTest)->is_blank);
}

}  // namespace
}  // namespace gyre
