// Mapping rules, subjects and PEM stores from arbitrary bytes. Each parser refuses or yields a
// bounded result. The input's first line is a pattern or a whole list of rules, the second a
// replacement, and the rest a subject; so the fuzzer reaches the matcher without seeds.
//
//   tools/dev/fuzz 60 //tests/fuzz/tls:tls_text_fuzz
#include <openssl/x509.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/tls/certificate.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/principal_mapper.h"
#include "engine/tls/store_formats.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Longer patterns only keep RE2's compiler busy.
constexpr size_t kMaxInputBytes = 512;

void CheckRules(absl::string_view rules, absl::string_view subject) {
  const auto mapper = PrincipalMapper::Parse(rules);
  if (!mapper.ok()) return;
  CHECK_LE((*mapper)->Map(subject).value_or("").size(), PrincipalMapper::kMaxNameBytes);
}

// No value may look like two attributes.
void CheckEscapes(const std::string& value) {
  const OpenSslPtr<X509_NAME, X509_NAME_free> name(X509_NAME_new());
  X509_NAME_add_entry_by_NID(name.get(), NID_commonName, V_ASN1_UTF8STRING,
                             reinterpret_cast<const unsigned char*>(value.data()), value.size(), -1,
                             0);
  const std::string text = DistinguishedName(*name);
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    CHECK(text[i] != ',' && text[i] != '+' && text[i] != '\0');
  }
}

void Check(absl::string_view input) {
  input = input.substr(0, kMaxInputBytes);
  std::vector<std::string> lines = absl::StrSplit(input, absl::MaxSplits('\n', 2));
  lines.resize(3);
  CheckRules(lines[0], lines[2]);
  CheckRules(absl::StrCat("RULE:", lines[0], "/", lines[1], "/U"), lines[2]);
  CheckRules(absl::StrCat("RULE:(x)?(.*?)/", lines[1], "/L"), lines[2]);
  CheckEscapes(lines[2]);
  DecodeStore(absl::StrCat("-----BEGIN ", input), {}).IgnoreError();
  DecodeStore(absl::StrCat("-----BEGIN CERTIFICATE-----", input, "-----END CERTIFICATE"), {})
      .IgnoreError();
  CHECK(ERR_peek_error() == 0);
}

}  // namespace
}  // namespace gyre

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::Check(absl::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
