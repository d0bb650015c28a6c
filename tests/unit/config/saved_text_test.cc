// Text files come as editors of all systems save them; their lines are the same.
#include "engine/config/saved_text.h"

#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using Lines = std::vector<std::string>;

std::string Utf16(absl::string_view text, bool big_endian) {
  std::string wide;
  for (const char c : text) wide += big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return wide;
}

TEST(SavedTextTest, LineEndsAndAByteOrderMarkAreNoPartOfALine) {
  const Lines lines = {"one", "", " two "};
  for (const char* text : {"one\n\n two \n", "one\n\n two ", "one\r\n\r\n two \r\n",
                           "one\r\r two \r", "\xef\xbb\xbfone\r\n\r\n two "}) {
    EXPECT_EQ(*LinesOfSavedText(text), lines) << testing::PrintToString(text);
  }
  EXPECT_EQ(*LinesOfSavedText(""), Lines());
  EXPECT_EQ(*LinesOfSavedText("\xef\xbb\xbf"), Lines());
  // Bytes within a line are its own.
  EXPECT_EQ(*LinesOfSavedText(absl::string_view("a\rb\0\xff\n", 6)), Lines({{"a\rb\0\xff", 5}}));
}

TEST(SavedTextTest, AnotherEncodingIsRefusedByItsName) {
  const std::pair<std::string, const char*> cases[] = {
      {"\xff\xfe" + Utf16("--a=1\n", false), "is UTF-16;"},
      {"\xfe\xff" + Utf16("--a=1\n", true), "is UTF-16;"},
      {Utf16("--a=1\n", false), "is UTF-16LE;"},
      {Utf16("--a=1\n", true), "is UTF-16BE;"},
      {std::string("\xff\xfe\0\0-\0\0\0", 8), "is UTF-32;"},
      {std::string("\0\0\xfe\xff\0\0\0-", 8), "is UTF-32;"},
  };
  for (const auto& [text, words] : cases) {
    const absl::Status status = LinesOfSavedText(text).status();
    EXPECT_TRUE(absl::StrContains(status.message(), words)) << status;
    EXPECT_TRUE(absl::StrContains(status.message(), "iconv -f UTF-")) << status;
  }
}

TEST(SavedTextTest, APipeIsReadAsAFileIs) {
  int pipe_ends[2];
  ASSERT_EQ(pipe(pipe_ends), 0);
  ASSERT_EQ(write(pipe_ends[1], "a\nb\n", 4), 4);
  close(pipe_ends[1]);
  EXPECT_EQ(*ReadSavedLines(absl::StrCat("/dev/fd/", pipe_ends[0])), Lines({"a", "b"}));
  close(pipe_ends[0]);
}

TEST(SavedTextTest, WhatCannotBeReadIsNamed) {
  EXPECT_EQ(ReadSavedLines("/nonexistent").status().message(),
            "open /nonexistent: No such file or directory (ENOENT)");
  EXPECT_TRUE(absl::StrContains(ReadSavedLines("/tmp").status().message(), "read /tmp: "));
}

}  // namespace
}  // namespace gyre
