// The server's side of one TLS connection. The stream cuts the wire into whole records. The pool
// works on those of the handshake, and the processor opens the rest. A peer gets
// neither an SSL object nor time of the pool before its first whole record.
//
// Threads: as Stream says.
// Owns: the engine.  Borrows: Shared.
#ifndef GYRE_ENGINE_TLS_STREAM_TLS_STREAM_H_
#define GYRE_ENGINE_TLS_STREAM_TLS_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/io_result.h"
#include "engine/memory/buffer.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/metrics/counter.h"
#include "engine/network/stream/stream.h"
#include "engine/tls/stream/handshake_pool.h"
#include "engine/tls/stream/ssl_engine.h"
#include "engine/tls/stream/tls_metrics.h"
#include "engine/tls/tls_context.h"

namespace gyre::tls {

class TlsStream final : public Stream, private HandshakePool::Job {
 public:
  // The common parts of a listener's streams.
  struct Shared {
    const TlsContext& context;
    TlsMetrics metrics;
    HandshakePool pool;
  };

  TlsStream(Shared& shared, SlabPool* slab) : shared_(shared), buffers_(slab) {}
  ~TlsStream() override;

  State state() const override { return state_; }
  const char* failure() const override { return failure_.c_str(); }
  int64_t held_bytes() const override;
  int64_t state_bytes() const override;
  Need need() const override;
  size_t header_bytes() const override;
  void CheckInvariants() const override;

  bool Handshake(absl::string_view wire, StepListener& listener) override;
  bool TryCancelStep() override { return shared_.pool.TryCancel(this); }
  void OnDeadlinePassed() override { deadline_passed_ = true; }
  Established TakeEstablished() override;

  size_t Decode(absl::string_view* wire, absl::Span<char> plain) override;
  size_t undecoded_bytes() const override { return partial_bytes_; }

  bool has_output() const override { return !output_.empty(); }
  Buffer Encode(absl::string_view plain) override;
  void End() override;

  bool may_offload() const override { return engine_->may_offload(); }
  bool TryOffload(uring::Ring& ring, int socket_fd) override;
  IoResult SendOutput(uring::Ring& ring, int socket_fd) override;

 private:
  // HandshakePool::Job.
  void Run() override;
  void Step();
  void Establish();
  void FailHandshake(Counter& result, absl::string_view reason);
  // For failures that OpenSSL has not seen, and so has not answered.
  void RefuseHandshake(Counter& result, char alert, absl::string_view reason);

  // The next whole record, at the front of `*wire` or in partial_; empty if there is none yet.
  absl::string_view NextRecord(absl::string_view* wire);
  absl::string_view partial() const { return {partial_.data(), partial_bytes_}; }
  void AppendToPartial(absl::string_view bytes, size_t record_bytes);
  size_t Open(absl::string_view record, char* to);
  void Fail(absl::string_view reason);

  Shared& shared_;
  SlabAllocator buffers_;
  State state_ = State::kHandshaking;
  std::string output_;
  std::string failure_;
  std::unique_ptr<SslEngine> engine_;  // from the first step on

  // During the handshake.
  StepListener* listener_ = nullptr;
  std::string input_;
  size_t handshake_bytes_ = 0;
  int steps_ = 0;
  std::string principal_;
  bool deadline_passed_ = false;

  // After the handshake.
  Buffer partial_;  // its size is its capacity
  size_t partial_bytes_ = 0;
  int records_without_data_ = 0;
};

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_TLS_STREAM_H_
