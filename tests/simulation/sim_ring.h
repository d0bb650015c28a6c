// A Ring whose kernel is a seed. Operations are carried out when SubmitAndReap
// is called, each in its own time and in an order that the seed draws; their
// completions may come later still. Receives may end early, sends come back
// short, multishots lose their F_MORE, and some operations are not begun at all. It never
// waits.
//
// As in the kernel, the peer's FIN ends every poll, and a send that waits on such a socket blocks
// one of the workers that splices need.
//
// A zero-copy send is notified once its peer has taken the bytes or is reset, and
// some time after.
//
// A durable write takes two steps, so the power can fail while its bytes are partly on the disk.
//
// The ring also watches its user: the memory of a zero-copy send must not change before the
// notification, nor that of a durable write before the completion. A provided buffer is returned
// once, and a descriptor is not closed under an operation that names it.
//
// Threads: one, for all rings and their network.
// Owns: pending operations.  Borrows: the network, files, and the memory that
// operations name, as the kernel would.
#ifndef GYRE_TESTS_SIMULATION_SIM_RING_H_
#define GYRE_TESTS_SIMULATION_SIM_RING_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/uring/ring.h"
#include "tests/simulation/sim_network.h"

namespace gyre::sim {

class SimRing final : public uring::Ring {
 public:
  struct Options {
    bool multishot_receive = true;
    // Multishot receives that delivered bytes and never tell of a reset: one in so many; 0:
    // none.
    uint64_t misses_reset_one_in = 2;
    bool zero_copy = true;
    // Notifications that say the bytes were copied after all: one in so many; 0:
    // none, 1: all, as on loopback.
    uint64_t zero_copy_copied_one_in = 1;
    // Sends, file reads and writes that complete short, and multishots that
    // end although nothing is wrong: one in so many; 0: none.
    uint64_t mischief_one_in = 8;
    // Operations on sockets and files that come back ECANCELED and not begun, as where the
    // kernel can start no worker thread: one in so many; 0: none.
    uint64_t unstarted_one_in = 16;
    // Pipes that can be open at once; opening another fails.
    size_t max_pipes = 1024;
    size_t worker_count = 4;
    int64_t* durable_write_count = nullptr;  // may be null; outlives the ring
  };

  SimRing(uint64_t seed, const Options& options, SimNetwork& network, Host host = kLoopback)
      : random_(seed), options_(options), network_(network), host_(host) {}
  ~SimRing() override = default;

  absl::Status Attach() override { return absl::OkStatus(); }
  absl::Status MakeSendsNonBlocking() override {
    sends_wait_ = false;
    return absl::OkStatus();
  }
  void AcceptMultishot(uring::Token token, int listen_fd) override;
  void AcceptOnce(uring::Token token, int listen_fd) override;
  void RecvProvided(uring::Token token, int socket_fd) override;
  void RecvProvidedOnce(uring::Token token, int socket_fd) override;
  void RecvProvidedAtMost(uring::Token token, int socket_fd, size_t size_bytes) override;
  void RecvInto(uring::Token token, int socket_fd, char* to, size_t size_bytes) override;
  void SendMessage(uring::Token token, int socket_fd, const msghdr* message,
                   bool more_follows) override;
  void Send(uring::Token token, int socket_fd, const char* from, size_t size_bytes,
            bool more_follows) override;
  void SendZeroCopy(uring::Token token, int socket_fd, const char* from, size_t size_bytes,
                    int registered_index, bool more_follows) override;
  void SendMessageZeroCopy(uring::Token token, int socket_fd, const msghdr* message,
                           bool more_follows) override;
  void Poll(uring::Token token, int fd, uint32_t poll_mask) override;
  void PollWritable(uring::Token token, int socket_fd) override;
  // To an IPv4 address. Stays under way while the way is cut.
  void Connect(uring::Token token, int socket_fd, const sockaddr* address,
               socklen_t address_size) override;
  void Cancel(uring::Token token, uring::Token target) override;
  void SpliceFileToPipe(uring::Token token, const File& file, int64_t position,
                        const uring::PipeFds& pipe, size_t size_bytes) override;
  void ReadFile(uring::Token token, const File& file, int64_t position, const iovec* parts,
                int part_count) override;
  void WriteFile(uring::Token token, const File& file, int64_t position, const iovec* parts,
                 int part_count) override;
  bool TryWriteFileDurably(uring::Token token, const File& file, int64_t position,
                           const iovec& part, int registered_index) override;
  void SyncFile(uring::Token token, const File& file) override;
  void SyncFilePrefix(uring::Token token, const File& file, int64_t size_bytes) override;
  bool file_workers_are_idle() const override;
  bool has_free_file_worker() const override;
  IoResult OpenSocket(int address_family) override;
  IoResult SendFileNow(int socket_fd, const File& file, int64_t position, size_t size_bytes,
                       bool more_follows) override;
  IoResult SplicePipeToSocketNow(const uring::PipeFds& pipe, int socket_fd, size_t size_bytes,
                                 bool more_follows) override;
  absl::StatusOr<uring::PipeFds> OpenPipe(size_t capacity_bytes) override;
  void ClosePipe(const uring::PipeFds& pipe) override;
  void Shutdown(int socket_fd, bool write_side_only) override;
  void Close(int fd) override;
  int64_t UnacknowledgedBytes(int socket_fd) override {
    return network_.UnacknowledgedBytes(socket_fd);
  }
  int64_t UnreadBytes(int socket_fd) override { return network_.UnreadBytes(socket_fd); }
  void SetResetOnClose(int socket_fd) override;
  IoResult SetSocketOption(int socket_fd, int level, int option, const void* value,
                           socklen_t value_size) override;
  IoResult PeerName(int socket_fd, sockaddr_storage* address, socklen_t* address_size) override;
  absl::Status ProvideBuffers(char* base, uint32_t size_bytes, uint32_t count) override;
  void ReturnBuffer(uint32_t id) override;
  absl::Status RegisterBuffers(absl::Span<const iovec> buffers) override;
  size_t SubmitAndReap(absl::Span<uring::Completion> out, int64_t wait_ns) override;
  void Wake() override { ++stats_.wakes; }
  uring::RingStats stats() const override { return stats_; }
  bool recv_is_multishot() const override { return options_.multishot_receive; }
  bool send_zero_copy_available() const override { return options_.zero_copy; }
  bool zero_copy_is_reported() const override { return options_.zero_copy; }

