// The load of a real client: librdkafka, on the first --partitions of a topic.
//   --mode=produce   produces; with --rate, latencies run from the call to the acknowledgement
//   --mode=relay     produces to an empty topic at --rate while a consumer follows; latencies run
//                    from the producer's call to the consumer
//   --mode=consume   reads --records from the start
// Producing ends after --seconds, after --records or at SIGINT. Prints one JSON object, in which
// operations are records and bytes are those of the values.
#include <gflags/gflags.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <random>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/macro/measurement.h"
#include "benchmarks/sockets.h"

DEFINE_string(mode, "produce", "produce, relay or consume");
DEFINE_int32(port, 0, "the broker's port on 127.0.0.1");
DEFINE_int32(tls_port, 0, "a TLS port to use instead; the certificate is not checked");
DEFINE_int32(server_pid, 0, "the broker's process");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");
DEFINE_bool(nagle, false, "keeps Nagle's algorithm, as librdkafka 2.0.2 does by default");
DEFINE_string(topic, "bench", "topic");
DEFINE_int32(partitions, 1,
             "each record goes to a random one of these, and one consumer reads all");
DEFINE_string(acks, "1", "1 or all");
DEFINE_uint32(record_bytes, 1024, "bytes of a value, at least 8");
DEFINE_uint64(keys, 0, "the number of keys to draw from; 0: records have no key");
DEFINE_int32(batch_records, 10'000, "the most records of a batch, which also ends at 1 MB");
DEFINE_int32(fetch_min_bytes, 1, "the bytes that a fetch waits for");
DEFINE_int32(linger_ms, 50, "the longest wait for a batch to fill");
DEFINE_int64(unacknowledged, 0, "without --rate: the most records under way; 0: 5 MB of values");
DEFINE_int64(rate, 0, "records a second; 0: as many as the broker takes");
DEFINE_int64(records, INT64_MAX, "the most records that are measured");
DEFINE_double(warmup_seconds, 0.1, "before the figures start");
DEFINE_double(seconds, 60, "the longest time that is measured");

namespace gyre::bench {
namespace {

constexpr int kTimeoutMs = 60'000;
std::atomic<bool> interrupted = false;

[[noreturn]] void Fail(const char* what, const char* why) {
  fprintf(stderr, "%s: %s\n", what, why);
  std::_Exit(1);
}

void Check(rd_kafka_resp_err_t error, const char* what) {
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) Fail(what, rd_kafka_err2str(error));
}

// Counts acknowledged or consumed records. A timed value begins with the time of its sending.
//
// Threads: one thread adds; another may use the latencies while no record is under way.
struct Arrivals {
  void Add(const rd_kafka_message_t& message) {
    Check(message.err, "a record failed");
    if (message.len != FLAGS_record_bytes) Fail("a record", "its size is not --record_bytes");
    if (is_timed) {
      int64_t sent_ns = 0;
      memcpy(&sent_ns, message.payload, sizeof(sent_ns));
      latencies_ns.push_back(NowNs() - sent_ns);
    }
    ++count;
  }

  void Await(int64_t wanted) const {
    for (int waited_ms = 0; count < wanted; ++waited_ms) {
      if (waited_ms == kTimeoutMs) Fail("records are missing", "they did not arrive in a minute");
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }

  bool is_timed = false;
  std::atomic<int64_t> count = 0;
  std::vector<int64_t> latencies_ns;
};

// A client that knows the topic's leader. The handles last until the process ends.
struct Client {
  Client(rd_kafka_type_t type, std::map<std::string, std::string> settings, Arrivals& arrivals) {
    const int port = FLAGS_tls_port != 0 ? FLAGS_tls_port : FLAGS_port;
    settings["bootstrap.servers"] = "127.0.0.1:" + std::to_string(port);
    if (FLAGS_tls_port != 0) {
      settings["security.protocol"] = "ssl";
      settings["enable.ssl.certificate.verification"] = "false";
    }
    char error[512];
    rd_kafka_conf_t* conf = rd_kafka_conf_new();
    for (const auto& [name, value] : settings) {
      if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error, sizeof(error)) !=
          RD_KAFKA_CONF_OK) {
        Fail(name.c_str(), error);
      }
    }
    rd_kafka_conf_set_socket_cb(conf, OpenSocket);
    rd_kafka_conf_set_opaque(conf, &arrivals);
    if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(conf, OnAcknowledged);
    handle = rd_kafka_new(type, conf, error, sizeof(error));
    if (handle == nullptr) Fail("rd_kafka_new", error);
    topic = rd_kafka_topic_new(handle, FLAGS_topic.c_str(), nullptr);
    if (topic == nullptr) Fail("--topic", rd_kafka_err2str(rd_kafka_last_error()));
    const rd_kafka_metadata_t* metadata = nullptr;
    Check(rd_kafka_metadata(handle, 0, topic, &metadata, kTimeoutMs), "metadata");
    rd_kafka_metadata_destroy(metadata);
  }

  static int OpenSocket(int domain, int type, int protocol, void*) {
    const int fd = Checked(socket(domain, type | SOCK_CLOEXEC, protocol), "socket");
    SetTcpOptions(fd, FLAGS_congestion, FLAGS_nagle);
    return fd;
  }

  static void OnAcknowledged(rd_kafka_t*, const rd_kafka_message_t* message, void* arrivals) {
    static_cast<Arrivals*>(arrivals)->Add(*message);
  }

  rd_kafka_t* handle = nullptr;
  rd_kafka_topic_t* topic = nullptr;
};

std::jthread StartConsumer(Arrivals& consumed) {
  // librdkafka pauses for a second whenever its queue is full.
  const Client client(RD_KAFKA_CONSUMER,
                      {{"queued.min.messages", "10000000"},
                       {"queued.max.messages.kbytes", "1000000"},
                       {"fetch.min.bytes", std::to_string(FLAGS_fetch_min_bytes)}},
                      consumed);
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(client.handle);
  for (int32_t partition = 0; partition < FLAGS_partitions; ++partition) {
    Checked(rd_kafka_consume_start_queue(client.topic, partition, 0, queue), "consume_start");
  }
  return std::jthread([queue, &consumed](const std::stop_token& stop) {
    const auto add = [](rd_kafka_message_t* message, void* arrivals) {
      static_cast<Arrivals*>(arrivals)->Add(*message);
    };
    while (!stop.stop_requested()) rd_kafka_consume_callback_queue(queue, 10, add, &consumed);
  });
}

class Producer {
 public:
  explicit Producer(Arrivals& acknowledged)
      : acknowledged_(acknowledged),
        client_(RD_KAFKA_PRODUCER,
                {{"acks", FLAGS_acks},
                 {"retries", "0"},
                 {"linger.ms", std::to_string(FLAGS_linger_ms)},
                 {"batch.num.messages", std::to_string(FLAGS_batch_records)},
                 {"queue.buffering.max.messages", "10000000"}},
                acknowledged),
        value_(FLAGS_record_bytes, '\0') {
    for (char& byte : value_) byte = static_cast<char>(random_());
    if (FLAGS_rate == 0) return;
    poller_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) rd_kafka_poll(client_.handle, 10);
    });
  }

  // Returns the number of records sent, when all of them are acknowledged.
  int64_t Run(double seconds, int64_t records) {
    const int64_t start_ns = NowNs(), end_ns = start_ns + static_cast<int64_t>(seconds * 1e9);
    int64_t count = 0;
    do {
      if (FLAGS_rate > 0) {
        AwaitTime(start_ns + count * 1'000'000'000 / FLAGS_rate);
      } else {
        AwaitRoom();
      }
      Send();
    } while (++count < records && NowNs() < end_ns && !interrupted);
    Check(rd_kafka_flush(client_.handle, kTimeoutMs), "flush");
    return count;
  }

 private:
  // High rates go in bursts, since a sleep for each record would use up the core.
  static void AwaitTime(int64_t due_ns) {
    constexpr int64_t kShortestSleepNs = 300'000;
    const int64_t early_ns = due_ns - NowNs();
    if (early_ns <= 0) return;
    std::this_thread::sleep_for(std::chrono::nanoseconds(std::max(early_ns, kShortestSleepNs)));
  }

  void AwaitRoom() const {
    const int64_t limit =
        FLAGS_unacknowledged > 0 ? FLAGS_unacknowledged : 1 + 5'000'000 / FLAGS_record_bytes;
    while (sent_ - acknowledged_.count >= limit) rd_kafka_poll(client_.handle, 10);
  }

  void Send() {
    int flags = 0;
    if (FLAGS_rate > 0) {
      const int64_t now_ns = NowNs();
      memcpy(value_.data(), &now_ns, sizeof(now_ns));
      flags = RD_KAFKA_MSG_F_COPY;
    }
    const bool has_key = FLAGS_keys > 0;
    const uint64_t key = has_key ? random_() % FLAGS_keys : 0;
    const auto partition =
        static_cast<int32_t>(random_() % static_cast<uint64_t>(FLAGS_partitions));
    Checked(rd_kafka_produce(client_.topic, partition, flags, value_.data(), value_.size(),
                             has_key ? &key : nullptr, has_key ? sizeof(key) : 0, nullptr),
            "rd_kafka_produce");
    ++sent_;
  }

  Arrivals& acknowledged_;
  const Client client_;
  std::mt19937_64 random_;  // The default seed gives every broker the same records.
  std::string value_;
  int64_t sent_ = 0;
  std::jthread poller_;
};

