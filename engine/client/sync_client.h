// A blocking Kafka client with one request at a time, for set-up and administration. No call waits
// longer than the timeout.
//
// Threads: the thread that made the client.
#ifndef GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_
#define GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/client/answer_decoder.h"
#include "engine/client/client_options.h"
#include "engine/client/frames.h"
#include "engine/client/host_names.h"
#include "engine/network/connector.h"
#include "proto/frame.h"

namespace gyre {

class SyncClient final : public ConnectorEvents {
 public:
  static absl::StatusOr<std::unique_ptr<SyncClient>> Make(std::unique_ptr<uring::Ring> ring,
                                                          const ClientOptions& options,
                                                          const Clock& clock,
                                                          const std::atomic<bool>& interrupted);

  // Closes the previous connection, if any.
  absl::Status ConnectTo(const NamedAddress& peer);

  const NamedAddress& peer() const { return peer_; }
  const ClientOptions& options() const { return options_; }
  // While this is false, calls wait for their answers despite an interruption.
  void set_interruptible(bool interruptible) { interruptible_ = interruptible; }

  // Views in the response last until the next call.
  template <typename Request>
  absl::StatusOr<typename Request::Response> Call(const Request& request, int16_t version) {
    const absl::string_view api = ApiKeyName(Request::kApiKey);
    GYRE_RETURN_IF_ERROR(
        Exchange(RequestFrame(request, options_.client_id, ++correlation_id_, version), api));
    typename Request::Response response;
    if (!DecodeAnswer(frame_, correlation_id_, version, response)) {
      return absl::DataLossError(absl::StrCat(peer_.ToString(), ": what it answered to ", api,
                                              " is not what a Kafka broker answers"));
    }
    return response;
  }

  void OnConnected(ConnectionHandle connection) override;
  void OnFrame(ConnectionHandle connection, absl::string_view payload) override;
  void OnClosed(ConnectionHandle connection, const absl::Status& why) override;

 private:
  SyncClient(const ClientOptions& options, const Clock& clock, const std::atomic<bool>& interrupted)
      : clock_(clock), interrupted_(interrupted), options_(options) {}

  absl::Status Exchange(std::string request, absl::string_view api);
  // Turns the connector until `done` or the deadline.
  template <typename Done>
  absl::Status Await(Done done, absl::string_view what);

  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  const ClientOptions options_;
  const AnswerDecoder decoder_{64 << 20};
  std::unique_ptr<uring::Ring> ring_;
  std::unique_ptr<Connector> connector_;
  NamedAddress peer_;
  std::optional<ConnectionHandle> connection_;
  bool interruptible_ = true;
  bool connected_ = false;
  bool answered_ = false;
  absl::Status closed_;
  int32_t correlation_id_ = 0x67790000;
  std::string frame_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_
