#include "engine/admin/http_handler.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"

namespace gyre {

void HttpHandler::Start(RequestPtr request) {
  HttpRequest http = ParseHttpRequest(request->frame(), limits_);
  const bool is_head = http.method == "HEAD";
  if (is_head) http.method = "GET";
  HttpResponse response;
  if (http.state == HttpRequest::State::kNeedMore) {
    response = {.status = 408, .body = "the request was not complete in time\n"};
  } else if (http.refusal != 0) {
    response = {.status = http.refusal, .body = absl::StrCat(http.reason, "\n")};
  } else {
    response = Answer(http);
  }
  const bool keep_alive = http.keep_alive && http.state == HttpRequest::State::kComplete;
  NetworkSend send(
      EncodeHttpResponse(response, is_head, keep_alive, Clock::Real().WallTimeMs() / 1000));
  if (keep_alive) return request.Reply(std::move(send));
  request.ReplyThenClose(std::move(send));
}

}  // namespace gyre
