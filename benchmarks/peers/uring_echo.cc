// What does a framed echo cost with io_uring and nothing else? The least server that does the
// same job as tools/examples/echo_server: one thread, one ring (single issuer, deferred task
// work), multishot accept, multishot receive into provided buffers, frames checked against a
// limit, whole frames echoed with one send, and the engine's own rule for batched waits
// (engine/uring/wait_batching.h).
//
// Each switch tries a newer feature of the kernel. A kernel that lacks the feature ends the program
// with 1 and its answer.
#include <gflags/gflags.h>
#include <liburing.h>
#include <signal.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <new>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/peers/buffer_ring.h"
#include "benchmarks/peers/newer_abi.h"
#include "benchmarks/sockets.h"
#include "engine/uring/kernel_abi.h"
#include "engine/uring/wait_batching.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_uint32(buffer_count, 1024, "receive buffers; a power of two");
DEFINE_uint32(buffer_bytes, 4096, "bytes of a receive buffer");
DEFINE_bool(receive_bundles, false, "a receive may fill several buffers");
DEFINE_bool(incremental, false, "a receive leaves the rest of its buffer to the next receive");
DEFINE_bool(gather, false, "each frame is a part of a sendmsg");
DEFINE_bool(send_bundles, false, "each frame is a buffer of a send bundle");
DEFINE_uint32(direct_descriptors, 0, "the size of the ring's own table of sockets; 0: no table");
DEFINE_bool(timed_waits, false, "every wait has a timeout, as in a server with timers");
DEFINE_bool(registered_waits, false, "every wait has a timeout, in registered memory");
DEFINE_bool(hand_over, false, "the ring is made disabled, and another thread enables and runs it");
DEFINE_bool(any_thread, false, "the ring is not bound to a single thread");
DEFINE_uint32(busy_poll_us, 0, "the time of NAPI busy polling before a wait sleeps");
DEFINE_bool(probe, false, "end when the kernel has accepted the switches");

namespace gyre::bench {
namespace {

constexpr uint32_t kMaxFrameBytes = 1 << 20;
constexpr unsigned kMaxParts = 64;
constexpr __kernel_timespec kTimeout = {1, 0};

// The frames of a send, for --gather and --send_bundles.
struct Parts {
  std::vector<iovec> frames;
  msghdr message = {};
  std::unique_ptr<BufferRing> bundle;
};

struct Connection {
  int fd = -1;
  bool receiving = false, sending = false, closing = false;
  std::string partial;  // The head of a frame that is not whole yet.
  std::string sent;     // In flight; must not move.
  std::string waiting;  // Whole frames to send next.
  size_t unsent_bytes = 0;
  std::unique_ptr<Parts> parts;
};

enum Kind : uint64_t { kAccept, kReceive, kSend, kClose };

class UringEcho {
 public:
  UringEcho() {
    MakeRing();
    if ((FLAGS_receive_bundles || FLAGS_send_bundles) && !(ring_.features & kFeatureBundles)) {
      CheckRing(-EOPNOTSUPP, "IORING_FEAT_RECVSEND_BUNDLE");
    }
    if (FLAGS_direct_descriptors > 0) {
      CheckRing(io_uring_register_files_sparse(&ring_, FLAGS_direct_descriptors),
                "IORING_REGISTER_FILES2");
    }
    if (FLAGS_busy_poll_us > 0) {
      uring::abi::Napi napi = {FLAGS_busy_poll_us};
      Register(ring_, uring::abi::kRegisterNapi, &napi, "IORING_REGISTER_NAPI");
    }
    if (FLAGS_registered_waits) RegisterWait();
    RegisterBuffers();
  }

