#include "tools/gyred/kafka_config/client_listeners.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include <cstring>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/security_flags.h"
#include "engine/config/properties.h"
#include "engine/network/endpoint.h"
#include "engine/network/listener_overrides.h"

namespace gyre {
namespace {

std::string ListenerName(absl::string_view listener) {
  return absl::AsciiStrToUpper(listener.substr(0, listener.find(':')));
}

absl::string_view PortOf(absl::string_view address) {
  return address.substr(address.rfind(':') + 1);
}

void Append(absl::string_view item, Property& list) {
  absl::StrAppend(&list.value, list.value.empty() ? "" : ",", item);
}

bool IsAdvertised(absl::string_view listener, const ServerProperties& file) {
  return absl::c_any_of(
      ItemsOf(file.Get("advertised.listeners").value),
      [&](const std::string& other) { return ListenerName(other) == ListenerName(listener); });
}

std::vector<std::string> ControllerNames(const ServerProperties& file) {
  const std::string names = file.Get("controller.listener.names").value;
  // The customary name always counts: the line may be misspelled, or Kafka got it by --override.
  return ItemsOf(absl::StrCat("CONTROLLER,", absl::AsciiStrToUpper(names)));
}

void RemoveControllerAddresses(absl::string_view key, ServerProperties& file) {
  const Property setting = file.Get(key);
  if (setting.value.empty()) return;
  Property kept = {setting.key, "", setting.line};
  for (const std::string& listener : ItemsOf(setting.value)) {
    if (absl::c_linear_search(ControllerNames(file), ListenerName(listener))) {
      file.Remark(setting, absl::StrCat(listener, " is for controllers and stays closed"));
    } else {
      Append(listener, kept);
    }
  }
  file.Put(kept);
}

// The controllers of a member run elsewhere, so their ports are free here.
void RefuseControllerAddresses(absl::string_view listeners, bool is_member,
                               ServerProperties& file) {
  const std::vector<std::string> quorum =
      ItemsOf(absl::StrCat(file.Get("controller.quorum.voters").value, ",",
                           file.Get("controller.quorum.bootstrap.servers").value));
  for (const std::string& listener : ItemsOf(listeners)) {
    if (absl::c_linear_search(ControllerNames(file), ListenerName(listener))) {
      file.Refuse(
          file.Get("controller.listener.names"),
          absl::StrCat(listener,
                       " is for controllers but would serve clients; remove it from --listeners"));
    } else if (!is_member && absl::c_any_of(quorum, [&](const std::string& voter) {
                 return PortOf(voter) == PortOf(listener);
               })) {
      file.Refuse(file.Get("listeners"),
                  absl::StrCat(
                      listener,
                      " would serve clients on the controller's port; choose another port, or add ",
                      ListenerName(listener), " to controller.listener.names"));
    }
  }
}

// Prefers IPv4, as Java does.
absl::StatusOr<std::string> AddressOfHost(const std::string& host) {
  int error = 0;
  for (const int family : {AF_INET, AF_INET6}) {
    const addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
    if (error != 0) continue;
    SocketAddress address;
    std::memcpy(&address.storage, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return address.host();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("host ", host, " has no address (", gai_strerror(error),
                   "); write an IP address here, and the name in advertised.listeners"));
}

// Kafka binds the address of a host name and sends clients to the name, which their certificate
// checks rely on. The flag --listeners takes only addresses.
void ResolveHostNames(ServerProperties& file) {
  Property setting = file.Get("listeners");
  Property advertised = file.Get("advertised.listeners");
  std::vector<std::string> listeners = ItemsOf(setting.value);
  for (std::string& listener : listeners) {
    absl::StatusOr<Endpoint> endpoint = ParseAdvertisedEndpoint(listener);
    if (!endpoint.ok() || ToSocketAddress(*endpoint).ok()) continue;
    if (!IsAdvertised(listener, file)) {
      Append(listener, advertised);
      file.Put(advertised);
    }
    if (endpoint->host == "localhost") continue;
    const absl::StatusOr<std::string> address = AddressOfHost(endpoint->host);
    if (!address.ok()) return file.Refuse(setting, address.status().message());
    file.Remark(setting, absl::StrCat(endpoint->host, " is bound as ", *address));
    endpoint->host = *address;
    listener = endpoint->ToString();
  }
  setting.value = absl::StrJoin(listeners, ",");
  const absl::Status status = ParseEndpoints(setting.value).status();
  if (!status.ok()) return file.Refuse(setting, status.message());
  file.Put(setting);
}

// In Kafka, an advertised address without a host stands for the machine's name.
void FillAdvertisedHosts(ServerProperties& file) {
  Property setting = file.Get("advertised.listeners");
  utsname machine = {};
  if (!absl::StrContains(setting.value, "://:") || uname(&machine) != 0) return;
  absl::StrReplaceAll({{"://:", absl::StrCat("://", machine.nodename, ":")}}, &setting.value);
  file.Remark(setting,
              absl::StrCat("an empty host becomes the machine's name, ", machine.nodename));
  file.Put(setting);
}

// Other machines must reach a member, so a member has Kafka's defaults and not loopback.
void TakeKafkasListenerDefaults(ServerProperties& file) {
  Property listeners = file.Get("listeners");
  if (listeners.line == 0) {
    listeners.value = "PLAINTEXT://:9092";
    file.Remark(listeners, "gyred listens on PLAINTEXT://:9092, as Kafka does");
    file.Put(listeners);
  }
  Property advertised = file.Get("advertised.listeners");
  for (const std::string& listener : ItemsOf(listeners.value)) {
    if (!absl::StrContains(listener, "://:") || IsAdvertised(listener, file)) continue;
    Append(listener, advertised);
    file.Put(advertised);
  }
}

void SortListenerSettings(bool is_member, ServerProperties& file) {
  Property overrides = file.Get("listener.overrides");
  for (const Property& setting : file.All()) {
    if (!absl::StartsWith(setting.key, kListenerKeyPrefix)) continue;
    const auto is_its_listener = [&](const std::string& name) {
      return absl::StartsWithIgnoreCase(setting.key, absl::StrCat(kListenerKeyPrefix, name, "."));
    };
    if (absl::c_any_of(ControllerNames(file), is_its_listener)) {
      if (is_member && ParseSecurityKey(setting.key).has_value()) continue;
      file.Ignore(setting, "the controller's listener stays closed; nothing to do");
    } else if (ParseListenerOverrides(absl::StrCat(setting.key, "=1")).ok()) {
      Append(absl::StrCat(setting.key, "=", setting.value), overrides);
      overrides.line = setting.line;
      file.Remove(setting);
      file.Put(overrides);
    }
  }
}

}  // namespace

void KeepClientListeners(const FlagValues& given, bool is_member, ServerProperties& file) {
  RemoveControllerAddresses("listeners", file);
  RemoveControllerAddresses("advertised.listeners", file);
  if (is_member && !given.contains("listeners")) TakeKafkasListenerDefaults(file);
  if (!given.contains("advertised_listeners")) FillAdvertisedHosts(file);
  SortListenerSettings(is_member, file);
  if (given.contains("listeners"))
    return RefuseControllerAddresses(given.at("listeners"), is_member, file);
  const Property listeners = file.Get("listeners");
  if (listeners.line == 0 && !is_member) {
    return file.Remark(listeners,
                       "gyred listens on loopback alone; Kafka's default is PLAINTEXT://:9092");
  }
  if (listeners.value.empty()) {
    return file.Refuse(listeners,
                       "no listener is meant for clients; add PLAINTEXT://127.0.0.1:9092");
  }
  for (const std::string& listener : ItemsOf(listeners.value)) {
    if (!absl::StrContains(listener, "://:") || IsAdvertised(listener, file) ||
        given.contains("advertised_listeners")) {
      continue;
    }
    file.Remark(file.Get("advertised.listeners"),
                absl::StrCat("gyred sends the clients of ", ListenerName(listener),
                             " to 127.0.0.1, Kafka to the machine's name; set that name here"));
  }
  ResolveHostNames(file);
  RefuseControllerAddresses(listeners.value, is_member, file);
}

}  // namespace gyre
