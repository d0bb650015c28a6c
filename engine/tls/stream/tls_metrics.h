// The counters of one TLS listener. Each connection counts under exactly one handshake result.
//
// Threads: any.
#ifndef GYRE_ENGINE_TLS_STREAM_TLS_METRICS_H_
#define GYRE_ENGINE_TLS_STREAM_TLS_METRICS_H_

#include "absl/strings/string_view.h"
#include "engine/metrics/counter.h"
#include "engine/metrics/metric_registry.h"

namespace gyre::tls {

struct TlsMetrics {
  // Counts nothing with a null registry.
  TlsMetrics(MetricRegistry* registry, absl::string_view listener);

  Counter full;
  Counter resumed;
  Counter failed;
  Counter plaintext;  // the client does not speak TLS
  Counter timeout;
  Counter abandoned;   // the connection ended first, as a port check does
  Counter overloaded;  // the handshake queue was full

  Counter record_failures;
  Counter offloads;
};

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_TLS_METRICS_H_
