// Keeps one listener's certificate current: reloads the stores, counts and logs the outcomes, warns
// as the expiry comes near, and rotates the keys of session tickets.
//
// Threads: any; calls take turns, and read files.
// Borrows: the context, which is a server's, and the registry.
#ifndef GYRE_ENGINE_TLS_CERTIFICATE_KEEPER_H_
#define GYRE_ENGINE_TLS_CERTIFICATE_KEEPER_H_

#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/counter.h"
#include "engine/metrics/metric_registry.h"
#include "engine/tls/tls_context.h"

namespace gyre {

class CertificateKeeper {
 public:
  // `metrics` may be null.
  CertificateKeeper(std::string listener_name, TlsContext& context, MetricRegistry* metrics);
  ~CertificateKeeper();

  // After a failure the old certificate still serves.
  absl::Status Reload();
  // Tries unusable files again at each call, because a certificate may become valid. The log gets
  // one line for each content.
  void ReloadIfChanged();
  // Logs a line a day during the last 30 days of the chain, and after them.
  void WarnOfExpiry(absl::Time now);
  // Fails if the certificate or one of its issuers is not valid at `now`. Waits for no reload.
  absl::Status Health(absl::Time now) const;
  // Rotates once in a ticket's lifetime. `now_ns` is monotonic.
  void MaybeRotateTicketKeys(int64_t now_ns);

 private:
  void LogCertificate() const;

  const std::string listener_name_;
  TlsContext& context_;
  MetricRegistry* const metrics_;
  Counter loaded_;
  Counter refused_;

  Mutex mutex_;
  std::string refused_digest_ ABSL_GUARDED_BY(mutex_);
  absl::Time next_warning_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  int64_t next_rotation_ns_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_CERTIFICATE_KEEPER_H_
