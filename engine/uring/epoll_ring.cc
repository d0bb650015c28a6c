#include "engine/uring/epoll_ring.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/uio.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <thread>
#include <utility>

#include "engine/base/fifo.h"
#include "engine/uring/epoll_set.h"
#include "engine/uring/file_workers.h"
#include "engine/uring/inline_calls.h"
#include "engine/uring/provided_buffers.h"
#include "engine/uring/socket_calls.h"
#include "engine/uring/socket_reactor.h"
#include "glog/logging.h"

namespace gyre::uring {
namespace {

class EpollRing final : public InlineCalls {
 public:
  EpollRing(const RingOptions& options, bool recv_is_multishot)
      : recv_is_multishot_(recv_is_multishot),
        workers_(epoll_, std::max(options.bounded_workers, 1u)) {}

  absl::Status Init() { return epoll_.Open(); }

  absl::Status Attach() override;
  absl::Status MakeSendsNonBlocking() override;
  void AcceptMultishot(Token token, int listen_fd) override { Accept(token, listen_fd, true); }
  void AcceptOnce(Token token, int listen_fd) override { Accept(token, listen_fd, false); }
  void RecvProvided(Token token, int socket_fd) override;
  void RecvProvidedOnce(Token token, int socket_fd) override;
  void RecvProvidedAtMost(Token token, int socket_fd, size_t size_bytes) override;
  void RecvInto(Token token, int socket_fd, char* to, size_t size_bytes) override;
  void SendMessage(Token token, int socket_fd, const msghdr* message, bool more_follows) override;
  void Send(Token token, int socket_fd, const char* from, size_t size_bytes,
            bool more_follows) override;
  void SendZeroCopy(Token, int, const char*, size_t, int, bool) override { RefuseZeroCopy(); }
  void SendMessageZeroCopy(Token, int, const msghdr*, bool) override { RefuseZeroCopy(); }
  void Poll(Token token, int fd, uint32_t poll_mask) override;
  void PollWritable(Token token, int socket_fd) override;
  void Connect(Token token, int socket_fd, const sockaddr* address,
               socklen_t address_size) override;
  void Cancel(Token token, Token target) override;
  void SpliceFileToPipe(Token token, const File& file, int64_t position, const PipeFds& pipe,
                        size_t size_bytes) override;
  void ReadFile(Token token, const File& file, int64_t position, const iovec* parts,
                int part_count) override;
  void WriteFile(Token token, const File& file, int64_t position, const iovec* parts,
                 int part_count) override;
  bool TryWriteFileDurably(Token token, const File& file, int64_t position, const iovec& part,
                           int registered_index) override;
  void SyncFile(Token token, const File& file) override;
  void SyncFilePrefix(Token token, const File& file, int64_t size_bytes) override;
  void ClosePipe(const PipeFds& pipe) override;
  void Close(int fd) override;
  absl::Status ProvideBuffers(char* base, uint32_t size_bytes, uint32_t count) override {
    return buffers_.Provide(base, size_bytes, count);
  }
  void ReturnBuffer(uint32_t id) override { buffers_.Return(id); }
  absl::Status RegisterBuffers(absl::Span<const iovec>) override {
    return absl::UnimplementedError("registered buffers: not available on epoll");
  }
  size_t SubmitAndReap(absl::Span<Completion> out, int64_t wait_ns) override;
  void Wake() override;
  RingStats stats() const override { return stats_; }
  bool recv_is_multishot() const override { return recv_is_multishot_; }
  bool send_zero_copy_available() const override { return false; }
  bool zero_copy_is_reported() const override { return false; }

 private:
  using Kind = SocketOperation::Kind;

  static void RefuseZeroCopy() { LOG(FATAL) << "a ring on epoll has no zero-copy sends"; }
  static FileRef Hold(const File& file) { return FileRef(const_cast<File*>(&file)); }

  void Accept(Token token, int listen_fd, bool multishot);
  void Receive(Token token, int socket_fd, char* to, size_t size_bytes, bool multishot);
  void Submit(const SocketOperation& operation);
  void Submit(FileJob job);
  void NoteSubmission();
  // Waits for events, and runs the operations that they concern.
  void RunEvents(int64_t wait_ns);
  void OnInterrupt();

  const bool recv_is_multishot_;
  std::thread::id owner_;
  RingStats stats_;
  EpollSet epoll_;
  ProvidedBuffers buffers_;
  Fifo<Completion> completions_;
  SocketCalls calls_{buffers_, completions_, stats_};
  SocketReactor reactor_{epoll_, calls_};
  FileWorkers workers_;

