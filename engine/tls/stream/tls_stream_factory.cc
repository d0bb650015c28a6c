#include "engine/tls/stream/tls_stream_factory.h"

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/tls/stream/handshake_pool.h"
#include "engine/tls/stream/kernel_tls.h"
#include "engine/tls/stream/ssl_engine.h"
#include "engine/tls/stream/tls_metrics.h"
#include "glog/logging.h"

namespace gyre {
namespace {

bool ProbeAndLogKernelTls(absl::string_view listener) {
  const absl::Status probe = tls::ProbeKernelTls();
  if (probe.ok()) {
    LOG(INFO) << "listener " << listener << " lets the kernel encrypt files for TLS 1.3 clients";
  } else {
    LOG(WARNING) << "listener " << listener
                 << " encrypts in user space despite ssl.kernel.offload: " << probe.message();
  }
  return probe.ok();
}

}  // namespace

TlsStreamFactory::TlsStreamFactory(const TlsContext& context, const TlsStreamOptions& options)
    : shared_{
          .context = context,
          .metrics = tls::TlsMetrics(options.metrics, options.listener_name),
          .pool = tls::HandshakePool(options.max_queued_handshakes),
      } {}

absl::StatusOr<std::unique_ptr<TlsStreamFactory>> TlsStreamFactory::Create(
    TlsContext& context, const TlsStreamOptions& options) {
  if (options.handshake_threads < 1 || options.max_queued_handshakes < 1) {
    return absl::InvalidArgumentError(
        "handshake_threads and max_queued_handshakes must be at least 1");
  }
  if (options.kernel_offload && ProbeAndLogKernelTls(options.listener_name)) {
    context.Customize(tls::SslEngine::PrepareOffload);
  }
  auto factory = absl::WrapUnique(new TlsStreamFactory(context, options));
  GYRE_RETURN_IF_ERROR(factory->shared_.pool.Start(options.handshake_threads));
  return factory;
}

std::unique_ptr<Stream> TlsStreamFactory::NewStream(SlabPool* slab) {
  return std::make_unique<tls::TlsStream>(shared_, slab);
}

}  // namespace gyre
