// A key-value server on the engine in one page, for what the other two leave out: handlers on
// threads of their own, an answer that comes later (the purgatory and its timer), lanes, a
// privileged listener, metrics and the admin pages, an option that changes while it runs, and
// the order in which all of it ends. Frames are text behind an int32 length:
//
//   set KEY VALUE   +
//   get KEY         =VALUE, or - when there is none
//   wait MS KEY     the same, as soon as there is one, and after MS milliseconds at the latest
//   keys            =KEY KEY …, or !busy when there is no memory for so many
//
// and on the control listener, which answers while the other is busy, count.
#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/endian.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/service/service.h"
#include "engine/timer/timer.h"
#include "gflags/gflags.h"

DEFINE_int32(port, 0, "TCP port on 127.0.0.1, as the two below; 0 = the kernel chooses");
DEFINE_int32(control_port, 0, "of the control listener");
DEFINE_int32(admin_port, 0, "of the admin pages");

namespace {

constexpr uint32_t kLengthBytes = sizeof(int32_t);
constexpr int64_t kMaxFrameBytes = 1 << 20;
enum Api : int16_t { kSet, kGet, kWait, kKeys, kUnknown = -1 };  // in metrics, by api_names
enum Lane { kWrites, kReads };                                   // by options.lanes

class Store {
 public:
  void Set(absl::string_view key, gyre::Buffer value) {
    gyre::MutexLock lock(mutex_);
    values_[std::string(key)] = std::move(value);
  }
  std::optional<gyre::Buffer> Get(absl::string_view key) const {
    gyre::MutexLock lock(mutex_);
    const auto found = values_.find(key);
    if (found == values_.end()) return std::nullopt;
    return found->second;  // a reference: values are sent from where they lie
  }
  size_t size() const {
    gyre::MutexLock lock(mutex_);
    return values_.size();
  }
  // A whole answer. It may be large, so there may be no room for it in memory_limit_bytes.
  std::optional<gyre::Buffer> ListKeys(gyre::BufferAllocator& buffers) const {
    gyre::MutexLock lock(mutex_);
    size_t size_bytes = 1;
    for (const auto& [key, value] : values_) size_bytes += key.size() + 1;
    std::optional<gyre::Buffer> answer =
        buffers.TryAllocate(static_cast<uint32_t>(kLengthBytes + size_bytes));
    if (!answer.has_value()) return std::nullopt;
    gyre::StoreBigEndian<int32_t>(answer->data(), static_cast<int32_t>(size_bytes));
    char* to = answer->data() + kLengthBytes;
    *to++ = '=';
    for (const auto& [key, value] : values_) {
      to = std::copy(key.begin(), key.end(), to);
      *to++ = ' ';
    }
    return answer;
  }

 private:
  mutable gyre::Mutex mutex_;
  absl::flat_hash_map<std::string, gyre::Buffer> values_ ABSL_GUARDED_BY(mutex_);
};

// `text` behind the length of all, and `value` behind that.
gyre::NetworkSend Answer(absl::string_view text, gyre::Buffer value = {}) {
  gyre::Buffer head = gyre::Buffer::Allocate(static_cast<uint32_t>(kLengthBytes + text.size()));
  const size_t size_bytes = text.size() + value.size_bytes();
  gyre::StoreBigEndian<int32_t>(head.data(), static_cast<int32_t>(size_bytes));
  std::memcpy(head.data() + kLengthBytes, text.data(), text.size());
  gyre::NetworkSend send(std::move(head));
  send.Append(std::move(value));
  return send;
}
gyre::NetworkSend Answer(std::optional<gyre::Buffer> value) {
  return value.has_value() ? Answer("=", *std::move(value)) : Answer("-");
}

// One "wait": the purgatory looks again whenever its key is set, and at its deadline.
class Wait final : public gyre::DelayedOperation {
 public:
  Wait(const Store& store, std::string key, int64_t timeout_ms, gyre::RequestPtr request)
      : DelayedOperation(timeout_ms),
        store_(store),
        key_(std::move(key)),
        request_(std::move(request)) {}

 private:
  bool TryComplete() override { return store_.Get(key_).has_value() && ForceComplete(); }
  void OnComplete() override { request_.Reply(Answer(store_.Get(key_))); }
  void OnDrop() override { request_.Reply(Answer("!stopping")); }

  const Store& store_;
  const std::string key_;
  gyre::RequestPtr request_;
};

gyre::WatchKey WatchKeyOf(absl::string_view key) {
  return {.kind = 0, .id = absl::Hash<absl::string_view>()(key)};
}

class KvHandler final : public gyre::RequestHandler {
 public:
  explicit KvHandler(Store& store) : store_(store) {}

  absl::Status OnStart(gyre::SocketServer& server, gyre::Timer& timer) {
    server_ = &server;
    purgatory_ = std::make_unique<gyre::DelayedOperationPurgatory>(gyre::Clock::Real(), timer,
                                                                   server.continuations());
    return absl::OkStatus();
  }
  // Answers the requests that wait, or the drain would wait for them.
  void OnDrain() { purgatory_->Shutdown(); }
  // No handler or timer runs any more. The purgatory goes before the server.
  void OnStop() {
    server_->continuations().DropAll();
    purgatory_.reset();
  }