void Produce(bool with_consumer) {
  Arrivals acknowledged, consumed;
  Arrivals& arrivals = with_consumer ? consumed : acknowledged;
  arrivals.is_timed = FLAGS_rate > 0;
  const std::jthread consumer = with_consumer ? StartConsumer(consumed) : std::jthread();
  Producer producer(acknowledged);
  const int64_t early =
      FLAGS_warmup_seconds > 0 ? producer.Run(FLAGS_warmup_seconds, INT64_MAX) : 0;
  arrivals.Await(early);
  arrivals.latencies_ns.clear();

  Measurement measurement(FLAGS_server_pid);
  measurement.Start();
  const int64_t records = producer.Run(FLAGS_seconds, FLAGS_records);
  arrivals.Await(early + records);
  measurement.Print(records, records * FLAGS_record_bytes, arrivals.latencies_ns);
}

void Consume() {
  Arrivals consumed;
  Measurement measurement(FLAGS_server_pid);
  measurement.Start();
  const std::jthread consumer = StartConsumer(consumed);
  consumed.Await(FLAGS_records);
  const int64_t records = consumed.count;
  measurement.Print(records, records * FLAGS_record_bytes, consumed.latencies_ns);
}

void Run() {
  if (FLAGS_record_bytes < sizeof(int64_t)) Fail("--record_bytes", "give at least 8");
  if (FLAGS_partitions < 1) Fail("--partitions", "give at least 1");
  std::signal(SIGINT, [](int) { interrupted = true; });
  if (FLAGS_mode == "consume") return Consume();
  if (FLAGS_mode == "produce" || FLAGS_mode == "relay") return Produce(FLAGS_mode == "relay");
  Fail("--mode", "give produce, relay or consume");
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
  std::_Exit(0);  // librdkafka's threads still run.
}