  uint32_t send_events_ = POLLOUT;
  // How many of `completions_` were queued when RunEvents last returned.
  size_t backlog_count_ = 0;
  bool skipped_events_ = false;  // by the last SubmitAndReap
  // Tells a Wake() from a worker's interrupt. Set in Wake(), taken in OnInterrupt().
  std::atomic<bool> wake_requested_{false};
  // A wake-up that was reaped by a call that did not wait ends the next wait.
  bool woken_ = false;
};

absl::Status EpollRing::Attach() {
  owner_ = std::this_thread::get_id();
  return absl::OkStatus();
}

absl::Status EpollRing::MakeSendsNonBlocking() {
  send_events_ = 0;
  return absl::OkStatus();
}

void EpollRing::NoteSubmission() {
  DCHECK(owner_ == std::this_thread::get_id())
      << "a ring is used by the thread that attached to it";
  ++stats_.submissions;
}

// --- sockets --------------------------------------------------------------------

void EpollRing::Submit(const SocketOperation& operation) {
  NoteSubmission();
  reactor_.Submit(operation);
}

void EpollRing::Accept(Token token, int listen_fd, bool multishot) {
  ++stats_.accept_arms;
  // io_uring accepts from a blocking socket too, and accept4 has no MSG_DONTWAIT.
  const int on = 1;
  ioctl(listen_fd, FIONBIO, &on);
  Submit({.kind = Kind::kAccept,
          .multishot = multishot,
          .token = token,
          .fd = listen_fd,
          .events = POLLIN});
}

void EpollRing::Receive(Token token, int socket_fd, char* to, size_t size_bytes, bool multishot) {
  if (to == nullptr) ++stats_.receive_arms;
  Submit({.kind = Kind::kReceive,
          .multishot = multishot,
          .token = token,
          .fd = socket_fd,
          .events = POLLIN,
          .to = to,
          .size_bytes = size_bytes});
}

void EpollRing::RecvProvided(Token token, int socket_fd) {
  Receive(token, socket_fd, nullptr, buffers_.size_bytes(), recv_is_multishot_);
}

void EpollRing::RecvProvidedOnce(Token token, int socket_fd) {
  Receive(token, socket_fd, nullptr, buffers_.size_bytes(), /*multishot=*/false);
}

void EpollRing::RecvProvidedAtMost(Token token, int socket_fd, size_t size_bytes) {
  DCHECK_GT(size_bytes, 0u);
  Receive(token, socket_fd, nullptr, std::min<size_t>(size_bytes, buffers_.size_bytes()),
          /*multishot=*/false);
}

void EpollRing::RecvInto(Token token, int socket_fd, char* to, size_t size_bytes) {
  Receive(token, socket_fd, to, std::min(size_bytes, kMaxTransferBytes), /*multishot=*/false);
}

void EpollRing::SendMessage(Token token, int socket_fd, const msghdr* message, bool more_follows) {
  Submit({.kind = Kind::kSendMessage,
          .token = token,
          .fd = socket_fd,
          .events = send_events_,
          .send_flags = more_follows ? MSG_MORE : 0,
          .from = message});
}

void EpollRing::Send(Token token, int socket_fd, const char* from, size_t size_bytes,
                     bool more_follows) {
  Submit({.kind = Kind::kSend,
          .token = token,
          .fd = socket_fd,
          .events = send_events_,
          .send_flags = more_follows ? MSG_MORE : 0,
          .from = from,
          .size_bytes = size_bytes});
}

void EpollRing::Poll(Token token, int fd, uint32_t poll_mask) {
  Submit({.kind = Kind::kPoll, .token = token, .fd = fd, .events = poll_mask | POLLRDHUP});
}

void EpollRing::PollWritable(Token token, int socket_fd) {
  Submit({.kind = Kind::kPoll, .token = token, .fd = socket_fd, .events = POLLOUT});
}

void EpollRing::Connect(Token token, int socket_fd, const sockaddr* address,
                        socklen_t address_size) {
  Submit({.kind = Kind::kConnect,
          .token = token,
          .fd = socket_fd,
          .events = POLLOUT,
          .from = address,
          .size_bytes = address_size});
}

void EpollRing::Cancel(Token token, Token target) {
  Submit({.kind = Kind::kCancel, .token = token, .target = target});
}

void EpollRing::Close(int fd) {
  reactor_.OnClose(fd);
  InlineCalls::Close(fd);
}

// --- files ----------------------------------------------------------------------

void EpollRing::Submit(FileJob job) {
  NoteSubmission();
  ++stats_.worker_operations;
  job.fd = job.file->fd();
  const Token token = job.token;
  if (workers_.TrySubmit(std::move(job))) return;
  NoteUnstartedOperation(stats_);
  completions_.PushBack({token, IoResult::Error(ECANCELED)});
}

void EpollRing::SpliceFileToPipe(Token token, const File& file, int64_t position,
                                 const PipeFds& pipe, size_t size_bytes) {
  Submit({.kind = FileJob::Kind::kSplice,
          .token = token,
          .file = Hold(file),
          .position = position,
          .pipe_fd = pipe.write_fd,
          .size_bytes = std::min(size_bytes, kMaxTransferBytes)});
}

void EpollRing::ReadFile(Token token, const File& file, int64_t position, const iovec* parts,
                         int part_count) {
  size_t size_bytes = 0;
  for (int i = 0; i < part_count; ++i) size_bytes += parts[i].iov_len;
  // Bytes that are in the page cache need no worker.
  const ssize_t resident_bytes = preadv2(file.fd(), parts, part_count, position, RWF_NOWAIT);
  if (std::cmp_equal(resident_bytes, size_bytes)) {
    NoteSubmission();
    return completions_.PushBack({token, IoResult::Bytes(static_cast<int32_t>(resident_bytes))});
  }
  Submit({.kind = FileJob::Kind::kRead,
          .token = token,
          .file = Hold(file),
          .position = position,
          .parts = {parts, parts + part_count},
          .size_bytes = std::min(size_bytes, kMaxTransferBytes)});
}

void EpollRing::WriteFile(Token token, const File& file, int64_t position, const iovec* parts,
                          int part_count) {
  Submit({.kind = FileJob::Kind::kWrite,
          .token = token,
          .file = Hold(file),
          .position = position,
          .parts = {parts, parts + part_count}});
}

bool EpollRing::TryWriteFileDurably(Token token, const File& file, int64_t position,
                                    const iovec& part, int registered_index) {
  Submit({.kind = FileJob::Kind::kWriteDurably,
          .token = token,
          .file = Hold(file),
          .position = position,
          .parts = {part}});
  return true;
}

void EpollRing::SyncFile(Token token, const File& file) {
  Submit({.kind = FileJob::Kind::kSync, .token = token, .file = Hold(file)});
}

void EpollRing::SyncFilePrefix(Token token, const File& file, int64_t size_bytes) {
  Submit({.kind = FileJob::Kind::kSyncPrefix,
          .token = token,
          .file = Hold(file),
          .size_bytes = static_cast<size_t>(size_bytes)});
}

void EpollRing::ClosePipe(const PipeFds& pipe) {
  workers_.AwaitPipe(pipe.write_fd);
  InlineCalls::ClosePipe(pipe);
}

// --- waiting --------------------------------------------------------------------

size_t EpollRing::SubmitAndReap(absl::Span<Completion> out, int64_t wait_ns) {
  reactor_.RunSubmitted();
  // Sends complete at once. Handing their completions over without asking for events leaves one
  // epoll_wait for a round of requests and answers. Every other call asks, so that a stream of
  // sends cannot starve the receives, unless the last events have not all been handed over.
  const bool skips_events = !completions_.empty() && (!skipped_events_ || backlog_count_ > 0);
  skipped_events_ = skips_events;
  if (!skips_events) {
    const bool has_work = woken_ || !completions_.empty() || reactor_.has_ready();
    RunEvents(has_work ? 0 : wait_ns);
    backlog_count_ = completions_.size();
  }
  if (wait_ns != 0) woken_ = false;

  const size_t count = std::min(out.size(), completions_.size());
  for (size_t i = 0; i < count; ++i) out[i] = completions_.PopFront();
  backlog_count_ -= std::min(count, backlog_count_);
  stats_.completions += count;
  return count;
}

void EpollRing::RunEvents(int64_t wait_ns) {
  ++stats_.enters;
  for (const epoll_event& event : epoll_.Wait(wait_ns)) {
    if (event.data.fd == EpollSet::kInterrupt) {
      OnInterrupt();
    } else {
      reactor_.OnEvent(event.data.fd, event.events);
    }
  }
  reactor_.RunReady();
}

void EpollRing::OnInterrupt() {
  if (wake_requested_.exchange(false, std::memory_order_acq_rel)) {
    ++stats_.wakes;
    woken_ = true;
  }
  workers_.TakeFinished(&completions_);
}

void EpollRing::Wake() {
  if (!wake_requested_.exchange(true, std::memory_order_acq_rel)) epoll_.Interrupt();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Ring>> CreateEpollRing(const RingOptions& options,
                                                      bool recv_is_multishot) {
  if (options.busy_poll_us != 0) {
    return absl::UnimplementedError("busy polling needs io_uring; set busy_poll_us to 0");
  }
  IgnoreSigpipe();
  auto ring = std::make_unique<EpollRing>(options, recv_is_multishot);
  if (absl::Status status = ring->Init(); !status.ok()) return status;
  return std::unique_ptr<Ring>(std::move(ring));
}

}  // namespace gyre::uring