  int LaneOf(const gyre::Request& request) const override {
    return absl::StartsWith(request.frame(), "set ") ? kWrites : kReads;
  }
  // On a handler thread.
  void Start(gyre::RequestPtr request) override {
    const std::vector<absl::string_view> words =
        absl::StrSplit(request->frame(), absl::MaxSplits(' ', 2));
    int32_t timeout_ms = 0;
    if (words[0] == "set" && words.size() == 3) {
      request->api = kSet;
      store_.Set(words[1], gyre::Buffer::CopyOf(words[2]));
      purgatory_->CheckAndComplete(WatchKeyOf(words[1]));
      request.Reply(Answer("+"));
    } else if (words[0] == "get" && words.size() == 2) {
      request->api = kGet;
      request.Reply(Answer(store_.Get(words[1])));
    } else if (words[0] == "wait" && words.size() == 3 && absl::SimpleAtoi(words[1], &timeout_ms) &&
               timeout_ms >= 0) {
      request->api = kWait;
      const std::string key(words[2]);
      request->ReleaseFrame();  // nobody's memory while it waits
      purgatory_->TryCompleteElseWatch(
          gyre::MakeRef<Wait>(store_, key, timeout_ms, std::move(request)), {WatchKeyOf(key)});
    } else if (words[0] == "keys" && words.size() == 1) {
      request->api = kKeys;
      std::optional<gyre::Buffer> keys = store_.ListKeys(server_->response_buffers());
      request.Reply(keys.has_value() ? gyre::NetworkSend(*std::move(keys)) : Answer("!busy"));
    } else {
      request.CloseConnection("not a request of kv_server");
    }
  }

 private:
  Store& store_;
  gyre::SocketServer* server_ = nullptr;
  std::unique_ptr<gyre::DelayedOperationPurgatory> purgatory_;
};

class ControlHandler final : public gyre::RequestHandler {
 public:
  explicit ControlHandler(Store& store) : store_(store) {}
  void Start(gyre::RequestPtr request) override {
    if (request->frame() != "count") return request.CloseConnection("not a control request");
    request.Reply(Answer(absl::StrCat("=", store_.size())));
  }

 private:
  Store& store_;
};

std::string GetSlowLog(const gyre::SocketServer& server) {
  return absl::StrCat(server.connection_options().slow_request_log_ms);
}

absl::Status SetSlowLog(gyre::SocketServer& server, absl::string_view value) {
  gyre::ConnectionOptions options = server.connection_options();
  if (!absl::SimpleAtoi(value, &options.slow_request_log_ms)) {
    return absl::InvalidArgumentError("slow_request_log_ms is a number");
  }
  return server.SetConnectionOptions(options);
}

std::string Addresses(const gyre::SocketServer& server, uint16_t admin_port) {
  const auto& bound = server.bound_endpoints();
  return absl::StrCat(bound[0].host, ":", bound[0].port, ", control on ", bound[1].port,
                      ", admin pages on ", admin_port);
}

void Configure(gyre::Service& service, gyre::RequestHandler& control) {
  service.SetFlagDefault("listen", absl::StrCat("127.0.0.1:", FLAGS_port));
  service.SetFlagDefault("admin_listen", absl::StrCat("127.0.0.1:", FLAGS_admin_port));
  service.SetFlagDefault("network_threads", "1");
  service.SetFlagDefault("memory_limit_bytes", absl::StrCat(256 << 20));
  service.SetFlagDefault("drain_timeout_ms", "5000");
  gyre::SocketServerOptions& options = service.options();
  options.listeners.resize(2);
  options.listeners[0].endpoint.listener_name = "KV";
  options.listeners[1].endpoint = {"CONTROL", "127.0.0.1",
                                   static_cast<uint16_t>(FLAGS_control_port)};
  options.listeners[1].handler = &control;
  options.listeners[1].privileged = true;
  options.lanes = {{"writes", 2}, {"reads", 1}};
  options.processor.connection.socket_request_max_bytes = kMaxFrameBytes;
  options.metric_names = gyre::MetricNames::kKafka;
  options.api_names = {"Set", "Get", "Wait", "Keys"};
}

}  // namespace

int main(int argc, char** argv) {
  gflags::SetVersionString("1");
  gyre::Service service(argc, argv);
  for (const int32_t port : {FLAGS_port, FLAGS_control_port, FLAGS_admin_port}) {
    if (port < 0 || port > 65535) {
      return service.Fail(absl::InvalidArgumentError("a port is a number from 0 to 65535"));
    }
  }
  Store store;
  KvHandler handler(store);
  ControlHandler control(store);
  Configure(service, control);
  return service.Run(
      handler, gyre::Int32LengthPrefixed(kMaxFrameBytes),
      {.on_start =
           [&](gyre::SocketServer& server) { return handler.OnStart(server, service.timer()); },
       .on_drain = [&] { handler.OnDrain(); },
       .on_stop = [&] { handler.OnStop(); },
       .live_flags = {{"slow_request_log_ms", "ms", GetSlowLog, SetSlowLog}},
       .addresses = Addresses});
}
