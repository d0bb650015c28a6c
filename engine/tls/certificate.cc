#include "engine/tls/certificate.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/tls/openssl_ptr.h"

namespace gyre {
namespace {

absl::string_view View(const unsigned char* bytes, int size_bytes) {
  if (size_bytes <= 0) return {};
  return {reinterpret_cast<const char*>(bytes), static_cast<size_t>(size_bytes)};
}

absl::string_view View(const ASN1_STRING* text) {
  return View(ASN1_STRING_get0_data(text), ASN1_STRING_length(text));
}

// RFC 2253 has keywords for nine attributes.
absl::string_view KeywordOf(const ASN1_OBJECT* attribute) {
  static constexpr struct {
    int nid;
    const char* keyword;
  } kKeywords[] = {
      {NID_commonName, "CN"},        {NID_countryName, "C"},
      {NID_localityName, "L"},       {NID_stateOrProvinceName, "ST"},
      {NID_organizationName, "O"},   {NID_organizationalUnitName, "OU"},
      {NID_streetAddress, "STREET"}, {NID_domainComponent, "DC"},
      {NID_userId, "UID"},
  };
  const int nid = OBJ_obj2nid(attribute);
  for (const auto& row : kKeywords) {
    if (row.nid == nid) return row.keyword;
  }
  return {};
}

std::string NumberOf(const ASN1_OBJECT* attribute) {
  const int size_bytes = OBJ_obj2txt(nullptr, 0, attribute, /*no_name=*/1);
  if (size_bytes <= 0) return "?";
  std::string number(size_bytes, '\0');
  OBJ_obj2txt(number.data(), size_bytes + 1, attribute, /*no_name=*/1);
  return number;
}

std::string Escape(absl::string_view value) {
  const size_t first = value.find_first_not_of(" \r");
  const size_t last = value.find_last_not_of(" \r");
  std::string text;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      text += "\\00";
      continue;
    }
    if (i < first || i > last || absl::StrContains(",=+<>#;\"\\", value[i])) text += '\\';
    text += value[i];
  }
  return text;
}

std::optional<std::string> AsText(const ASN1_STRING* value) {
  constexpr int kTextTypes = B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING | B_ASN1_IA5STRING |
                             B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  if ((ASN1_tag2bit(ASN1_STRING_type(value)) & kTextTypes) == 0) return std::nullopt;
  unsigned char* utf8 = nullptr;
  const int size_bytes = ASN1_STRING_to_UTF8(&utf8, value);
  if (size_bytes < 0) return std::nullopt;
  std::string text = Escape(View(utf8, size_bytes));
  OPENSSL_free(utf8);
  return text;
}

std::string AsHex(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  const int size_bytes = i2d_ASN1_PRINTABLE(value, &der);
  std::string text = absl::StrCat("#", absl::BytesToHexString(View(der, size_bytes)));
  OPENSSL_free(der);
  return text;
}

std::string AttributeText(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* attribute = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const absl::string_view keyword = KeywordOf(attribute);
  if (keyword.empty()) return absl::StrCat(NumberOf(attribute), "=", AsHex(value));
  const std::optional<std::string> text = AsText(value);
  return absl::StrCat(keyword, "=", text.has_value() ? *text : AsHex(value));
}

std::string AddressText(absl::string_view bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return absl::BytesToHexString(bytes);
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
  return text;
}

std::vector<std::string> AlternativeNames(const X509& certificate) {
  const OpenSslPtr<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> texts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(names.get(), i);
    if (name.type == GEN_DNS) texts.push_back(absl::StrCat("DNS:", View(name.d.ia5)));
    if (name.type == GEN_URI) texts.push_back(absl::StrCat("URI:", View(name.d.ia5)));
    if (name.type == GEN_IPADD) texts.push_back("IP:" + AddressText(View(name.d.ip)));
  }
  return texts;
}

absl::Time TimeOf(const ASN1_TIME* time) {
  std::tm fields = {};
  if (ASN1_TIME_to_tm(time, &fields) != 1) return absl::UnixEpoch();
  return absl::FromTM(fields, absl::UTCTimeZone());
}

}  // namespace

std::string DistinguishedName(const X509_NAME& name) {
  std::vector<std::string> parts;
  int previous_set = -1;
  for (int i = 0; i < X509_NAME_entry_count(&name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(&name, i);
    if (X509_NAME_ENTRY_set(entry) == previous_set) {
      absl::StrAppend(&parts.back(), "+", AttributeText(entry));
    } else {
      parts.push_back(AttributeText(entry));
    }
    previous_set = X509_NAME_ENTRY_set(entry);
  }
  return absl::StrJoin(parts.rbegin(), parts.rend(), ",");
}

CertificateInfo CertificateInfo::Of(const X509& certificate) {
  return {.subject = DistinguishedName(*X509_get_subject_name(&certificate)),
          .issuer = DistinguishedName(*X509_get_issuer_name(&certificate)),
          .alternative_names = AlternativeNames(certificate),
          .not_before = TimeOf(X509_get0_notBefore(&certificate)),
          .not_after = TimeOf(X509_get0_notAfter(&certificate))};
}

absl::Status CertificateInfo::CheckValidAt(absl::Time now) const {
  if (not_before <= now && now <= not_after) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the certificate of ", subject, now < not_before ? " is not yet valid" : " has expired",
      " (valid from ", CertificateTime(not_before), " to ", CertificateTime(not_after),
      ", and this machine's clock says ", CertificateTime(now),
      "); renew the certificate or correct the clock"));
}

std::string CertificateTime(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", time, absl::UTCTimeZone());
}

}  // namespace gyre
