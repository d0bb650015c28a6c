// What does the everyday load cost when one thread makes only the system calls that any broker
// needs? Every 5 ms a child process sends 50 records of 1 KiB. The loop receives and checksums
// them, appends a piece to each of up to 50 files, and makes them durable with one direct write.
// The loop then answers the producer, reads the pieces back for a consumer, and now and then syncs
// one file. The loop parses nothing and keeps no index. The result is one line of JSON.
#include <fcntl.h>
#include <gflags/gflags.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <vector>

#include "benchmarks/macro/measurement.h"
#include "benchmarks/sockets.h"
#include "engine/base/crc32c.h"

DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_int32(partitions, 32, "the number of files");
DEFINE_int32(client_core, 1, "the core of the child process");
DEFINE_double(seconds, 4, "the length of the run");

namespace gyre::bench {
namespace {

constexpr int64_t kPeriodNs = 5'000'000;
constexpr size_t kRecords = 50;
constexpr size_t kRequestBytes = kRecords * 1088;  // with keys and headers
constexpr size_t kWalWriteBytes = (kRequestBytes + 4095) / 4096 * 4096;
constexpr size_t kWalWrites = 256;
constexpr size_t kSmallBytes = 128;  // of an acknowledgement and of a fetch
// gyred syncs a segment after this many bytes of its own, or of all partitions.
constexpr size_t kSyncOwnBytes = 2 << 20;
constexpr size_t kSyncAllBytes = 192 << 20;

alignas(4096) char buffer[kWalWriteBytes];

struct Partition {
  int file = -1;
  off_t end = 0;
};

int OpenUnnamed(int flags) {
  return Checked(open(FLAGS_directory.c_str(), O_TMPFILE | O_RDWR | O_NOATIME | flags, 0600),
                 FLAGS_directory.c_str());
}

void WriteWal(int wal, size_t number) {
  const auto position = static_cast<off_t>(number % kWalWrites * kWalWriteBytes);
  if (pwrite(wal, buffer, kWalWriteBytes, position) != kWalWriteBytes) Die("pwrite");
}

void RunClients(int producer, int consumer, size_t request_count) {
  cpu_set_t cores;
  CPU_ZERO(&cores);
  CPU_SET(FLAGS_client_core, &cores);
  Checked(sched_setaffinity(0, sizeof cores, &cores), "sched_setaffinity");
  int64_t due_ns = NowNs();
  for (size_t i = 0; i < request_count; ++i) {
    due_ns += kPeriodNs;
    const timespec due = {due_ns / 1'000'000'000, due_ns % 1'000'000'000};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, nullptr);
    WriteAll(producer, buffer, kRequestBytes);
    if (!ReadAll(producer, buffer, kSmallBytes) || !ReadAll(consumer, buffer, kRequestBytes))
      return;
    WriteAll(consumer, buffer, kSmallBytes);
  }
}

void Serve(int producer, int consumer, int wal, std::vector<Partition>& partitions,
           size_t request_count) {
  const size_t piece_count = std::min(partitions.size(), kRecords);
  const size_t piece_bytes = kRequestBytes / piece_count;
  const size_t sync_bytes = std::min(kSyncOwnBytes, kSyncAllBytes / partitions.size());
  size_t sync_count = 0;
  for (size_t i = 0; i < request_count; ++i) {
    const auto partition = [&](size_t piece) -> Partition& {
      return partitions[(i * piece_count + piece) % partitions.size()];
    };
    if (!ReadAll(producer, buffer, kRequestBytes)) Die("the producer has gone");
    PutInt32(buffer, Crc32c(buffer, kRequestBytes));
    for (size_t p = 0; p < piece_count; ++p) {
      const auto [file, end] = partition(p);
      if (pwrite(file, buffer + p * piece_bytes, piece_bytes, end) < 0) Die("pwrite");
    }
    WriteWal(wal, i);
    WriteAll(producer, buffer, kSmallBytes);
    for (size_t p = 0; p < piece_count; ++p) {
      auto& [file, end] = partition(p);
      if (pread(file, buffer + p * piece_bytes, piece_bytes, end) < 0) Die("pread");
      end += static_cast<off_t>(piece_bytes);
    }
    WriteAll(consumer, buffer, kRequestBytes);
    if (!ReadAll(consumer, buffer, kSmallBytes)) Die("the consumer has gone");
    while ((sync_count + 1) * sync_bytes <= (i + 1) * kRequestBytes) {
      Checked(fdatasync(partitions[sync_count++ % partitions.size()].file), "fdatasync");
    }
  }
}

void Run() {
  rlimit files = {};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  std::vector<Partition> partitions(static_cast<size_t>(std::max(FLAGS_partitions, 1)));
  for (Partition& partition : partitions) partition.file = OpenUnnamed(0);
  const int wal = OpenUnnamed(O_DIRECT | O_DSYNC);
  for (size_t i = 0; i < kWalWrites; ++i) WriteWal(wal, i);

  const int listener = Listen("everyday_loop", 0, "reno");
  sockaddr_in address = {};
  socklen_t address_bytes = sizeof address;
  Checked(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &address_bytes), "name");
  const auto request_count = static_cast<size_t>(std::max(FLAGS_seconds * 1e9 / kPeriodNs, 1.0));
  if (Checked(fork(), "fork") == 0) {
    const int producer = Connect(ntohs(address.sin_port), "reno");
    RunClients(producer, Connect(ntohs(address.sin_port), "reno"), request_count);
    _exit(0);
  }
  const int producer = Checked(accept(listener, nullptr, nullptr), "accept");
  const int consumer = Checked(accept(listener, nullptr, nullptr), "accept");
  Measurement measurement(getpid());
  measurement.Start();
  Serve(producer, consumer, wal, partitions, request_count);
  std::vector<int64_t> no_latencies;
  const auto record_count = static_cast<int64_t>(request_count * kRecords);
  measurement.Print(record_count, record_count * 1024, no_latencies);
  wait(nullptr);
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
