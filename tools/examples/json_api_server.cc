// An HTTP/1.1 API with JSON that keeps notes in memory. The routes run on handler threads, where
// they could as well wait for a database.
//
//   GET /notes    POST /notes {"text": "…"}    GET /notes/ID    DELETE /notes/ID
#include <cstdint>
#include <map>
#include <string>
#include "nlohmann/json.hpp"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "engine/admin/http_handler.h"
#include "engine/concurrent/mutex.h"
#include "engine/service/service.h"

namespace {

using gyre::HttpRequest;
using gyre::HttpResponse;
using nlohmann::json;

constexpr size_t kMaxNotes = 1000;

HttpResponse Json(int status, const json& body) {
  return {.status = status, .content_type = "application/json", .body = body.dump() + "\n"};
}

HttpResponse Error(int status, const char* message) { return Json(status, {{"error", message}}); }

HttpResponse AllowOnly(const char* methods) {
  HttpResponse response = Error(405, "use a method that the header Allow names");
  response.allow = methods;
  return response;
}

class Notes final : public gyre::HttpHandler {
 public:
  HttpResponse Answer(const HttpRequest& request) override {
    absl::string_view path = request.path;
    if (path == "/notes") {
      if (request.method == "GET") return List();
      if (request.method == "POST") return Add(request);
      return AllowOnly("GET, HEAD, POST");
    }
    if (int64_t id = 0; absl::ConsumePrefix(&path, "/notes/") && absl::SimpleAtoi(path, &id)) {
      if (request.method == "GET") return Find(id, /*removes=*/false);
      if (request.method == "DELETE") return Find(id, /*removes=*/true);
      return AllowOnly("GET, HEAD, DELETE");
    }
    return Error(404, "the routes are /notes and /notes/ID");
  }

 private:
  HttpResponse List() {
    json list = json::array();
    gyre::MutexLock lock(mutex_);
    for (const auto& [id, note] : notes_) list.push_back(note);
    return Json(200, list);
  }
  HttpResponse Add(const HttpRequest& request) {
    if (!absl::StartsWithIgnoreCase(request.Header("Content-Type"), "application/json")) {
      return Error(415, "send Content-Type: application/json");
    }
    const json body = json::parse(request.body, nullptr, /*allow_exceptions=*/false);
    if (!body.contains("text") || !body["text"].is_string()) {
      return Error(400, "send a JSON object whose member text is a string");
    }
    gyre::MutexLock lock(mutex_);
    if (notes_.size() == kMaxNotes) return Error(409, "the store is full: delete a note");
    const int64_t id = ++last_id_;
    notes_[id] = {{"id", id}, {"text", body["text"]}};
    return Json(201, notes_[id]);
  }
  HttpResponse Find(int64_t id, bool removes) {
    gyre::MutexLock lock(mutex_);
    const auto found = notes_.find(id);
    if (found == notes_.end()) return Error(404, "no note has this id");
    HttpResponse response = Json(200, found->second);
    if (removes) notes_.erase(found);
    return response;
  }

  gyre::Mutex mutex_;
  int64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<int64_t, json> notes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  service.options().processor.connection.frame_timeout_ms = 10'000;  // then 408
  Notes notes;
  return service.Run(notes, notes.decoder());
}
