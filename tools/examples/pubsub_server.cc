// Publish and subscribe with binary messages: a decoder of one's own, answers beside pushes, and
// pipelining.
//
//   SUB TOPIC                        OK, and from then on: MSG TOPIC SIZE, a newline, the message,
//                                    a newline
//   UNSUB TOPIC                      OK
//   PUB TOPIC SIZE, then SIZE bytes  OK and the number of subscribers
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_handler.h"
#include "engine/network/push/connection_set.h"
#include "engine/service/service.h"

namespace {

constexpr uint32_t kMaxMessageBytes = 1 << 20;
constexpr size_t kMaxTopicsPerClient = 100;

// A frame is a line. The frame of a PUB also has the line's ending and the message.
class CommandDecoder final : public gyre::FrameDecoder {
 public:
  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override {
    const Verdict verdict = lines_.Inspect(bytes, seen_bytes);
    absl::string_view line = bytes.substr(0, static_cast<size_t>(verdict.payload_bytes));
    if (verdict.kind != Kind::kFrame || !absl::ConsumePrefix(&line, "PUB ")) return verdict;
    uint32_t size = 0;
    if (!absl::SimpleAtoi(line.substr(line.rfind(' ') + 1), &size) || size > kMaxMessageBytes) {
      return Verdict::Invalid("a PUB without a size of at most 1 MiB");
    }
    return Verdict::Frame(0, verdict.frame_bytes() + size);
  }
  uint32_t max_undecided_bytes() const override { return lines_.max_undecided_bytes(); }

 private:
  const gyre::LineDelimited lines_{256};
};

struct Client {
  std::set<std::string> topics;
};

class PubSub final : public gyre::ConnectionHandler<Client> {
 public:
  explicit PubSub(gyre::MetricRegistry& metrics)
      : deliveries_(
            metrics.AddCounter("pubsub_deliveries_total", "Messages queued for subscribers.")) {}
  bool RunsInline(const gyre::Request&) const override { return true; }

  void OnRequest(const Handle& client, gyre::RequestPtr request) override {
    if (request->frame().empty()) return request.ReplyNothing();
    // The reply is made under the lock, so that the OK of a SUB precedes the first MSG.
    gyre::MutexLock lock(mutex_);
    request.Reply(Execute(client, request->frame()));
  }
  void OnDrain(const Handle& client) override { client.Send("BYE\n"); }
  void OnClose(const Handle& client, gyre::CloseReason) override {
    gyre::MutexLock lock(mutex_);
    for (const std::string& topic : client->topics) Leave(client, topic);
  }

 private:
  std::string Execute(const Handle& client, absl::string_view frame)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const size_t newline = frame.find('\n');
    const std::vector<std::string> words = absl::StrSplit(frame.substr(0, newline), ' ');
    if (words.size() == 3 && words[0] == "PUB") {
      return absl::StrCat("OK ", Publish(words[1], frame.substr(newline + 1)), "\n");
    }
    if (words.size() == 2 && words[0] == "SUB") {
      if (client->topics.size() == kMaxTopicsPerClient) return "ERR too many topics: UNSUB first\n";
      client->topics.insert(words[1]);
      topics_[words[1]].Add(client);
      return "OK\n";
    }
    if (words.size() == 2 && words[0] == "UNSUB") {
      if (client->topics.erase(words[1]) > 0) Leave(client, words[1]);
      return "OK\n";
    }
    return "ERR say SUB TOPIC, UNSUB TOPIC or PUB TOPIC SIZE\n";
  }
  size_t Publish(const std::string& topic, absl::string_view message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto found = topics_.find(topic);
    if (found == topics_.end()) return 0;
    const size_t count = found->second.Broadcast(
        absl::StrCat("MSG ", topic, " ", message.size(), "\n", message, "\n"));
    deliveries_.Add(static_cast<int64_t>(count));
    return count;
  }
  void Leave(const Handle& client, const std::string& topic) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    gyre::ConnectionSet& subscribers = topics_[topic];
    subscribers.Remove(client);
    if (subscribers.empty()) topics_.erase(topic);
  }

  gyre::Counter deliveries_;
  gyre::Mutex mutex_;
  std::map<std::string, gyre::ConnectionSet> topics_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  gyre::ConnectionOptions& connection = service.options().processor.connection;
  connection.max_in_flight_requests_per_connection = 16;
  connection.connections_max_idle_ms = -1;
  connection.frame_timeout_ms = 30'000;
  PubSub handler(service.metrics());
  return service.Run(handler, CommandDecoder());
}
