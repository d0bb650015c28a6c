// Properties files from arbitrary bytes: accepted properties survive being written and read again.
//
//   tools/dev/fuzz 60 //tests/fuzz:properties_fuzz
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/config/properties.h"
#include "glog/logging.h"

namespace {

std::string Escaped(const std::string& text) {
  std::string escaped;
  for (const char c : text) {
    if (absl::ascii_isascii(c)) {
      absl::StrAppendFormat(&escaped, "\\u%04x", c);
      continue;
    }
    // A backslash keeps a no-break space from ending the key.
    if ((c & 0xc0) == 0xc0) escaped.push_back('\\');
    escaped.push_back(c);
  }
  return escaped;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto properties = gyre::ParseProperties({reinterpret_cast<const char*>(data), size});
  if (!properties.ok()) return 0;
  for (const gyre::Property& property : *properties) {
    const auto again =
        gyre::ParseProperties(absl::StrCat(Escaped(property.key), "=", Escaped(property.value)));
    CHECK(again.ok()) << again.status();
    CHECK_EQ(again->size(), 1u);
    CHECK_EQ(again->front().key, property.key);
    CHECK_EQ(again->front().value, property.value);
  }
  return 0;
}
