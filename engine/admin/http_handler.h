// A RequestHandler for HTTP/1.1 that leaves only the routes to write. The handler itself refuses
// malformed, late and oversized requests, and takes care of HEAD and keep-alive.
//
// Threads: Answer runs where RequestHandler::Start runs, for several connections at once.
#ifndef GYRE_ENGINE_ADMIN_HTTP_HANDLER_H_
#define GYRE_ENGINE_ADMIN_HTTP_HANDLER_H_

#include "engine/admin/http_decoder.h"
#include "engine/admin/http_request.h"
#include "engine/admin/http_response.h"
#include "engine/network/request/request_handler.h"

namespace gyre {

class HttpHandler : public RequestHandler {
 public:
  explicit HttpHandler(const HttpLimits& limits = {}) : limits_(limits), decoder_(limits) {}

  // The decoder for this handler's listener.
  const FrameDecoder& decoder() const { return decoder_; }
  // Gets only complete requests. A HEAD arrives as a GET.
  virtual HttpResponse Answer(const HttpRequest& request) = 0;

  void Start(RequestPtr request) final;
  // Any answer may end the connection, and the bytes behind a refused head must not run as
  // requests.
  bool RunsAlone(const Request&) const final { return true; }

 private:
  const HttpLimits limits_;
  const HttpDecoder decoder_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_ADMIN_HTTP_HANDLER_H_
