#include "engine/tls/stream/tls_metrics.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/metrics/exposition.h"

namespace gyre::tls {

TlsMetrics::TlsMetrics(MetricRegistry* registry, absl::string_view listener) {
  if (registry == nullptr) return;
  const std::string label = MetricLabel("listener", listener);
  const auto handshakes = [&](absl::string_view result) {
    return registry->AddCounter("tls_handshakes_total", "TLS handshakes, by result.",
                                absl::StrCat(label, ",", MetricLabel("result", result)));
  };
  full = handshakes("full");
  resumed = handshakes("resumed");
  failed = handshakes("failed");
  plaintext = handshakes("plaintext");
  timeout = handshakes("timeout");
  abandoned = handshakes("abandoned");
  overloaded = handshakes("overloaded");
  record_failures =
      registry->AddCounter("tls_record_failures_total",
                           "Connections closed for a TLS error after the handshake.", label);
  offloads = registry->AddCounter("tls_kernel_offloads_total",
                                  "Connections whose sending key went to the kernel.", label);
}

}  // namespace gyre::tls
