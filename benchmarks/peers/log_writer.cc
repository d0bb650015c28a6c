// What does it cost to receive a frame and append it to a file, and nothing else? One thread serves
// one connection at a time with blocking calls. Each connection has a file of its own, without a
// name. The answer is a frame of zeros, which macro/broker_client reads as "no error".
//   --method=buffered   receive, pwrite into the page cache
//   --method=copy       receive, copy behind the last partial block, pwrite with O_DIRECT
//   --method=in_place   receive behind the last partial block, pwrite with O_DIRECT
// With --durable the loop also takes the frame's CRC, and syncs the file before the answer.
// With --key_store the connections speak TLS, and the loop sleeps until 64 KiB have gathered.
#include <fcntl.h>
#include <gflags/gflags.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "benchmarks/peers/files.h"
#include "benchmarks/peers/tls_server.h"
#include "benchmarks/sockets.h"
#include "engine/base/crc32c.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_string(method, "buffered", "buffered, copy or in_place");
DEFINE_bool(durable, false, "the least work of acks=all: a checksum and an fdatasync");
DEFINE_string(key_store, "", "PEM file with the key and the certificate; empty: plain text");

namespace gyre::bench {
namespace {

constexpr size_t kMaxFrameBytes = kHugePageBytes - kBlockBytes;
constexpr int kPieceBytes = 64 << 10;
constexpr size_t kTlsBufferBytes = 256 << 10;

// Pads `blocks` with zeros, and leaves the last partial block at their start.
void WriteBlocks(int file, char* blocks, size_t size, size_t position) {
  const size_t partial = size % kBlockBytes, padding = (kBlockBytes - partial) % kBlockBytes;
  memset(blocks + size, 0, padding);
  WriteAt(file, blocks, size + padding, position);
  memmove(blocks, blocks + size - partial, partial);
}

// An accepted socket, with or without TLS.
class Client {
 public:
  Client(int fd, SSL_CTX* tls) : fd_(fd), ssl_(tls == nullptr ? nullptr : AcceptTls(tls, fd)) {
    if (ssl_ != nullptr) Checked(fcntl(fd, F_SETFL, O_NONBLOCK), "fcntl");
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() {
    SSL_free(ssl_);
    close(fd_);
  }

  bool Read(char* to, size_t size) {
    if (ssl_ == nullptr) return ReadAll(fd_, to, size);
    for (size_t done = 0; done < size;) {
      const int read = SSL_read(ssl_, to + done, static_cast<int>(size - done));
      if (read > 0) {
        done += static_cast<size_t>(read);
      } else if (SSL_get_error(ssl_, read) == SSL_ERROR_WANT_READ) {
        AwaitPiece(size - done);
      } else {
        return false;
      }
    }
    return true;
  }
  bool Write(const char* from, size_t size) {
    if (ssl_ != nullptr) return SSL_write(ssl_, from, static_cast<int>(size)) > 0;
    return send(fd_, from, size, MSG_NOSIGNAL) >= 0;
  }

 private:
  // OpenSSL holds less than a record of the `missing` bytes.
  void AwaitPiece(size_t missing) {
    const int bytes =
        std::clamp(static_cast<int>(missing) - SSL3_RT_MAX_PACKET_SIZE, 1, kPieceBytes);
    if (std::exchange(mark_bytes_, bytes) != bytes) {
      Checked(setsockopt(fd_, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes)), "SO_RCVLOWAT");
    }
    pollfd readable = {fd_, POLLIN, 0};
    Checked(poll(&readable, 1, -1), "poll");
  }

  const int fd_;
  SSL* const ssl_;
  int mark_bytes_ = 1;
};

void Serve(Client& client, int file, char* frame, char* blocks) {
  char length[4], answer[64] = {};
  PutInt32(answer, sizeof(answer) - sizeof(length));
  for (size_t end = 0; client.Read(length, sizeof(length));) {
    const size_t size = GetInt32(length), kept = end % kBlockBytes;
    char* to = FLAGS_method == "in_place" ? blocks + kept : frame;
    if (size > kMaxFrameBytes || !client.Read(to, size)) return;
    if (FLAGS_durable) PutInt32(to, Crc32c(to, size));
    if (FLAGS_method == "copy") memcpy(blocks + kept, frame, size);
    if (FLAGS_method == "buffered") {
      WriteAt(file, frame, size, end);
    } else {
      WriteBlocks(file, blocks, kept + size, end - kept);
    }
    if (FLAGS_durable) Checked(fdatasync(file), "fdatasync");
    end += size;
    if (!client.Write(answer, sizeof(answer))) return;
  }
}

[[noreturn]] void Run() {
  char* frame = HugePage();
  char* blocks = HugePage();
  const int flags = FLAGS_method == "buffered" ? 0 : O_DIRECT;
  SSL_CTX* const tls = FLAGS_key_store.empty() ? nullptr : NewTlsContext(FLAGS_key_store);
  if (tls != nullptr) {
    SSL_CTX_set_read_ahead(tls, 1);
    SSL_CTX_set_default_read_buffer_len(tls, kTlsBufferBytes);
  }
  const int listener = Listen("log_writer", FLAGS_port, FLAGS_congestion);
  for (;;) {
    const int file = OpenUnnamed(FLAGS_directory, flags);
    Client client(Checked(accept(listener, nullptr, nullptr), "accept"), tls);
    Serve(client, file, frame, blocks);
    close(file);
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  if (FLAGS_method != "buffered" && FLAGS_method != "copy" && FLAGS_method != "in_place") {
    fprintf(stderr, "--method is buffered, copy or in_place\n");
    return 1;
  }
  gyre::bench::Run();
}
