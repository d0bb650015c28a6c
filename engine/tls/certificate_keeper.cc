#include "engine/tls/certificate_keeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/metrics/exposition.h"
#include "engine/tls/certificate.h"
#include "engine/tls/stores.h"
#include "engine/tls/ticket_keys.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::Duration kDay = absl::Hours(24);
constexpr int kWarningDays = 30;

CertificateInfo FirstToExpire(const TlsContext& context) {
  return std::ranges::min(context.chain(), {}, &CertificateInfo::not_after);
}

}  // namespace

CertificateKeeper::CertificateKeeper(std::string listener_name, TlsContext& context,
                                     MetricRegistry* metrics)
    : listener_name_(std::move(listener_name)), context_(context), metrics_(metrics) {
  LogCertificate();
  if (metrics_ == nullptr) return;
  const std::string label = MetricLabel("listener", listener_name_);
  const auto add_counter = [&](const char* result) {
    return metrics_->AddCounter("tls_certificate_reloads_total",
                                "Attempts to load a listener's key store and trust store again.",
                                MetricLabels(label, MetricLabel("result", result)));
  };
  loaded_ = add_counter("loaded");
  refused_ = add_counter("refused");
  metrics_->AddCallbackGauge(
      "tls_certificate_expiry_timestamp_seconds",
      "The Unix time at which the first certificate of a listener's chain expires.", label,
      [](const void* of) {
        return absl::ToUnixSeconds(FirstToExpire(*static_cast<const TlsContext*>(of)).not_after);
      },
      &context_);
}

CertificateKeeper::~CertificateKeeper() {
  if (metrics_ != nullptr) metrics_->RemoveCallbackGauges(&context_);
}

void CertificateKeeper::LogCertificate() const {
  const CertificateInfo own = context_.chain().front();
  LOG(INFO) << "listener " << listener_name_ << " serves the certificate of " << own.subject
            << ", valid until " << CertificateTime(own.not_after);
}

absl::Status CertificateKeeper::Reload() {
  MutexLock lock(mutex_);
  std::string digest = DigestOfFiles(context_.options());
  if (absl::Status status = context_.Reload(); !status.ok()) {
    refused_.Increment();
    LOG_IF(WARNING, digest != refused_digest_)
        << "listener " << listener_name_ << " keeps its old stores: " << status.message();
    refused_digest_ = std::move(digest);
    return status;
  }
  loaded_.Increment();
  refused_digest_.clear();
  next_warning_ = absl::InfinitePast();
  LogCertificate();
  for (const std::string& warning : context_.Warnings(/*host=*/"")) {
    LOG(WARNING) << "listener " << listener_name_ << ": " << warning;
  }
  return absl::OkStatus();
}

void CertificateKeeper::ReloadIfChanged() {
  // Reload logs and counts a failure.
  if (context_.FilesChanged()) Reload().IgnoreError();
}

void CertificateKeeper::WarnOfExpiry(absl::Time now) {
  MutexLock lock(mutex_);
  const CertificateInfo first = FirstToExpire(context_);
  if (now <= next_warning_ || first.not_after - now > kWarningDays * kDay) return;
  next_warning_ = now + kDay;
  if (now > first.not_after) {
    LOG(ERROR) << "clients refuse listener " << listener_name_ << ": "
               << first.CheckValidAt(now).message();
    return;
  }
  next_warning_ = std::min(next_warning_, first.not_after);
  LOG(WARNING) << "listener " << listener_name_ << ": the certificate of " << first.subject
               << " expires at " << CertificateTime(first.not_after)
               << " (days left: " << (first.not_after - now) / kDay << "); renew the certificate";
}

absl::Status CertificateKeeper::Health(absl::Time now) const {
  const std::vector<CertificateInfo> chain = context_.chain();
  for (size_t i = 0; i < chain.size(); ++i) {
    // A store may end in further certificates, which clients can do without.
    if (i > 0 &&
        (chain[i].subject != chain[i - 1].issuer || chain[i - 1].subject == chain[i - 1].issuer))
      break;
    if (const absl::Status valid = chain[i].CheckValidAt(now); !valid.ok()) {
      return absl::UnavailableError(
          absl::StrCat("clients refuse listener ", listener_name_, ": ", valid.message()));
    }
  }
  return absl::OkStatus();
}

void CertificateKeeper::MaybeRotateTicketKeys(int64_t now_ns) {
  MutexLock lock(mutex_);
  if (now_ns < next_rotation_ns_ || !context_.TryRotateTicketKeys()) return;
  next_rotation_ns_ = now_ns + tls::kTicketLifetimeSeconds * int64_t{1'000'000'000};
}

}  // namespace gyre
