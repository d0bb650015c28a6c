#include "tools/gyred/page/broker_pages.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "nlohmann/json.hpp"
#include "tools/gyred/page/assets.h"
#include "tools/gyred/page/diagnosis.h"
#include "tools/gyred/page/topic_diagnosis.h"
#include "tools/gyred/page/views.h"

namespace gyre {
namespace {

using Json = nlohmann::json;

// A network thread serves no client while it lists its connections.
constexpr size_t kMaxListedConnections = 5000;

// Clients choose the names on the page. Trusted types make the browser refuse any string as markup.
constexpr char kSecurityPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for "
    "'script'";

HttpResponse Asset(absl::string_view type, const char* text) {
  return {.content_type = absl::StrCat(type, "; charset=utf-8"),
          .body = text,
          .security_policy = kSecurityPolicy};
}

HttpResponse JsonAnswer(int status, const Json& json) {
  return {.status = status,
          .content_type = "application/json",
          .body = json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"};
}

HttpResponse Refusal(int status, absl::string_view sentence) {
  return {.status = status, .body = absl::StrCat(sentence, "\n")};
}

bool WantsHtml(const HttpRequest& request) {
  // Java's HttpURLConnection also lists text/html by default, but only browsers add XHTML.
  return request.Parameter("format").empty() &&
         absl::StrContains(request.Header("accept"), "application/xhtml+xml");
}

ClientIds ThrottledClients(const std::vector<ConnectionInfo>& connections) {
  ClientIds ids;
  for (const ConnectionInfo& connection : connections) {
    if (absl::string_view(connection.state) == "throttled") ids.insert(connection.client_id);
  }
  return ids;
}

std::string WhyText(const std::vector<WhyFinding>& findings) {
  std::string text;
  for (const WhyFinding& finding : findings) {
    absl::StrAppend(&text, text.empty() ? "" : "\n", finding.title, "\n  ", finding.fact, "\n");
    if (!finding.advice.empty()) absl::StrAppend(&text, "  ", finding.advice, "\n");
  }
  return text;
}

}  // namespace

std::optional<HttpResponse> BrokerPages::Answer(const HttpRequest& request,
                                                const BrokerServices* broker,
                                                const std::optional<ClusterStanding>& standing) {
  const std::string& path = request.path;
  if ((path == "/" || path == "/why") && WantsHtml(request)) return Asset("text/html", kPageHtml);
  if (path == "/page.css") return Asset("text/css", kPageCss);
  if (path == "/page.js") return Asset("text/javascript", kPageJs);
  if (path != "/overview" && path != "/why") return std::nullopt;

  if (broker == nullptr) {
    const absl::Status ready = source_.Ready();
    return Refusal(503, absl::StrCat("The broker is ", ready.ok() ? "starting" : ready.message(),
                                     " and serves no clients."));
  }
  const absl::Cleanup leave = [this] { views_under_way_.fetch_sub(1, std::memory_order_relaxed); };
  if (views_under_way_.fetch_add(1, std::memory_order_relaxed) >= kMaxViewsUnderWay) {
    return Refusal(503, "The broker is busy with other readers of this page. Try again.");
  }
  return path == "/why" ? Why(request, *broker, standing) : Overview(request, *broker, standing);
}

HttpResponse BrokerPages::Overview(const HttpRequest& request, const BrokerServices& broker,
                                   const std::optional<ClusterStanding>& standing) {
  const std::string filter = request.Parameter("filter");
  const AdminVersion version = source_.Version();
  Json view = {{"version", version.version},
               {"start_time_ms", version.start_time_unix_ms},
               {"time_ms", broker.clock.WallTimeMs()},
               {"topics", TopicsView(broker, filter)},
               {"latencies", LatenciesView(metrics_)},
               {"live_changes", live_changes_.InForce(source_.Flags())},
               {"trouble", std::string(source_.Health().message())}};
  if (standing) view["cluster"] = ClusterView(broker, standing->membership, standing->observer);
  int64_t open_count = 0;
  const auto connections = source_.Connections(kMaxListedConnections, &open_count);
  view["connections"] = open_count;
  view["clients"] = ClientsView(connections, filter);
  view["clients"]["complete"] = connections.size() < kMaxListedConnections;
  view["groups"] = GroupsView(survey_.List(broker, ThrottledClients(connections)), filter);
  return JsonAnswer(200, view);
}

HttpResponse BrokerPages::Why(const HttpRequest& request, const BrokerServices& broker,
                              const std::optional<ClusterStanding>& standing) {
  const std::string format = request.Parameter("format");
  if (!format.empty() && format != "json" && format != "text")
    return Refusal(400, "The format must be json or text.");
  // The empty string is a valid id, so the parameter's value cannot tell.
  if (absl::StrContains("&" + request.query, "&group=")) {
    return WhyGroup(request.Parameter("group"), format == "json", broker);
  }
  const std::string name = request.Parameter("topic");
  if (name.empty()) {
    return Refusal(400, "The address names no group. Ask for /why?group=NAME or /why?topic=NAME.");
  }
  const TopicFacts topic =
      ReadTopicFacts(broker, name, standing ? standing->fetch_error_of : nullptr);
  const int status = topic.partitions.empty() ? 404 : 200;
  if (format == "json") return JsonAnswer(status, WhyView(topic));
  return {.status = status, .body = WhyText(DiagnoseTopic(topic))};
}

HttpResponse BrokerPages::WhyGroup(const std::string& id, bool as_json,
                                   const BrokerServices& broker) {
  if (const std::optional<int32_t> other = OtherCoordinatorOf(broker, id)) {
    return Refusal(404, absl::StrCat("Broker ", *other,
                                     " coordinates this group. Ask that broker's "
                                     "/why, or run kafka-consumer-groups.sh --describe."));
  }
  int64_t open_count = 0;
  const ClientIds throttled =
      ThrottledClients(source_.Connections(kMaxListedConnections, &open_count));
  const auto group = survey_.Read(broker, id, throttled);
  if (!group.has_value()) {
    return Refusal(503,
                   "The group's coordinator is loading, overloaded or broken, so the members wait "
                   "too. If that lasts, /health names the cause.");
  }
  const int status = group->state == GroupState::kDead ? 404 : 200;
  if (as_json) return JsonAnswer(status, WhyView(*group));
  return {.status = status, .body = WhyText(DiagnoseGroup(*group))};
}

}  // namespace gyre
