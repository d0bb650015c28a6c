// This loop shows the cost of the everyday load to a cluster that makes only the necessary system
// calls. Three leaders share the partitions, and the 50 records of 1 KiB that child processes send
// every 5 ms. A leader's thread receives and checksums its records, appends a batch to each
// partition that they reach, and makes them durable with one direct write. The leader also sends
// the request to two threads that store it likewise, and awaits both. The leader then answers the
// producer, reads the batches back for a consumer, and now and then syncs or writes back one file.
// The loop parses nothing and keeps no index. The result is a line of JSON with the CPU time.
#include <gflags/gflags.h>
#include <sched.h>
#include <sys/wait.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <functional>
#include <thread>
#include <vector>

#include "benchmarks/macro/measurement.h"
#include "benchmarks/peers/bare_wal.h"
#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"
#include "engine/base/crc32c.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/record/record_batch.h"

DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_int32(partitions, 32, "the number of partitions");
DEFINE_int32(brokers, 3, "the number of leaders, and of the copies of each record; 1 to 5");
DEFINE_int32(client_core, 1, "the core of the child processes");
DEFINE_double(seconds, 4, "the length of the run");

namespace gyre::bench {
namespace {

constexpr int64_t kPeriodNs = 5'000'000;
constexpr size_t kRecordsOfPeriod = 50;
constexpr size_t kRecordBytes = 1043;  // with its key and fields
constexpr size_t kSmallBytes = 128;    // of an acknowledgement and of a fetch

// The expected number of partitions that the random keys of a request reach.
size_t ExpectedBatchCount(size_t record_count, size_t partition_count) {
  const auto partitions = static_cast<double>(partition_count);
  const double miss_chance = std::pow(1 - 1 / partitions, static_cast<double>(record_count));
  return static_cast<size_t>(std::lround(partitions * (1 - miss_chance)));
}

// The load of one leader.
struct Shape {
  size_t request_count;
  size_t record_count;  // of a request
  size_t partition_count;
  size_t batch_count;  // of a request

  size_t batch_bytes() const {
    return batch::kHeaderBytes + record_count * kRecordBytes / batch_count;
  }
  size_t request_bytes() const { return batch_count * batch_bytes(); }
};

struct alignas(kBlockBytes) RequestBytes {
  char data[kRecordsOfPeriod * (batch::kHeaderBytes + kRecordBytes)] = {};
};

// One copy of a leader's partitions, with a write-ahead log of its own.
class Replica {
 public:
  explicit Replica(const Shape& shape)
      : shape_(shape),
        segments_(FLAGS_directory, shape.partition_count, static_cast<size_t>(FLAGS_partitions),
                  /*may_pad=*/true) {}

  char* bytes() { return request_.data; }

  void Append(int from, size_t number) {
    if (!ReadAll(from, bytes(), shape_.request_bytes())) Die("a sender has gone");
    PutInt32(bytes(), Crc32c(bytes(), shape_.request_bytes()));
    for (size_t p = 0; p < shape_.batch_count; ++p) {
      segments_.Append(PartitionOf(number, p), bytes() + p * batch_bytes_, batch_bytes_);
    }
  }

  void MakeDurable() { wal_.Write(bytes(), shape_.request_bytes()); }

  void ReadBack(size_t number) {
    for (size_t p = 0; p < shape_.batch_count; ++p) {
      const SegmentFile& file = segments_[PartitionOf(number, p)];
      const auto position = static_cast<off_t>(file.size() - batch_bytes_);
      if (pread(file.fd(), bytes() + p * batch_bytes_, batch_bytes_, position) < 0) Die("pread");
    }
  }

  void SyncDueFiles() { segments_.SyncDueFiles(); }

 private:
  size_t PartitionOf(size_t number, size_t place) const {
    return (number * shape_.batch_count + place) % shape_.partition_count;
  }

