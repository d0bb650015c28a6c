// The load of the broadcast benchmark. The first connection publishes --burst numbered messages of
// 128 bytes, and publishes again when every connection has received exactly those. Prints one JSON
// object whose operations are deliveries.
#include <gflags/gflags.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "benchmarks/macro/measurement.h"
#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "the server's port on 127.0.0.1");
DEFINE_int32(server_pid, 0, "the server's process");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_uint32(connections, 10'000, "subscribers, at least 1");
DEFINE_int32(burst, 1, "messages that are published at once");
DEFINE_double(seconds, 1.5, "how long the figures are taken");

namespace gyre::bench {
namespace {

constexpr uint32_t kPayloadBytes = 128;

std::string Frame(char mark, uint32_t number) {
  std::string frame(4 + kPayloadBytes, mark);
  PutInt32(frame.data(), kPayloadBytes);
  PutInt32(frame.data() + 8, number);
  return frame;
}

// Polls, because on loopback the server would pay for waking a reader that blocks.
void Expect(int fd, const std::string& bytes) {
  std::string got(bytes.size(), '\0');
  for (size_t size = 0; size < got.size();) {
    const ssize_t n = recv(fd, got.data() + size, got.size() - size, MSG_DONTWAIT);
    if (n > 0) {
      size += static_cast<size_t>(n);
    } else if (n < 0 && errno == EAGAIN) {
      usleep(500);
    } else {
      Die("the server closed a connection");
    }
  }
  if (got == bytes) return;
  fprintf(stderr, "a delivery differs from the published message\n");
  exit(1);
}

// An echo shows that the server knows a connection. Awaiting some echoes keeps its backlog short.
std::vector<int> Subscribe() {
  const std::string hello = Frame('h', 0);
  std::vector<int> subscribers;
  for (size_t known = 0; known < FLAGS_connections;) {
    while (subscribers.size() < FLAGS_connections && subscribers.size() < known + 256) {
      const int fd = subscribers.emplace_back(Connect(FLAGS_port, FLAGS_congestion));
      const linger reset = {1, 0};  // Leaves no ports in TIME_WAIT for the next run.
      Checked(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)), "SO_LINGER");
      WriteAll(fd, hello.data(), hello.size());
    }
    while (known < subscribers.size()) Expect(subscribers[known++], hello);
  }
  return subscribers;
}

void Run() {
  const std::vector<int> subscribers = Subscribe();
  uint32_t number = 0;
  const auto publish = [&] {
    std::string messages;
    for (int i = 0; i < FLAGS_burst; ++i) messages += Frame(kBroadcastMark, ++number);
    WriteAll(subscribers.at(0), messages.data(), messages.size());
    for (const int fd : subscribers) Expect(fd, messages);
    return int64_t{FLAGS_burst} * FLAGS_connections;
  };
  for (int warming = 0; warming < 2; ++warming) publish();
  Measurement measurement(FLAGS_server_pid);
  measurement.Start();
  int64_t deliveries = 0;
  while (measurement.SecondsSinceStart() < FLAGS_seconds) deliveries += publish();
  std::vector<int64_t> none;
  measurement.Print(deliveries, deliveries * kPayloadBytes, none);
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