  [[noreturn]] void Run() {
    if (ring_.flags & IORING_SETUP_R_DISABLED) {
      Register(ring_, IORING_REGISTER_ENABLE_RINGS, nullptr, "IORING_REGISTER_ENABLE_RINGS");
    }
    listener_ = Listen("uring_echo", FLAGS_port, FLAGS_congestion);
    ArmAccept();
    for (;;) {
      const int result = SubmitAndWait();
      if (result < 0 && result != -EINTR && result != -EBUSY && result != -ETIME) {
        errno = -result;
        Die("io_uring_submit_and_wait");
      }
      unsigned head, count = 0;
      io_uring_cqe* cqe;
      io_uring_for_each_cqe(&ring_, head, cqe) {
        ++count;
        if (cqe->user_data >> 32 == kReceive) {
          batching_.OnReceive(static_cast<uint32_t>(cqe->user_data));
        }
        On(*cqe);
      }
      io_uring_cq_advance(&ring_, count);
      batching_.OnBatch(count);
    }
  }

 private:
  void MakeRing() {
    const auto make = [this](unsigned flags) {
      io_uring_params params = {};
      params.flags = flags | IORING_SETUP_TASKRUN_FLAG | IORING_SETUP_CQSIZE;
      if (FLAGS_hand_over || FLAGS_registered_waits) params.flags |= IORING_SETUP_R_DISABLED;
      params.cq_entries = 8192;
      return io_uring_queue_init_params(1024, &ring_, &params);
    };
    // Kernels before 6.1 refuse these flags.
    if (!FLAGS_any_thread && make(IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN) == 0)
      return;
    CheckRing(make(IORING_SETUP_COOP_TASKRUN), "io_uring_setup");
  }

  void RegisterWait() {
    const auto page_bytes = static_cast<size_t>(getpagesize());
    Region region = {MapPages(page_bytes), page_bytes};
    registered_wait_ = new (region.address) RegisteredWait{kTimeout};
    WaitRegion registration = {&region};
    Register(ring_, kRegisterRegion, &registration, "IORING_REGISTER_MEM_REGION");
  }

  int SubmitAndWait() {
    const bool has_min_wait = (ring_.features & uring::abi::kFeatMinTimeout) != 0;
    const auto [wanted, min_wait_us] =
        has_min_wait ? batching_.target() : uring::WaitBatching::Target();
    if (registered_wait_ != nullptr) {
      registered_wait_->min_wait_us = min_wait_us;
      return Enter(wanted, kEnterRegisteredWait, nullptr, sizeof(RegisteredWait));
    }
    if (wanted == 1 && !FLAGS_timed_waits) {
      return io_uring_submit_and_wait(&ring_, 1);
    }
    io_uring_getevents_arg arg = {};
    arg.sigmask_sz = _NSIG / 8;
    if (FLAGS_timed_waits) arg.ts = reinterpret_cast<uint64_t>(&kTimeout);
    uring::abi::SetMinWait(&arg, min_wait_us);
    return Enter(wanted, 0, &arg, sizeof(arg));
  }

  int Enter(unsigned wanted, unsigned flags, void* arg, size_t arg_bytes) {
    io_uring_sq& queue = ring_.sq;
    if (queue.sqe_head != queue.sqe_tail) {
      queue.sqe_head = queue.sqe_tail;
      __atomic_store_n(queue.ktail, queue.sqe_tail, __ATOMIC_RELEASE);
    }
    return io_uring_enter2(static_cast<unsigned>(ring_.ring_fd),
                           queue.sqe_tail - __atomic_load_n(queue.khead, __ATOMIC_ACQUIRE), wanted,
                           IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG | flags,
                           static_cast<sigset_t*>(arg), arg_bytes);
  }

  void RegisterBuffers() {
    buffer_ring_ = std::make_unique<BufferRing>(ring_, 0, FLAGS_buffer_count,
                                                FLAGS_incremental ? kIncrementalBuffers : 0);
    buffers_.resize(size_t{FLAGS_buffer_count} * FLAGS_buffer_bytes);
    for (unsigned id = 0; id < FLAGS_buffer_count; ++id) Provide(id);
  }

  char* Buffer(unsigned id) { return buffers_.data() + size_t{id} * FLAGS_buffer_bytes; }
  void Provide(unsigned id) { buffer_ring_->Add(Buffer(id), FLAGS_buffer_bytes, id); }

  io_uring_sqe* Entry() {
    if (io_uring_sq_space_left(&ring_) == 0) io_uring_submit(&ring_);
    io_uring_sqe* sqe = io_uring_get_sqe(&ring_);
    if (sqe == nullptr) Die("the submission queue stays full");
    return sqe;
  }

