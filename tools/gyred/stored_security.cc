#include "tools/gyred/stored_security.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/config/security_settings.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/config/flag_text.h"
#include "glog/logging.h"
#include "tools/gyred/flags/kafka_names.h"
#include "tools/gyred/kafka_config/other_settings.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {
namespace {

// These settings only open a store, and the start has opened the configured stores already.
constexpr absl::string_view kOpeners[] = {"ssl.keystore.type", "ssl.truststore.type",
                                          "ssl.keystore.password", "ssl.truststore.password",
                                          "ssl.key.password"};

bool IsPem(absl::string_view value) { return absl::StrContains(value, "-BEGIN"); }

// The value without the spelling that has no meaning.
std::string Plain(const Setting& row, absl::string_view value) {
  std::string plain(absl::StripAsciiWhitespace(value));
  if (row.type == SettingType::kList || IsPem(value)) std::erase_if(plain, absl::ascii_isspace);
  if (row.type == SettingType::kBool || absl::string_view(row.name) == "ssl_client_auth") {
    absl::AsciiStrToLower(&plain);
  }
  return plain;
}

// One listener under the settings of this start, and under the settings that Kafka would use.
struct Comparison {
  const SecuritySettings& ours;
  const SecuritySettings& kafkas;
  const std::string& listener;

  bool FlagDiffers(const SecurityKey& key, const std::string& value) const {
    const std::string name = SecurityKey{key.row}.ToString();
    const SecurityProtocol protocol = ProtocolOf(ours, listener);
    if (name == kProtocolMapKey) {
      SecuritySettings map;
      map.Set(name, value);
      return !ParseProtocolMap(value).ok() || ProtocolOf(map, listener) != protocol;
    }
    // These settings secure the broker's own connections, and admit nobody.
    if (name.starts_with("sasl.mechanism.") || name.starts_with("ssl.endpoint.")) return false;
    if (absl::c_linear_search(kOpeners, name) || (name.starts_with("ssl.") && !UsesTls(protocol)) ||
        (name.starts_with("sasl.") && !UsesSasl(protocol))) {
      return false;
    }
    const SecuritySettings::Entry* winner = kafkas.Find(name, listener, key.mechanism);
    if (winner == nullptr || winner->first != key.ToString()) return false;
    const SecuritySettings::Entry* own = ours.Find(name, listener, key.mechanism);
    // A SASL_SSL listener follows this setting only with the listener's prefix.
    if (UsesSasl(protocol) && name == "ssl.client.auth") {
      if (key.listener.empty()) return false;
      if (own != nullptr && own->first == name) own = nullptr;
    }
    return Plain(*key.row, value) !=
           Plain(*key.row, own != nullptr ? own->second : key.row->default_value);
  }

  bool Differs(const std::string& name, const std::string& value) const {
    if (const std::optional<SecurityKey> key = ParseSecurityKey(name); key.has_value()) {
      return FlagDiffers(*key, value);
    }
    // A config call can close a listener.
    if (name == "listeners") {
      return absl::c_none_of(ItemsOf(absl::AsciiStrToUpper(value)), [&](const std::string& item) {
        return item.starts_with(listener + "://");
      });
    }
    const absl::string_view bare = BareKey(name);
    if (bare != name &&
        !absl::StartsWithIgnoreCase(name, absl::StrCat(kListenerKeyPrefix, listener, "."))) {
      return false;
    }
    const AbsentSettings* absent = FindAbsentSetting(bare);
    return absent != nullptr && absent->only_safe_value != nullptr && !value.empty() &&
           !absl::EqualsIgnoreCase(value, absent->only_safe_value);
  }
};

std::string Describe(const std::string& name, const std::string& value) {
  const bool is_hidden = NamesSecret(name) || MentionsSecret(BareKey(name)) || IsPem(value);
  return absl::Utf8SafeCHexEscape(is_hidden ? name + " (the value is not shown)"
                                            : absl::StrCat(name, "=", value));
}

}  // namespace

absl::Status CheckStoredSecurity(const BrokerConfig& config, const MetadataImage& image,
                                 const std::vector<ListenerOptions>& listeners) {
  SecuritySettings::Entries stored;
  SecuritySettings kafkas = config.security;
  for (const ConfigResource& resource : {AllBrokersResource(), ThisBrokerResource(config)}) {
    for (const auto& [name, value] : image.ConfigsOf(resource)) {
      stored[name] = value;
      const std::optional<SecurityKey> key = ParseSecurityKey(name);
      if (key.has_value()) kafkas.Set(key->ToString(), value);
    }
  }
  std::vector<std::string> lines;
  for (const SecuritySettings::Entry& entry : stored) {
    const auto differs = [&](const ListenerOptions& listener) {
      return Comparison{config.security, kafkas, listener.endpoint.listener_name}.Differs(
          entry.first, entry.second);
    };
    if (absl::c_none_of(listeners, differs)) continue;
    // Operators of a cluster renew certificates this way, and a certificate admits nobody.
    if (config.cluster.is_member() && absl::StartsWith(BareKey(entry.first), "ssl.keystore.")) {
      LOG(WARNING) << "the stored broker config " << Describe(entry.first, entry.second)
                   << " is not applied; gyred takes its key store from its flags or its file";
      continue;
    }
    lines.push_back(Describe(entry.first, entry.second));
  }
  if (lines.empty()) return absl::OkStatus();
  if (config.security.Text("ignore.stored.security.configs") == "true") {
    for (const std::string& line : lines) {
      LOG(WARNING) << "--ignore_stored_security_configs: the stored broker config " << line
                   << " is not applied";
    }
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the metadata log holds security settings that Kafka obeys and that this start lacks, so "
      "gyred could admit clients that Kafka refuses:\n  ",
      absl::StrJoin(lines, "\n  "),
      "\n  Copy these settings into the file of --config, with the passwords of their stores. If "
      "they are outdated, start with --ignore_stored_security_configs and remove them with "
      "kafka-configs.sh --delete-config."));
}

}  // namespace gyre
