#include "engine/admin/admin_gate.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "engine/admin/host_names.h"
#include "engine/network/request/login.h"
#include "engine/network/request/request.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// RFC 6750 and RFC 7617. Empty if the request carries no token.
std::string TokenOf(const HttpRequest& http) {
  const std::pair<absl::string_view, absl::string_view> words =
      absl::StrSplit(http.Header("authorization"), absl::MaxSplits(' ', 1));
  const absl::string_view value = absl::StripAsciiWhitespace(words.second);
  if (absl::EqualsIgnoreCase(words.first, "Bearer")) return std::string(value);
  std::string pair;
  if (!absl::EqualsIgnoreCase(words.first, "Basic") || !absl::Base64Unescape(value, &pair))
    return "";
  const size_t colon = pair.find(':');
  return colon == std::string::npos ? "" : pair.substr(colon + 1);
}

}  // namespace

AdminGate::AdminGate(AdminAccess access, RequestHandler& pages, AdminSource& source,
                     const HttpLimits& limits, const Clock& clock, MetricRegistry* metrics)
    : access_(std::move(access)), pages_(pages), source_(source), limits_(limits), clock_(clock) {
  if (metrics == nullptr || (access_.is_open() && !access_.checks_host)) return;
  denied_ = metrics->AddCounter(
      "gyre_admin_denied_total",
      "HTTP requests that lacked the token, a client certificate or a known Host.");
}

void AdminGate::Start(RequestPtr request) {
  if (access_.is_open() && !access_.checks_host) return pages_.Start(std::move(request));
  const HttpRequest http = ParseHttpRequest(request->frame(), limits_);
  // The pages answer a malformed request with its error alone.
  if (http.state != HttpRequest::State::kComplete) return pages_.Start(std::move(request));
  if (access_.is_open() && !IsKnownHost(http.Header("host"), access_.host_names)) {
    denied_.Increment();
    return Refuse(std::move(request), http,
                  {.status = 403,
                   .body = "403 Forbidden: the Host header has an unknown name; use an address or "
                           "localhost, or add the name to --admin_host_names\n"});
  }
  const Session& session = request->session();
  if (LacksCertificate(session) || (access_.is_token && !access_.is_token(TokenOf(http)))) {
    const HttpResponse answer = AnswerStranger(http, session);
    return Refuse(std::move(request), http, answer);
  }
  // The login only lifts the engine's limits. Each later request needs the token again, because a
  // proxy may send the requests of several users over one connection.
  if (Login* login = session.login(); login != nullptr && !login->complete()) {
    login->Complete(std::string(Login::kAnonymous));
  }
  pages_.Start(std::move(request));
}

void AdminGate::Refuse(RequestPtr request, const HttpRequest& http, const HttpResponse& response) {
  request.ReplyThenClose(NetworkSend(EncodeHttpResponse(
      response, http.method == "HEAD", /*keep_alive=*/false, clock_.WallTimeMs() / 1000)));
}

bool AdminGate::LacksCertificate(const Session& session) const {
  return access_.needs_certificate && session.principal() == Login::kAnonymous;
}

HttpResponse AdminGate::AnswerStranger(const HttpRequest& http, const Session& session) {
  const bool is_probe = http.path == "/health" || http.path == "/ready";
  if (is_probe && (http.method == "GET" || http.method == "HEAD")) {
    const bool asks_health = http.path == "/health";
    if ((asks_health ? source_.Health() : source_.Ready()).ok()) {
      return {.body = asks_health ? "well\n" : "ready\n"};
    }
    return {.status = 503, .body = "a request with credentials gets the reason\n"};
  }
  denied_.Increment();
  if (LacksCertificate(session)) {
    return {.status = 403, .body = "403 Forbidden: the admin pages need a client certificate\n"};
  }
  // A browser's first request has no token, which is not worth a line.
  if (uint64_t suppressed = 0;
      !http.Header("authorization").empty() && denied_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(WARNING) << "the admin pages refused a wrong token from " << session.peer.ToString()
                 << HeldBackSuffix(suppressed);
  }
  return {.status = 401,
          .body =
              "401 Unauthorized: send the admin token as 'Authorization: Bearer TOKEN', or as "
              "the password of any user name\n",
          .challenge = R"(Basic realm="admin pages", charset="UTF-8")"};
}

}  // namespace gyre
