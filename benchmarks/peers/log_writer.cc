// What does it cost to receive a frame and append it to a file, and nothing else? One thread serves
// one connection at a time with blocking calls. Each connection has a file of its own, without a
// name. The answer is a frame of zeros, which macro/broker_client reads as "no error".
//   --method=buffered   receive, pwrite into the page cache
//   --method=copy       receive, copy behind the last partial block, pwrite with O_DIRECT
//   --method=in_place   receive behind the last partial block, pwrite with O_DIRECT
#include <fcntl.h>
#include <gflags/gflags.h>
#include <sys/mman.h>

#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_string(method, "buffered", "buffered, copy or in_place");

namespace gyre::bench {
namespace {

constexpr size_t kBlockBytes = 4096;
constexpr size_t kHugePageBytes = 2 << 20;
constexpr size_t kMaxFrameBytes = kHugePageBytes - kBlockBytes;

// A direct write pins its pages, and a huge page is pinned at once.
char* HugePage() {
  void* page = aligned_alloc(kHugePageBytes, kHugePageBytes);
  if (page == nullptr) Die("aligned_alloc");
  madvise(page, kHugePageBytes, MADV_HUGEPAGE);
  return static_cast<char*>(page);
}

void Write(int file, const char* from, size_t size, size_t position) {
  if (pwrite(file, from, size, static_cast<off_t>(position)) != static_cast<ssize_t>(size)) {
    Die("pwrite");
  }
}

// Pads `blocks` with zeros, and leaves the last partial block at their start.
void WriteBlocks(int file, char* blocks, size_t size, size_t position) {
  const size_t partial = size % kBlockBytes, padding = (kBlockBytes - partial) % kBlockBytes;
  memset(blocks + size, 0, padding);
  Write(file, blocks, size + padding, position);
  memmove(blocks, blocks + size - partial, partial);
}

void Serve(int client, int file, char* frame, char* blocks) {
  char length[4], answer[64] = {};
  PutInt32(answer, sizeof(answer) - sizeof(length));
  for (size_t end = 0; ReadAll(client, length, sizeof(length));) {
    const size_t size = GetInt32(length), kept = end % kBlockBytes;
    char* to = FLAGS_method == "in_place" ? blocks + kept : frame;
    if (size > kMaxFrameBytes || !ReadAll(client, to, size)) return;
    if (FLAGS_method == "copy") memcpy(blocks + kept, frame, size);
    if (FLAGS_method == "buffered") {
      Write(file, frame, size, end);
    } else {
      WriteBlocks(file, blocks, kept + size, end - kept);
    }
    end += size;
    if (send(client, answer, sizeof(answer), MSG_NOSIGNAL) < 0) return;
  }
}

[[noreturn]] void Run() {
  char* frame = HugePage();
  char* blocks = HugePage();
  const int flags = O_TMPFILE | O_WRONLY | (FLAGS_method == "buffered" ? 0 : O_DIRECT);
  const int listener = Listen("log_writer", FLAGS_port, FLAGS_congestion);
  for (;;) {
    const int file = Checked(open(FLAGS_directory.c_str(), flags, 0600), FLAGS_directory.c_str());
    const int client = Checked(accept(listener, nullptr, nullptr), "accept");
    Serve(client, file, frame, blocks);
    close(client);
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
