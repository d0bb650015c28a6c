// Calls from this broker to the other nodes of its cluster: controllers and brokers.
//
// A link is one connection with one call under way; further calls wait in order. The link asks for
// its peer's address before each call, connects, logs in, and agrees on versions. The link never
// repeats a call, because only the caller knows whether that is safe.
//
// Threads: any, without blocking. Every callback runs on the NodeThread, never within the call that
// was given the callback, and under no lock. Once the thread has stopped, callbacks are destroyed
// without being run, so an object that outlives the thread needs no further care.
#ifndef GYRE_ENGINE_BROKER_NODES_NODE_LINK_H_
#define GYRE_ENGINE_BROKER_NODES_NODE_LINK_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/wire/api_key.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

namespace gyre {

struct NodeAddress {
  std::string host;
  uint16_t port = 0;

  std::string ToString() const;
  bool operator==(const NodeAddress&) const = default;
};

// The kind decides on TLS and SASL.
enum class NodeKind : uint8_t { kController, kBroker };

struct NodeAnswer {
  int16_t version = 0;
  absl::string_view body;  // behind the response header
  // A copy keeps `body` valid after the callback. The link reuses the memory once no copy is left.
  std::shared_ptr<const void> owner;
};

struct CallOptions {
  // The call takes the highest of these versions that the peer has.
  int16_t min_version = 0;
  int16_t max_version = 0;
  // From the call to its answer, with the wait for an address and a connection.
  int64_t timeout_ms = 30'000;
};

struct NodeCall {
  ApiKey api = ApiKey::kApiVersions;
  CallOptions options;
  // Makes the request's body just before the request is sent. Runs at most once.
  absl::AnyInvocable<std::string(int16_t version)> encode;
  // The message of an error names the peer. UNAVAILABLE: the connection failed. DEADLINE_EXCEEDED.
  // UNIMPLEMENTED: the peer has none of the versions. DATA_LOSS: the answer is malformed. After an
  // error the peer may have carried the request out, unless `encode` has not run.
  absl::AnyInvocable<void(absl::StatusOr<NodeAnswer>)> done;
};

// A decoded answer, whose views point into `owner`.
template <typename Response>
struct Answered {
  Response response;
  int16_t version = 0;
  std::shared_ptr<const void> owner;
};

template <typename Message>
std::string EncodeBody(const Message& message, int16_t version) {
  std::string bytes(message.EncodedSize(version), '\0');
  wire::Writer writer(bytes.data(), bytes.size());
  message.Encode(writer, version);
  return bytes;
}

class NodeLink {
 public:
  virtual ~NodeLink() = default;

  virtual void Call(NodeCall call) = 0;
  // Ends the connection. The callbacks of waiting and later calls are destroyed without being run.
  // On the NodeThread this holds at once.
  virtual void Close() = 0;

  // Call with a decoded answer. `encode` is `std::string(int16_t version)`, and `done` is
  // `void(absl::StatusOr<Answered<Request::Response>>)`.
  template <typename Request, typename Encode, typename Done>
  void Ask(const CallOptions& options, Encode encode, Done done) {
    auto decode = [this, done = std::move(done)](absl::StatusOr<NodeAnswer> answer) mutable {
      using Result = absl::StatusOr<Answered<typename Request::Response>>;
      if (!answer.ok()) return done(Result(answer.status()));
      Answered<typename Request::Response> answered{{}, answer->version, std::move(answer->owner)};
      wire::Reader reader(answer->body);
      reader.set_allocation_limit(kMaxDecodedBytes);
      if (answered.response.Decode(reader, answer->version)) {
        return done(Result(std::move(answered)));
      }
      return done(Result(RejectAnswer(Request::kApiKey)));
    };
    Call({Request::kApiKey, options, std::move(encode), std::move(decode)});
  }

 protected:
  // Within a callback: drops the connection of a malformed answer, and returns the call's error.
  virtual absl::Status RejectAnswer(ApiKey api) = 0;

 private:
  static constexpr size_t kMaxDecodedBytes = 64 << 20;
};

struct LinkOptions {
  // Names the link in client ids, log lines and metrics: "heartbeat", "replica-fetcher".
  std::string purpose;
  NodeKind kind = NodeKind::kBroker;
  // Runs on the NodeThread. While there is no address, calls wait. When the address changes, the
  // call under way fails with UNAVAILABLE, so nobody waits long for a peer that was replaced.
  std::function<std::optional<NodeAddress>()> address;
  // A larger answer is DATA_LOSS. Memory grows with the bytes that arrive.
  int64_t max_answer_bytes = 100 << 20;
};

// A thread with a ring, which serves links and runs the work of their owners. Work that blocks
// holds up every link of the thread.
class NodeThread {
 public:
  using Task = absl::AnyInvocable<void()>;

  virtual ~NodeThread() = default;

  // The link stays open until Close, or until the thread stops. Links and tasks may be made before
  // the thread starts.
  virtual std::shared_ptr<NodeLink> Open(LinkOptions options) = 0;
  // Tasks without a delay run in the order of these calls.
  virtual void PostAfter(int64_t delay_ms, Task task) = 0;
  void Post(Task task) { PostAfter(0, std::move(task)); }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_NODE_LINK_H_
