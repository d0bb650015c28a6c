// delayed_file FILE MICROSECONDS: covers FILE with a FUSE mount on which each read and each write
// takes that much longer. Calls overlap, so a loop device on the file behaves like a cloud's
// network disk. The program unmounts at SIGTERM.
#define FUSE_USE_VERSION 312

#include <fcntl.h>
#include <fuse3/fuse.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace {

constexpr int kQueueDepth = 64;

// The callbacks of libfuse take no argument of ours.
int file = -1;
useconds_t delay_us = 0;

int ResultOf(ssize_t returned) { return returned < 0 ? -errno : static_cast<int>(returned); }

fuse_operations DelayedOperations() {
  fuse_operations operations = {};
  operations.init = [](fuse_conn_info* connection, fuse_config*) -> void* {
    connection->max_background = connection->congestion_threshold = kQueueDepth;
    return nullptr;
  };
  operations.getattr = [](const char*, struct stat* status, fuse_file_info*) {
    return ResultOf(fstat(file, status));
  };
  operations.read = [](const char*, char* bytes, size_t size, off_t position, fuse_file_info*) {
    usleep(delay_us);
    return ResultOf(pread(file, bytes, size, position));
  };
  operations.write = [](const char*, const char* bytes, size_t size, off_t position,
                        fuse_file_info*) {
    usleep(delay_us);
    return ResultOf(pwrite(file, bytes, size, position));
  };
  return operations;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3 || !absl::SimpleAtoi(argv[2], &delay_us)) {
    std::fputs("usage: delayed_file FILE MICROSECONDS\n", stderr);
    return 2;
  }
  file = open(argv[1], O_RDWR | O_CLOEXEC);
  if (file < 0) {
    std::perror(argv[1]);
    return 1;
  }
  std::string foreground = "-f";
  std::string threads = absl::StrCat("-omax_threads=", kQueueDepth);
  std::array arguments = {argv[0], foreground.data(), threads.data(), argv[1]};
  const fuse_operations operations = DelayedOperations();
  return fuse_main(arguments.size(), arguments.data(), &operations, nullptr);
}
