#include "engine/tls/stream/tls_stream.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/limits.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/stream/kernel_tls.h"
#include "engine/tls/stream/record_header.h"
#include "glog/logging.h"

namespace gyre::tls {
namespace {

// OpenSSL's memory during a handshake, about.
constexpr size_t kEngineBytes = 50'000;
// The resident memory afterwards with OpenSSL 3.0, and for each byte of a client's certificates.
constexpr size_t kIdleBytes = 20'000;
constexpr size_t kParsedPerCertificateByte = 8;
// The least buffer for an incomplete record.
constexpr size_t kLeastPartialBytes = 256;
// Leaves room for two hellos and a client's certificate chain, of 32 KiB each.
constexpr size_t kMaxHandshakeBytes = size_t{128} * 1024;
// Leaves room for post-quantum key shares, and for a ticket that holds a certificate.
constexpr uint32_t kMaxHelloBytes = 32 * 1024;
// Later steps go first in the pool, so tiny records must not buy any number of them.
constexpr int kMaxSteps = 64;
// Key updates, warnings and empty records cost time and bring no request.
constexpr int kMaxRecordsWithoutData = 32;

constexpr char kRecordTooLong[] = "a record is longer than TLS allows";

// OpenSSL allocates the length that a hello announces, up to 128 KiB, before the bytes come.
bool AnnouncesModestHello(absl::string_view first_record) {
  constexpr uint32_t kLengthMask = 0xffffff;  // the message's type comes first
  return RecordBytes(first_record) >= kHeaderBytes + sizeof(uint32_t) &&
         (LoadBigEndian<uint32_t>(&first_record[kHeaderBytes]) & kLengthMask) <= kMaxHelloBytes;
}

absl::string_view WholeRecords(absl::string_view wire) {
  absl::string_view rest = wire;
  while (RecordBytes(rest) <= rest.size()) rest.remove_prefix(RecordBytes(rest));
  return wire.substr(0, wire.size() - rest.size());
}

}  // namespace

TlsStream::~TlsStream() {
  if (state_ != State::kHandshaking) return;
  (deadline_passed_ ? shared_.metrics.timeout : shared_.metrics.abandoned).Increment();
}

int64_t TlsStream::held_bytes() const {
  if (state_ != State::kHandshaking) return partial_.size_bytes();
  return static_cast<int64_t>(handshake_bytes_ + (engine_ != nullptr ? kEngineBytes : 0));
}

int64_t TlsStream::state_bytes() const {
  if (engine_ == nullptr) return 0;
  const bool has_certificate = SSL_get0_peer_certificate(engine_->ssl()) != nullptr;
  return static_cast<int64_t>(kIdleBytes +
                              (has_certificate ? kParsedPerCertificateByte * handshake_bytes_ : 0));
}

Stream::Need TlsStream::need() const {
  const absl::string_view begun = state_ == State::kHandshaking ? input_ : partial();
  const size_t record_bytes = RecordBytes(begun);
  if (begun.size() < kHeaderBytes || begun.size() >= record_bytes) return {};
  Need need = {.wire_bytes = record_bytes - begun.size()};
  if (state_ != State::kHandshaking) {
    need.memory_bytes = static_cast<int64_t>(record_bytes) - partial_.size_bytes();
  } else if (engine_ == nullptr) {
    // The handshake's later records need nothing: they lead to the release of this memory.
    need.memory_bytes = static_cast<int64_t>(need.wire_bytes + kEngineBytes);
  }
  return need;
}

size_t TlsStream::header_bytes() const { return kHeaderBytes; }

void TlsStream::CheckInvariants() const {
  CHECK((state_ == State::kFailed) == !failure_.empty());
  CHECK(partial_bytes_ <= partial_.size_bytes() && partial_bytes_ <= kMaxRecordBytes);
  CHECK(partial_bytes_ <= RecordBytes(partial())) << "the buffer holds bytes of a second record";
  CHECK(input_.size() <= handshake_bytes_ && steps_ <= kMaxSteps);
  switch (state_) {
    case State::kHandshaking:
      CHECK(handshake_bytes_ <= kMaxHandshakeBytes && partial_bytes_ == 0 && principal_.empty());
      CHECK(steps_ > 0 || (engine_ == nullptr && output_.empty())) << "work before a whole record";
      break;
    case State::kOpen:
    case State::kPeerFinished:
      CHECK(engine_ != nullptr && steps_ > 0 && records_without_data_ <= kMaxRecordsWithoutData);
      break;
    case State::kFailed:
      break;
  }
}

// --- the handshake -----------------------------------------------------------------

bool TlsStream::Handshake(absl::string_view wire, StepListener& listener) {
  DCHECK(state_ == State::kHandshaking);
  TlsMetrics& metrics = shared_.metrics;
  absl::StrAppend(&input_, wire);
  handshake_bytes_ += wire.size();
  listener_ = &listener;
  if (steps_ == 0 && TypeOf(input_) != RecordType::kHandshake) {
    // Kafka sends the same alert. A plaintext client reports it as a response of 352518912 bytes,
    // and a search for that number finds the explanation.
    RefuseHandshake(metrics.plaintext, SSL_AD_INTERNAL_ERROR,
                    "plaintext on a TLS listener; turn on TLS in the client");
  } else if (RecordBytes(input_) > kMaxRecordBytes) {
    RefuseHandshake(metrics.failed, SSL_AD_RECORD_OVERFLOW, kRecordTooLong);
  } else if (handshake_bytes_ > kMaxHandshakeBytes || steps_ == kMaxSteps) {
    RefuseHandshake(metrics.failed, SSL_AD_UNEXPECTED_MESSAGE,
                    "the client's handshake has more than 128 KiB or 64 pieces");
  }
  if (state_ == State::kFailed || RecordBytes(input_) > input_.size()) return false;
  if (steps_ == 0 && !AnnouncesModestHello(input_)) {
    RefuseHandshake(metrics.failed, SSL_AD_ILLEGAL_PARAMETER,
                    "the client's first record does not begin a hello of at most 32 KiB");
    return false;
  }
  if (steps_++ > 0) {
    shared_.pool.EnqueueLater(this);
    return true;
  }
  if (shared_.pool.TryEnqueueFirst(this)) return true;
  // Java's clients give up after an alert, but try again after a plain close.
  FailHandshake(metrics.overloaded,
                "too many handshakes wait for the CPU; limit the rate of new connections");
  return false;
}

void TlsStream::Run() {
  Step();
  listener_->OnStepDone();
}

void TlsStream::Step() {
  DCHECK(state_ == State::kHandshaking && RecordBytes(input_) <= input_.size());
  Counter& failed = shared_.metrics.failed;
  if (engine_ == nullptr) engine_ = SslEngine::Create(shared_.context.NewSsl(), output_);
  if (engine_ == nullptr) return FailHandshake(failed, TakeOpenSslError());
  const absl::string_view offered = WholeRecords(input_);
  absl::string_view rest = offered;
  const absl::StatusOr<bool> complete = engine_->Handshake(&rest);
  input_.erase(0, offered.size() - rest.size());
  if (!complete.ok()) return FailHandshake(failed, complete.status().message());
  if (*complete) Establish();
}

void TlsStream::Establish() {
  absl::StatusOr<std::string> principal = shared_.context.PrincipalOf(engine_->ssl());
  const bool resumed = SSL_session_reused(engine_->ssl()) == 1;
  if (!principal.ok()) return FailHandshake(shared_.metrics.failed, principal.status().message());
  principal_ = *std::move(principal);
  state_ = State::kOpen;
  (resumed ? shared_.metrics.resumed : shared_.metrics.full).Increment();
}

Stream::Established TlsStream::TakeEstablished() {
  DCHECK(state_ == State::kOpen);
  return {std::exchange(principal_, {}), std::exchange(input_, {})};
}

void TlsStream::FailHandshake(Counter& result, absl::string_view reason) {
  result.Increment();
  failure_ = absl::StrCat("the TLS handshake failed: ", reason);
  state_ = State::kFailed;
  engine_.reset();
}

void TlsStream::RefuseHandshake(Counter& result, char alert, absl::string_view reason) {
  // After the first step the client may expect encrypted alerts.
  if (steps_ == 0) output_ = {SSL3_RT_ALERT, 3, 3, 0, 2, SSL3_AL_FATAL, alert};
  FailHandshake(result, reason);
}

// --- receiving ---------------------------------------------------------------------

size_t TlsStream::Decode(absl::string_view* wire, absl::Span<char> plain) {
  size_t plain_bytes = 0;
  if (state_ != State::kOpen) return 0;
  engine_->BeginRecords();
  while (state_ == State::kOpen) {
    const absl::string_view record = NextRecord(wire);
    if (record.empty() || record.size() - kHeaderBytes > plain.size() - plain_bytes) break;
    plain_bytes += Open(record, plain.data() + plain_bytes);
    if (std::exchange(partial_bytes_, 0) == 0) wire->remove_prefix(record.size());
    partial_.Reset();
  }
  engine_->EndRecords();
  return plain_bytes;
}

absl::string_view TlsStream::NextRecord(absl::string_view* wire) {
  for (;;) {
    const absl::string_view known = partial_bytes_ > 0 ? partial() : *wire;
    const size_t record_bytes = RecordBytes(known);
    if (record_bytes > kMaxRecordBytes) {
      Fail(kRecordTooLong);
      return {};
    }
    if (record_bytes <= known.size()) return known.substr(0, record_bytes);
    if (wire->empty()) return {};
    const absl::string_view piece = wire->substr(0, record_bytes - partial_bytes_);
    AppendToPartial(piece, record_bytes);
    wire->remove_prefix(piece.size());
  }
}

void TlsStream::AppendToPartial(absl::string_view bytes, size_t record_bytes) {
  const size_t needed_bytes = partial_bytes_ + bytes.size();
  DCHECK_LE(needed_bytes, record_bytes);
  if (needed_bytes > partial_.size_bytes()) {
    // A length that was only announced takes little.
    const size_t modest_bytes = std::max(std::bit_ceil(needed_bytes), kLeastPartialBytes);
    const size_t capacity_bytes =
        needed_bytes > kPageBytes ? record_bytes : std::min(record_bytes, modest_bytes);
    Buffer larger = buffers_.Allocate(static_cast<uint32_t>(capacity_bytes));
    partial().copy(larger.data(), partial_bytes_);
    partial_ = std::move(larger);
  }
  partial_bytes_ += bytes.copy(partial_.data() + partial_bytes_, bytes.size());
}

size_t TlsStream::Open(absl::string_view record, char* to) {
  const absl::StatusOr<size_t> plain_bytes = engine_->Open(record, to);
  if (!plain_bytes.ok()) {
    Fail(plain_bytes.status().message());
  } else if (*plain_bytes > 0) {
    records_without_data_ = 0;
  } else if (engine_->peer_finished()) {
    state_ = State::kPeerFinished;
  } else if (++records_without_data_ > kMaxRecordsWithoutData) {
    Fail("the client sent more than 32 key updates or other records without data in a row");
  }
  return plain_bytes.value_or(0);
}

void TlsStream::Fail(absl::string_view reason) {
  shared_.metrics.record_failures.Increment();
  failure_ = absl::StrCat("TLS failed: ", reason);
  state_ = State::kFailed;
}

// --- sending -----------------------------------------------------------------------

Buffer TlsStream::Encode(absl::string_view plain) {
  DCHECK(plain.empty() || (engine_ != nullptr && state_ != State::kHandshaking));
  const std::string own = std::exchange(output_, {});
  const size_t room_bytes = plain.empty() ? 0 : engine_->MaxSealedBytes(plain.size());
  Buffer wire = buffers_.Allocate(static_cast<uint32_t>(own.size() + room_bytes));
  own.copy(wire.data(), own.size());
  if (plain.empty()) return wire;
  const absl::StatusOr<size_t> sealed_bytes =
      engine_->Seal(plain, {wire.data() + own.size(), room_bytes});
  if (!sealed_bytes.ok()) Fail(sealed_bytes.status().message());
  wire.Truncate(static_cast<uint32_t>(own.size() + sealed_bytes.value_or(0)));
  return wire;
}

void TlsStream::End() {
  if (state_ == State::kOpen || state_ == State::kPeerFinished) engine_->Close();
}

bool TlsStream::TryOffload(uring::Ring& ring, int socket_fd) {
  if (!engine_->TryOffload(ring, socket_fd)) return false;
  shared_.metrics.offloads.Increment();
  return true;
}

IoResult TlsStream::SendOutput(uring::Ring& ring, int socket_fd) {
  DCHECK(has_output());
  const IoResult sent = SendAlertThroughKernel(ring, socket_fd, output_);
  output_.erase(0, static_cast<size_t>(sent.bytes()));
  return sent;
}

}  // namespace gyre::tls