  // Completes a prepared operation on a connection's socket.
  static void Address(io_uring_sqe* sqe, Kind kind, unsigned slot) {
    sqe->user_data = kind << 32 | slot;
    if (FLAGS_direct_descriptors > 0) sqe->flags |= IOSQE_FIXED_FILE;
  }

  void ArmAccept() {
    io_uring_sqe* sqe = Entry();
    if (FLAGS_direct_descriptors > 0) {
      io_uring_prep_multishot_accept_direct(sqe, listener_, nullptr, nullptr, 0);
    } else {
      io_uring_prep_multishot_accept(sqe, listener_, nullptr, nullptr, SOCK_CLOEXEC);
    }
    sqe->user_data = kAccept << 32;
  }

  void ArmReceive(unsigned slot) {
    io_uring_sqe* sqe = Entry();
    io_uring_prep_recv_multishot(sqe, connections_[slot].fd, nullptr, 0, 0);
    buffer_ring_->SelectFor(*sqe);
    if (FLAGS_receive_bundles) sqe->ioprio |= kBundle;
    Address(sqe, kReceive, slot);
    connections_[slot].receiving = true;
  }

  void CancelReceive(unsigned slot) {
    io_uring_sqe* sqe = Entry();
    io_uring_prep_cancel64(sqe, kReceive << 32 | slot, 0);
    sqe->user_data = kClose << 32;
  }

  // The last part takes all frames beyond kMaxParts.
  static Parts& SplitFrames(Connection& c) {
    if (c.parts == nullptr) c.parts = std::make_unique<Parts>();
    std::vector<iovec>& frames = c.parts->frames;
    frames.clear();
    for (size_t at = 0; at < c.sent.size(); at += frames.back().iov_len) {
      const bool is_last = frames.size() + 1 == kMaxParts;
      frames.push_back({&c.sent[at], is_last ? c.sent.size() - at : 4 + GetInt32(&c.sent[at])});
    }
    c.parts->message = {.msg_iov = frames.data(), .msg_iovlen = frames.size()};
    return *c.parts;
  }

  void Send(unsigned slot) {
    constexpr int kFlags = MSG_NOSIGNAL | MSG_WAITALL;
    Connection& c = connections_[slot];
    io_uring_sqe* sqe = Entry();
    if (FLAGS_send_bundles) {
      Parts& parts = SplitFrames(c);
      if (!parts.bundle) parts.bundle = std::make_unique<BufferRing>(ring_, slot + 1, kMaxParts, 0);
      for (const iovec& frame : parts.frames) parts.bundle->Add(frame.iov_base, frame.iov_len, 0);
      io_uring_prep_send(sqe, c.fd, nullptr, 0, kFlags);
      parts.bundle->SelectFor(*sqe);
      sqe->ioprio |= kBundle;
    } else if (FLAGS_gather) {
      io_uring_prep_sendmsg(sqe, c.fd, &SplitFrames(c).message, kFlags);
    } else {
      io_uring_prep_send(sqe, c.fd, c.sent.data(), c.sent.size(), kFlags);
    }
    Address(sqe, kSend, slot);
    c.unsent_bytes = c.sent.size();
    c.sending = true;
  }

  void On(const io_uring_cqe& cqe) {
    const unsigned slot = static_cast<unsigned>(cqe.user_data);
    switch (static_cast<Kind>(cqe.user_data >> 32)) {
      case kAccept:
        OnAccept(cqe);
        return;
      case kReceive:
        OnReceive(slot, cqe);
        break;
      case kSend:
        OnSend(slot, cqe);
        break;
      case kClose:
        return;
    }
    MaybeClose(slot);
  }

  void OnAccept(const io_uring_cqe& cqe) {
    if (cqe.res >= 0) {
      unsigned slot;
      if (free_.empty()) {
        slot = static_cast<unsigned>(connections_.size());
        connections_.emplace_back();
      } else {
        slot = free_.back();
        free_.pop_back();
      }
      connections_[slot].fd = cqe.res;
      ArmReceive(slot);
    }
    if (!(cqe.flags & IORING_CQE_F_MORE)) ArmAccept();
  }

