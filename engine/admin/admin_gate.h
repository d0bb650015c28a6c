// Lets only requests with the demanded credentials through to the admin pages. A token comes as
// `Authorization: Bearer`, or as the password of `Basic`, for which a browser asks. Probes seldom
// have credentials, so /health and /ready give anybody their status, but not the reason.
// Pages without credentials can be limited to known hosts instead (host_names.h).
//
// Threads: Start on the admin server's handlers.
// Borrows: the pages, the source and the clock.
#ifndef GYRE_ENGINE_ADMIN_ADMIN_GATE_H_
#define GYRE_ENGINE_ADMIN_ADMIN_GATE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/admin/admin_source.h"
#include "engine/admin/http_request.h"
#include "engine/admin/http_response.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/metrics/counter.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/request/session.h"

namespace gyre {

class StreamFactory;

// A request must meet every demand. The default demands nothing.
struct AdminAccess {
  StreamFactory* streams = nullptr;  // TLS; borrowed
  bool needs_certificate = false;
  // Compares in constant time. A function, so that the pages need no library for cryptography.
  std::function<bool(absl::string_view)> is_token;
  // Open pages refuse a Host that is no address, not localhost and not in `host_names`.
  // AdminServer turns the check on for a loopback address.
  bool checks_host = false;
  std::vector<std::string> host_names;

  bool is_open() const { return !needs_certificate && !is_token; }
};

class AdminGate final : public RequestHandler {
 public:
  // `metrics` may be null.
  AdminGate(AdminAccess access, RequestHandler& pages, AdminSource& source,
            const HttpLimits& limits, const Clock& clock, MetricRegistry* metrics);

  void Start(RequestPtr request) override;

 private:
  void Refuse(RequestPtr request, const HttpRequest& http, const HttpResponse& response);
  bool LacksCertificate(const Session& session) const;
  HttpResponse AnswerStranger(const HttpRequest& http, const Session& session);

  const AdminAccess access_;
  RequestHandler& pages_;
  AdminSource& source_;
  const HttpLimits limits_;
  const Clock& clock_;
  Counter denied_;
  LogEvery denied_log_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_ADMIN_ADMIN_GATE_H_
