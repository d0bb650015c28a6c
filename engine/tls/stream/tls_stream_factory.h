// Puts TLS on a listener: set ListenerOptions::streams to the factory. The listener's
// login.timeout_ms is the deadline of the handshake.
//
// Threads: any.
// Owns: the handshake threads.  Borrows: the context and the registry.
// The factory must outlive the server.
#ifndef GYRE_ENGINE_TLS_STREAM_TLS_STREAM_FACTORY_H_
#define GYRE_ENGINE_TLS_STREAM_TLS_STREAM_FACTORY_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/stream/stream.h"
#include "engine/tls/stream/tls_stream.h"
#include "engine/tls/tls_context.h"

namespace gyre {

struct TlsStreamOptions {
  std::string listener_name;          // for metrics and the log
  MetricRegistry* metrics = nullptr;  // null: nothing is counted
  // The kernel encrypts for TLS 1.3 connections that send files, if the kernel can.
  bool kernel_offload = false;
  int handshake_threads = 2;  // at least 1
  // A new client is disconnected while so many handshakes wait for a thread. At least 1.
  size_t max_queued_handshakes = 4096;
};

class TlsStreamFactory final : public StreamFactory {
 public:
  // `context` is a server's, and has made no connection yet.
  static absl::StatusOr<std::unique_ptr<TlsStreamFactory>> Create(TlsContext& context,
                                                                  const TlsStreamOptions& options);

  std::unique_ptr<Stream> NewStream(SlabPool* slab) override;

 private:
  TlsStreamFactory(const TlsContext& context, const TlsStreamOptions& options);

  tls::TlsStream::Shared shared_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_STREAM_TLS_STREAM_FACTORY_H_