  void OnReceive(unsigned slot, const io_uring_cqe& cqe) {
    Connection& c = connections_[slot];
    if (!(cqe.flags & IORING_CQE_F_MORE)) c.receiving = false;
    if (cqe.res > 0) {
      TakeBuffers(c, cqe.flags >> IORING_CQE_BUFFER_SHIFT, static_cast<size_t>(cqe.res));
      if (!c.sending && !c.waiting.empty()) {
        c.sent.swap(c.waiting);
        Send(slot);
      }
    } else if (cqe.res != -ENOBUFS) {
      c.closing = true;
    }
    if (c.closing && c.receiving) CancelReceive(slot);
    if (!c.closing && !c.receiving) ArmReceive(slot);
  }

  // Buffers return in the order in which they were filled, so a bundle's ids are consecutive.
  void TakeBuffers(Connection& c, unsigned id, size_t left) {
    for (; left > 0; id = (id + 1) & (FLAGS_buffer_count - 1)) {
      const size_t size = std::min(left, FLAGS_buffer_bytes - filled_bytes_);
      if (!Take(c, Buffer(id) + filled_bytes_, size)) c.closing = true;
      left -= size;
      if (FLAGS_incremental) filled_bytes_ = (filled_bytes_ + size) % FLAGS_buffer_bytes;
      if (filled_bytes_ == 0) Provide(id);
    }
  }

  // Moves the whole frames to `waiting`; false on a bad length.
  static bool Take(Connection& c, const char* data, size_t size) {
    if (!c.partial.empty()) {
      c.partial.append(data, size);
      const ssize_t whole = WholeFrames(c.partial.data(), c.partial.size(), kMaxFrameBytes);
      if (whole < 0) return false;
      c.waiting.append(c.partial, 0, static_cast<size_t>(whole));
      c.partial.erase(0, static_cast<size_t>(whole));
      return true;
    }
    const ssize_t whole = WholeFrames(data, size, kMaxFrameBytes);
    if (whole < 0) return false;
    c.waiting.append(data, static_cast<size_t>(whole));
    c.partial.append(data + whole, size - static_cast<size_t>(whole));
    return true;
  }

  void OnSend(unsigned slot, const io_uring_cqe& cqe) {
    Connection& c = connections_[slot];
    if (cqe.res > 0) c.unsent_bytes -= static_cast<size_t>(cqe.res);
    if (cqe.flags & IORING_CQE_F_MORE) return;
    c.sending = false;
    if (c.unsent_bytes > 0) {
      c.closing = true;
      if (c.receiving) CancelReceive(slot);
      return;
    }
    c.sent.clear();
    if (c.waiting.empty()) return;
    c.sent.swap(c.waiting);
    Send(slot);
  }

  void MaybeClose(unsigned slot) {
    Connection& c = connections_[slot];
    if (!c.closing || c.receiving || c.sending) return;
    if (FLAGS_direct_descriptors > 0) {
      io_uring_sqe* sqe = Entry();
      io_uring_prep_close_direct(sqe, static_cast<unsigned>(c.fd));
      sqe->flags |= IOSQE_CQE_SKIP_SUCCESS;
      sqe->user_data = kClose << 32;
    } else {
      close(c.fd);
    }
    c = Connection();
    free_.push_back(slot);
  }

  io_uring ring_ = {};
  uring::WaitBatching batching_;
  int listener_ = -1;
  RegisteredWait* registered_wait_ = nullptr;
  std::unique_ptr<BufferRing> buffer_ring_;
  size_t filled_bytes_ = 0;  // of the buffer that incremental receives are filling
  std::vector<char> buffers_;
  std::deque<Connection> connections_;  // A deque: what is in flight must not move.
  std::vector<unsigned> free_;
};

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::UringEcho server;
  if (FLAGS_probe) return 0;
  if (!FLAGS_hand_over) server.Run();
  std::thread([&server] { server.Run(); }).join();
}