  size_t in_flight() const { return operations_.size(); }

 private:
  enum class Kind {
    kAccept,
    kReceiveProvided,
    kReceiveInto,
    kSend,
    kNotification,
    kPoll,
    kConnect,
    kCancel,
    kSplice,
    kRead,
    kWrite,
    kWriteDurably,
    kSync,
  };
  struct Operation {
    Kind kind;
    uring::Token token;
    int fd = -1;  // the socket, or the pipe's read end
    bool multishot = false;
    bool misses_reset = false;
    bool zero_copy = false;
    bool blocks_worker = false;
    char* to = nullptr;
    size_t size_bytes = 0;
    std::vector<absl::string_view> parts;  // of a send or durable write: the caller's memory
    size_t done_bytes = 0;
    std::string snapshot;                // of `parts`, where they must not change
    std::function<bool()> acknowledged;  // what its notification waits for
    uint32_t poll_mask = 0;
    uring::Token target;
    Address peer;
    FileRef file;
    int64_t position = 0;
    const iovec* vector = nullptr;
    int vector_count = 0;
  };
  using Operations = std::list<Operation>;

  Operation& Queue(Kind kind, uring::Token token, int fd);
  void QueueSend(uring::Token token, int fd, std::vector<absl::string_view> parts, bool zero_copy);
  // Each answers whether the operation is retired.
  bool Attempt(Operation& operation);
  bool AttemptAccept(Operation& operation);
  bool AttemptReceiveProvided(Operation& operation);
  bool AttemptSend(Operation& operation);
  bool AttemptWriteDurably(Operation& operation);
  bool AttemptCancel(const Operation& operation);
  // Whether the kernel gives it back instead of beginning it.
  bool IsGivenBack(const Operation& operation);
  bool HasFreeWorker() const;
  IoResult Splice(const Operation& operation);
  IoResult ReadOrWrite(const Operation& operation);
  void Complete(const Operation& operation, IoResult result, bool more = false,
                uint32_t buffer_id = uring::kNoBuffer);
  bool Mischief() {
    return options_.mischief_one_in != 0 && random_.OneIn(options_.mischief_one_in);
  }

  Random random_;
  const Options options_;
  SimNetwork& network_;
  const Host host_;
  Operations operations_;
  std::deque<uring::Completion> ready_;
  std::vector<Operations::iterator> cancelled_;  // by the cancel being attempted
  uring::RingStats stats_;
  size_t open_pipes_ = 0;
  bool sends_wait_ = true;

  char* buffer_base_ = nullptr;
  uint32_t buffer_size_bytes_ = 0;
  std::deque<uint32_t> buffers_;
  std::vector<bool> lent_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_RING_H_