  RequestBytes request_;
  const Shape shape_;
  const size_t batch_bytes_ = shape_.batch_bytes();
  BareWal wal_{FLAGS_directory};
  SegmentFiles segments_;
};

// The two ends of a connection over loopback.
struct Link {
  int near;
  int far;
};

Link MakeLink(int listener) {
  const int far = Connect(LocalPort(listener), "reno");
  return {Checked(accept(listener, nullptr, nullptr), "accept"), far};
}

struct Leader {
  Link producer;
  Link consumer;
  std::vector<Link> followers;
};

void RunClients(const Shape& shape, const Leader& leader, int64_t due_ns) {
  cpu_set_t cores;
  CPU_ZERO(&cores);
  CPU_SET(FLAGS_client_core, &cores);
  Checked(sched_setaffinity(0, sizeof cores, &cores), "sched_setaffinity");
  RequestBytes bytes;
  for (size_t i = 0; i < shape.request_count; ++i) {
    due_ns += kPeriodNs;
    const timespec due = {due_ns / 1'000'000'000, due_ns % 1'000'000'000};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, nullptr);
    WriteAll(leader.producer.far, bytes.data, shape.request_bytes());
    if (!ReadAll(leader.producer.far, bytes.data, kSmallBytes) ||
        !ReadAll(leader.consumer.far, bytes.data, shape.request_bytes())) {
      return;
    }
    WriteAll(leader.consumer.far, bytes.data, kSmallBytes);
  }
}

void Lead(const Shape& shape, const Leader& leader, Replica& replica) {
  for (size_t i = 0; i < shape.request_count; ++i) {
    replica.Append(leader.producer.near, i);
    for (const Link& each : leader.followers)
      WriteAll(each.near, replica.bytes(), shape.request_bytes());
    replica.MakeDurable();
    for (const Link& each : leader.followers) {
      if (!ReadAll(each.near, replica.bytes(), kSmallBytes)) Die("a follower has gone");
    }
    WriteAll(leader.producer.near, replica.bytes(), kSmallBytes);
    replica.ReadBack(i);
    WriteAll(leader.consumer.near, replica.bytes(), shape.request_bytes());
    if (!ReadAll(leader.consumer.near, replica.bytes(), kSmallBytes)) Die("the consumer has gone");
    replica.SyncDueFiles();
  }
}

void Follow(const Shape& shape, int leader, Replica& replica) {
  for (size_t i = 0; i < shape.request_count; ++i) {
    replica.Append(leader, i);
    replica.MakeDurable();
    WriteAll(leader, replica.bytes(), kSmallBytes);
    replica.SyncDueFiles();
  }
}

void Run() {
  if (FLAGS_brokers < 1 || FLAGS_brokers > 5 || FLAGS_partitions < FLAGS_brokers) {
    Die("--brokers is 1 to 5, and --partitions at least that");
  }
  RaiseDescriptorLimit();
  const auto count = static_cast<size_t>(FLAGS_brokers);
  const size_t records_of_request = (kRecordsOfPeriod + count / 2) / count;
  const size_t partition_count = static_cast<size_t>(FLAGS_partitions) / count;
  const Shape shape = {
      .request_count = static_cast<size_t>(std::max(FLAGS_seconds * 1e9 / kPeriodNs, 1.0)),
      .record_count = records_of_request,
      .partition_count = partition_count,
      .batch_count = ExpectedBatchCount(records_of_request, partition_count)};
  std::deque<Replica> replicas;
  for (size_t i = 0; i < count * count; ++i) replicas.emplace_back(shape);
  const int listener = Listen("cluster_loop", 0, "reno");
  std::vector<Leader> leaders;
  for (size_t i = 0; i < count; ++i) {
    Leader& leader = leaders.emplace_back(Leader{MakeLink(listener), MakeLink(listener), {}});
    while (leader.followers.size() + 1 < count) leader.followers.push_back(MakeLink(listener));
  }

  Measurement measurement(getpid());
  measurement.Start();
  // A producer's batches for different brokers begin to linger at different times.
  int64_t start_ns = NowNs();
  for (const Leader& leader : leaders) {
    start_ns += kPeriodNs / FLAGS_brokers;
    if (Checked(fork(), "fork") != 0) {
      // The leader must see the end of a client that has died.
      close(leader.producer.far);
      close(leader.consumer.far);
      continue;
    }
    for (const Leader& each : leaders) {
      close(each.producer.near);
      close(each.consumer.near);
    }
    RunClients(shape, leader, start_ns);
    _exit(0);
  }
  {
    std::vector<std::jthread> threads;
    for (const Leader& leader : leaders) {
      threads.emplace_back(Lead, shape, leader, std::ref(replicas[threads.size()]));
      for (const Link& each : leader.followers) {
        threads.emplace_back(Follow, shape, each.far, std::ref(replicas[threads.size()]));
      }
    }
  }
  std::vector<int64_t> no_latencies;
  const auto record_count = static_cast<int64_t>(count * shape.request_count * shape.record_count);
  measurement.Print(record_count, record_count * 1024, no_latencies);
  while (wait(nullptr) > 0) {
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
