// This loop shows the cost of offset commits to a broker that only stores them durably. One thread
// receives the waiting requests and appends them to the files of their connections, with one call
// for each file. One direct write then makes all these requests durable, and the thread answers.
//
// The loop decodes nothing and keeps no offsets. A client sends one small request at a time, and
// gets an answer of zeros behind its correlation id.
#include <gflags/gflags.h>
#include <liburing.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "benchmarks/peers/bare_wal.h"
#include "benchmarks/peers/buffer_ring.h"
#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"

DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_uint32(partitions, 50, "the number of files that the connections share");

namespace gyre::bench {
namespace {

constexpr unsigned kMaxSockets = 1024;
constexpr size_t kMaxRequestBytes = 256;
constexpr size_t kAnswerBytes = 35;  // as OffsetCommit 7 has for one partition

// Lives as long as the process.
class CommitLoop {
 public:
  explicit CommitLoop(io_uring& ring) : ring_(ring), buffer_ring_(ring, 0, kMaxSockets, 0) {
    for (unsigned id = 0; id < kMaxSockets; ++id) Provide(id);
    io_uring_prep_multishot_accept(SqeOf(listener_), listener_, nullptr, nullptr, 0);
  }

  void RunOnce() {
    io_uring_submit_and_wait(&ring_, 1);
    for (io_uring_cqe* cqe = nullptr; io_uring_peek_cqe(&ring_, &cqe) == 0;) {
      OnCompletion(*cqe);
      io_uring_cqe_seen(&ring_, cqe);
    }
    if (waiting_.empty()) return;
    Store();
    for (const int socket : waiting_) {
      io_uring_sqe* const sqe = SqeOf(socket);
      io_uring_prep_send(sqe, socket, AnswerOf(socket), kAnswerBytes, MSG_NOSIGNAL);
      sqe->flags |= IOSQE_CQE_SKIP_SUCCESS;
    }
    waiting_.clear();
  }

 private:
  struct Partition {
    int file = OpenUnnamed(FLAGS_directory);
    size_t end = 0;
    std::string unwritten;
  };

  io_uring_sqe* SqeOf(int socket) {
    io_uring_sqe* const sqe = io_uring_get_sqe(&ring_);
    if (sqe == nullptr) Die("too many requests at a time");
    sqe->user_data = static_cast<uint64_t>(socket);
    return sqe;
  }
  char* AnswerOf(int socket) { return answers_.at(static_cast<size_t>(socket)).data(); }
  void Provide(unsigned id) { buffer_ring_.Add(requests_[id].data(), kMaxRequestBytes, id); }

  void Receive(int socket) {
    io_uring_sqe* const sqe = SqeOf(socket);
    io_uring_prep_recv_multishot(sqe, socket, nullptr, 0, 0);
    buffer_ring_.SelectFor(*sqe);
  }

  void OnCompletion(const io_uring_cqe& cqe) {
    errno = -cqe.res;
    const auto socket = static_cast<int>(cqe.user_data);
    if (socket == listener_) return Receive(Checked(cqe.res, "accept"));
    const auto size = static_cast<size_t>(Checked(cqe.res, "a connection"));
    if (size == 0) return static_cast<void>(close(socket));
    const unsigned id = cqe.flags >> IORING_CQE_BUFFER_SHIFT;
    const char* const request = requests_[id].data();
    errno = EPROTO;
    if (size < 12 || GetInt32(request) != size - 4) Die("a read is not one whole request");
    partitions_[static_cast<size_t>(socket) % partitions_.size()].unwritten.append(request, size);
    PutInt32(AnswerOf(socket), kAnswerBytes - 4);
    PutInt32(AnswerOf(socket) + 4, GetInt32(request + 8));
    waiting_.push_back(socket);
    Provide(id);
    if ((cqe.flags & IORING_CQE_F_MORE) == 0) Receive(socket);
  }

  void Store() {
    size_t size = 0;
    for (auto& [file, end, unwritten] : partitions_) {
      if (unwritten.empty()) continue;
      WriteAt(file, unwritten.data(), unwritten.size(), end);
      end += unwritten.size();
      size += unwritten.copy(frame_ + size, kHugePageBytes - size);
      unwritten.clear();
    }
    wal_.Write(frame_, size);
  }

  io_uring& ring_;
  BufferRing buffer_ring_;
  std::array<std::array<char, kMaxRequestBytes>, kMaxSockets> requests_ = {};  // by buffer id
  std::array<std::array<char, kAnswerBytes>, kMaxSockets> answers_ = {};       // by socket
  std::vector<int> waiting_;
  std::vector<Partition> partitions_ = std::vector<Partition>(FLAGS_partitions);
  BareWal wal_{FLAGS_directory};
  char* const frame_ = HugePage();
  const int listener_ = Listen("commit_loop", 0, "");
};

[[noreturn]] void Run() {
  errno = EINVAL;
  if (FLAGS_partitions == 0) Die("--partitions is at least 1");
  io_uring ring;
  errno = -io_uring_queue_init(kMaxSockets, &ring,
                               IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN);
  if (errno != 0) Die("this loop needs the io_uring of Linux 6.1");
  CommitLoop loop(ring);
  for (;;) loop.RunOnce();
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
