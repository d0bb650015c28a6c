// The client on whose behalf a controller is asked. The controller applies this client's ACLs and
// quotas.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_REQUESTER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_REQUESTER_H_

#include <string>

#include "absl/strings/string_view.h"
#include "engine/network/endpoint.h"
#include "engine/network/request/session.h"

namespace gyre {

struct Requester {
  static Requester Of(const Session& session, absl::string_view client_id) {
    return {std::string(session.principal()), session.peer.address, std::string(client_id)};
  }

  std::string principal;  // "User:alice"
  AddressKey address = {};
  std::string client_id;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_REQUESTER_H_
