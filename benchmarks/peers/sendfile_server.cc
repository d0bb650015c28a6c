// What does it cost to answer with a range of a file in the page cache, and nothing else? One
// thread, blocking sockets, each connection served in its poll turn: a request frame (int32 length
// 12, int64 position, int32 bytes) is answered by an 80-byte header and that range.
//   --method=sendfile   send(header, MSG_MORE), then sendfile
//   --method=probed     the same after one mincore, the cheapest way to know that it will not block
//   --method=pread      pread into a buffer, then one sendmsg of header and bytes
//   --method=http       answers whatever one recv brings with an HTTP head and the whole file
#include <fcntl.h>
#include <gflags/gflags.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_string(file, "", "the file to serve");
DEFINE_string(method, "sendfile", "sendfile, probed, pread or http");

namespace gyre::bench {
namespace {

bool SendBehind(std::string_view header, int client, int file, off_t position, size_t left) {
  if (send(client, header.data(), header.size(), MSG_MORE | MSG_NOSIGNAL) < 0) return false;
  while (left > 0) {
    const ssize_t n = sendfile(client, file, &position, left);
    if (n <= 0) return false;
    left -= static_cast<size_t>(n);
  }
  return true;
}

bool SendRange(int client, int file, off_t position, size_t size) {
  char header[kRangeHeaderBytes] = {};
  PutInt32(header, static_cast<uint32_t>(kRangeHeaderBytes - 4 + size));
  return SendBehind({header, sizeof(header)}, client, file, position, size);
}

bool ServeHttp(int client, int file) {
  static const auto kSize = static_cast<size_t>(lseek(file, 0, SEEK_END));
  static const std::string kHead =
      "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(kSize) + "\r\n\r\n";
  char request[1024];
  return recv(client, request, sizeof(request), 0) > 0 && SendBehind(kHead, client, file, 0, kSize);
}

bool CopyRange(int client, int file, off_t position, size_t size, std::vector<char>& buffer) {
  if (buffer.size() < size) buffer.resize(size);
  if (pread(file, buffer.data(), size, position) != static_cast<ssize_t>(size)) return false;
  char header[kRangeHeaderBytes] = {};
  PutInt32(header, static_cast<uint32_t>(kRangeHeaderBytes - 4 + size));
  iovec parts[] = {{header, sizeof(header)}, {buffer.data(), size}};
  msghdr message = {};
  message.msg_iov = parts;
  message.msg_iovlen = 2;
  const ssize_t sent = sendmsg(client, &message, MSG_NOSIGNAL | MSG_WAITALL);
  return sent == static_cast<ssize_t>(sizeof(header) + size);
}

// Only the question's cost matters here, so a cold range is sent all the same.
void Probe(char* mapping, off_t position, size_t size, std::vector<char>& buffer) {
  constexpr size_t kPageBytes = 4096;
  const size_t skipped = static_cast<size_t>(position) % kPageBytes;
  buffer.resize(size / kPageBytes + 2);
  auto* const pages = reinterpret_cast<unsigned char*>(buffer.data());
  Checked(mincore(mapping + position - skipped, skipped + size, pages), "mincore");
}

char* MapWithoutAccess(int file) {
  const auto size = static_cast<size_t>(lseek(file, 0, SEEK_END));
  void* const mapping = mmap(nullptr, size, PROT_NONE, MAP_PRIVATE, file, 0);
  if (mapping == MAP_FAILED) Die("mmap");
  return static_cast<char*>(mapping);
}

// False when the client is gone. `mapping` null: no probe.
bool Serve(int client, int file, char* mapping, std::vector<char>& buffer) {
  if (FLAGS_method == "http") return ServeHttp(client, file);
  char request[kRangeRequestBytes];
  if (!ReadAll(client, request, sizeof(request))) return false;
  const off_t position = static_cast<off_t>(GetInt32(request + 4)) << 32 | GetInt32(request + 8);
  const size_t size = GetInt32(request + 12);
  if (mapping != nullptr) Probe(mapping, position, size, buffer);
  return FLAGS_method == "pread" ? CopyRange(client, file, position, size, buffer)
                                 : SendRange(client, file, position, size);
}

[[noreturn]] void Run() {
  const int file = Checked(open(FLAGS_file.c_str(), O_RDONLY | O_CLOEXEC), FLAGS_file.c_str());
  char* const mapping = FLAGS_method == "probed" ? MapWithoutAccess(file) : nullptr;
  const int listener = Listen("sendfile_server", FLAGS_port, FLAGS_congestion);
  std::vector<char> buffer;
  std::vector<pollfd> watched = {{listener, POLLIN, 0}};
  for (;;) {
    Checked(poll(watched.data(), watched.size(), -1), "poll");
    for (size_t i = watched.size(); i-- > 1;) {
      if (watched[i].revents == 0 || Serve(watched[i].fd, file, mapping, buffer)) continue;
      close(watched[i].fd);
      watched.erase(watched.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (watched[0].revents != 0) {
      watched.push_back({Checked(accept(listener, nullptr, nullptr), "accept"), POLLIN, 0});
    }
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  signal(SIGPIPE, SIG_IGN);  // sendfile has no MSG_NOSIGNAL.
  gyre::bench::Run();
}
