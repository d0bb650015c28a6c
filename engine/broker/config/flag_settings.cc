#include "engine/broker/config/flag_settings.h"

#include <cstdint>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/cluster_flags.h"
#include "engine/broker/config/coordinator_flags.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/server_defaults.h"
#include "engine/broker/config/storage_flags.h"
#include "engine/broker/config/topic_default_flags.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/network/server_options.h"

namespace gyre {

namespace {

constexpr int64_t kMiB = 1 << 20;
constexpr int64_t kGiB = 1 << 30;
constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kDayMs = 24 * kHourMs;

std::vector<Setting> ListenerFlags() {
  return {
      StringSetting("listeners", "PLAINTEXT://127.0.0.1:9092")
          .Text("The addresses to bind, as NAME://HOST:PORT,… HOST is an IPv4 or [IPv6] literal or "
                "localhost. An empty HOST or 0.0.0.0 binds every IPv4 address; [::] binds every "
                "IPv6 address and no IPv4 address. With port 0 the kernel chooses a port, which "
                "gyred prints. The names SSL, SASL_PLAINTEXT and SASL_SSL choose those protocols."),
      StringSetting("advertised_listeners")
          .Text("The addresses that clients are told to connect to, as NAME://HOST:PORT,… by "
                "listener name. The default is the bound address. Set this flag if clients reach "
                "the host under another name."),
      StringSetting("listener_overrides")
          .Live()
          .Text("Options for single listeners, as NAME.option=value,… The options are "
                "num_network_threads, max_connections and max_connection_creation_rate. Kafka's "
                "spelling works too: listener.name.NAME.num.network.threads=3."),
      StringSetting("inter_broker_listener_name")
          .Text("The listener that brokers use, which has the same name on all brokers of a "
                "cluster. The server's max_connections and "
                "max_connection_creation_rate do not hold its connections back."),
      StringSetting("control_plane_listener_name")
          .Text("A listener that gets its own request queue and handler, and so answers while the "
                "other queues are full. This listener is exempt from the same limits as the "
                "inter-broker listener."),
      StringSetting("accept_mode", "acceptor")
          .OneOf({"acceptor", "reuseport"})
          .Text("With acceptor, one thread per listener accepts connections and gives each to the "
                "network thread that has the fewest. With reuseport, every network thread accepts "
                "for itself and the kernel spreads the connections (SO_REUSEPORT)."),
  };
}

std::vector<Setting> TopicFlags() {
  // The records that create a topic must fit into one batch of the metadata log.
  constexpr int32_t kMaxPartitions = 9'990;
  const BrokerConfig broker;
  return {
      IntSetting("node_id", broker.node_id)
          .AtLeast(0)
          .Text("The id of this broker. The data directory records the id."),
      StringSetting("cluster_id")
          .Text("The id of the cluster, as 22 characters of URL-safe base64. The default is the id "
                "in the data directory. A new directory gets a random id on a single node, and the "
                "controllers' id in a cluster."),
      IntSetting("num_partitions", broker.num_partitions)
          .Between(1, 10'000)
          .Text("The default number of partitions of a new topic."),
      IntSetting("default_replication_factor", broker.default_replication_factor)
          .Between(1, INT16_MAX)
          .Text("The default number of replicas of a new topic. A single node takes only 1."),
      BoolSetting("auto_create_topics_enable", broker.auto_create_topics_enable)
          .Text("Create a missing topic when a client asks for its metadata by name."),
      IntSetting("offsets_topic_num_partitions", broker.offsets_topic.num_partitions)
          .Between(1, kMaxPartitions)
          .Text("The number of partitions that __consumer_offsets is created with."),
      IntSetting("offsets_topic_segment_bytes", broker.offsets_topic.segment_bytes)
          .AtLeast(kMinTopicSegmentBytes)
          .Text("The segment.bytes that __consumer_offsets is created with."),
      IntSetting("transaction_state_log_num_partitions", broker.transactions_topic.num_partitions)
          .Between(1, kMaxPartitions)
          .Text("The number of partitions that __transaction_state is created with."),
      IntSetting("transaction_state_log_segment_bytes", broker.transactions_topic.segment_bytes)
          .AtLeast(kMinTopicSegmentBytes)
          .Text("The segment.bytes that __transaction_state is created with."),
      IntSetting("share_coordinator_state_topic_num_partitions",
                 broker.share_groups_topic.num_partitions)
          .Between(1, kMaxPartitions)
          .Text("The number of partitions that __share_group_state is created with."),
      IntSetting("share_coordinator_state_topic_segment_bytes",
                 broker.share_groups_topic.segment_bytes)
          .AtLeast(kMinTopicSegmentBytes)
          .Text("The segment.bytes that __share_group_state is created with."),
  };
}

std::vector<Setting> ThreadFlags() {
  const SocketServerOptions network;
  const ConnectionOptions connection;
  return {
      IntSetting("num_network_threads", network.num_network_threads)
          .Between(1, kMaxNetworkThreads)
          .Live()
          .Text("The number of network threads (processors). Each thread has its own ring. With "
                "fewer than three usable CPUs, the default is the number of CPUs."),
      IntSetting("num_io_threads", network.num_io_threads)
          .Between(1, kMaxIoThreads)
          .Live()
          .Text("The number of handler threads, which run the requests."),
      StringSetting("dispatch", "inline")
          .OneOf({"pool", "inline"})
          .Text("With pool, all requests run on handler threads. With inline, the network thread "
                "serves requests that never block, appends small batches and offset commits to "
                "idle partitions, and answers consumers that follow the end of their partitions "
                "or lag in cached records of up to two partitions."),
      IntSetting("queued_max_requests", network.queued_max_requests)
          .Between(1, kMaxQueuedRequests)
          .Text("The most requests that wait for a handler in each lane. A connection that finds "
                "its lane full waits without delaying other connections."),
      StringSetting("request_lane_weights")
          .Live()
          .Text("Each lane's share of the requests that handlers take, as LANE:WEIGHT,… A lane "
                "that is not named keeps its default: control:8, produce:4, fetch:4, other:2."),
      // The engine's own default is 1, because not every protocol can be pipelined.
      IntSetting("max_in_flight_requests_per_connection", 32)
          .Between(1, 1024)
          .Live()
          .Text("The most Produce and OffsetCommit requests of one connection that are in flight "
                "at once. The requests start in order and are answered in order. Other requests "
                "run one at a time, as all requests do in Kafka. With 1, no request ends the wait "
                "of a Fetch before it."),
      LongSetting("max_in_flight_bytes_per_connection",
                  connection.max_in_flight_bytes_per_connection)
          .AtLeast(1)
          .Live()
          .Text("The most bytes that one connection holds in requests in flight and unsent "
                "answers. A single request may exceed the limit."),
  };
}

std::vector<Setting> ConnectionFlags() {
  const ConnectionOptions connection;
  const SocketOptions sockets;
  return {
      LongSetting("connections_max_idle_ms", connection.connections_max_idle_ms)
          .Between(-1, kMaxTimeMs)
          .Live()
          .Text("A connection is closed after this long without a request. -1 keeps idle "
                "connections open."),
      LongSetting("drain_timeout_ms", kDefaultDrainTimeoutMs)
          .Between(0, kHourMs)
          .Live()
          .Text("The time that requests in flight get to finish after SIGTERM or SIGINT. A second "
                "signal ends the process at once."),
      IntSetting("socket_listen_backlog_size", sockets.listen_backlog_size)
          .Between(1, 65'535)
          .Text("The most connections that the kernel holds until gyred accepts them."),
      IntSetting("socket_send_buffer_bytes", sockets.send_buffer_bytes)
          .AtLeast(-1)
          .Text("The size of each socket's send buffer. -1 lets the kernel choose."),
      IntSetting("socket_receive_buffer_bytes", sockets.receive_buffer_bytes)
          .AtLeast(-1)
          .Text("The size of each socket's receive buffer. -1 lets the kernel choose."),
      StringSetting("socket_congestion_control")
          .Text("The TCP congestion control, such as bbr or cubic. By default the kernel chooses."),
  };
}

std::vector<Setting> QuotaFlags() {
  const SocketServerOptions network;
  return {
      IntSetting("max_connections", network.max_connections)
          .AtLeast(1)
          .Live()
          .Text("The most open connections. Further connections wait to be accepted. Lowering the "
                "limit below the current count closes the least recently used connections."),
      IntSetting("max_connections_per_ip", network.max_connections_per_ip)
          .AtLeast(0)
          .Live()
          .Text("The most open connections from one address. Further connections are closed. 0 "
                "requires max_connections_per_ip_overrides."),
      StringSetting("max_connections_per_ip_overrides")
          .Live()
          .Text("Exceptions to max_connections_per_ip, as HOST:COUNT,… A host name is resolved "
                "when the flag is set, and each of its addresses gets the count."),
      IntSetting("max_connection_creation_rate", network.max_connection_creation_rate)
          .AtLeast(1)
          .Live()
          .Text("The most new connections per second. Further connections wait to be accepted."),
      IntSetting("max_connection_creation_rate_per_ip", network.max_connection_creation_rate_per_ip)
          .AtLeast(1)
          .Live()
          .Text("The most new connections per second from one address. A further connection is "
                "held unserved until the rate allows another, and is then closed."),
      StringSetting("max_connection_creation_rate_per_ip_overrides")
          .Live()
          .Text("Exceptions to max_connection_creation_rate_per_ip, as HOST:RATE,… A host name is "
                "resolved when the flag is set, and each of its addresses gets the rate."),
      IntSetting("quota_window_num", network.quota_window_num)
          .Between(2, 1000)
          .Text("The number of windows that a rate is measured over. A burst may use the allowance "
                "of all windows but one at once."),
      IntSetting("quota_window_size_seconds", network.quota_window_size_seconds)
          .Between(1, 3600)
          .Text("The length of each of the quota_window_num windows."),
  };
}

std::vector<Setting> MemoryFlags() {
  const SocketServerOptions network;
  const ConnectionOptions connection;
  return {
      LongSetting("memory_limit_bytes", network.memory_limit_bytes)
          .AtLeast(-1)
          .Text("The most memory for requests, answers, buffers and groups. 0 means half of the "
                "cgroup's or the machine's memory, and -1 means no limit. At the limit requests "
                "wait, and gyred disconnects slow readers of large answers and slow senders of "
                "large requests."),
      LongSetting("queued_max_request_bytes", network.queued_max_request_bytes)
          .AtLeast(-1)
          .Text(
              "The most bytes of requests that are read but not yet answered. -1 means no limit."),
      LongSetting("socket_request_max_bytes", connection.socket_request_max_bytes)
          .Between(1, ConnectionOptions::kMaxRequestBytes)
          .Live()
          .Text("The largest request. A connection that sends a larger request is closed. If "
                "the automatic memory limit is too small, the default is lowered to fit."),
      LongSetting("receive_ahead_bytes", connection.receive_ahead_bytes)
          .Between(0, kGiB)
          .Live()
          .Text("The most bytes that gyred receives from a connection whose requests wait for "
                "their turn. Further bytes stay in the socket."),
  };
}

std::vector<Setting> TransferFlags() {
  const SocketServerOptions network;
  const ConnectionOptions connection;
  return {
      StringSetting("io_backend", "auto")
          .OneOf({"auto", "io_uring", "epoll"})
          .Text("The kernel interface for sockets and files. With auto, gyred uses io_uring, and "
                "epoll where io_uring is forbidden, too old or short of locked memory. With "
                "io_uring, gyred refuses to start there."),
      StringSetting("uring_disable")
          .Text("The io_uring features that gyred must not use, separated by commas. The value all "
                "leaves only the features of Linux 5.19."),
      IntSetting("busy_poll_us", 0)
          .Between(0, 10'000)
          .Text("The time for which a network thread polls the network card before the thread "
                "sleeps (NAPI, Linux 6.9). Polling spends CPU to save latency, and does nothing on "
                "loopback. 0 turns polling off."),
      BoolSetting("require_registered_buffers", network.require_registered_buffers)
          .Text(
              "Refuse to start if the kernel refuses registered buffers (see the memlock limit)."),
      StringSetting("file_transfer", "auto")
          .OneOf({"auto", "sendfile", "splice", "copy"})
          .Live()
          .Text("The method that moves records from a file to a socket."),
      LongSetting("file_copy_max_bytes", connection.file_copy_max_bytes)
          .Between(0, kMiB)
          .Live()
          .Text("With --file_transfer=auto, file ranges up to this size are copied and sent "
                "together with the response's header."),
      LongSetting("zero_copy_min_bytes", connection.zero_copy_min_bytes)
          .Between(-1, kGiB)
          .Live()
          .Text("Answers of at least this size are sent without a copy, unless two smaller parts "
                "follow each other. -1 turns zero-copy sends "
                "off. A connection stops using them if the kernel copies anyway."),
      LongSetting("zero_copy_max_pinned_bytes", connection.zero_copy_max_pinned_bytes)
          .Between(0, kGiB)
          .Live()
          .Text("The most bytes of buffers that the zero-copy sends of each network thread hold. "
                "Each send counts its whole buffers, even if it takes only a slice of them. "
                "One connection may hold half of the limit, "
                "and have an eighth of the limit unacknowledged. Further sends are copied. The "
                "limit is capped at a quarter of the memory that memory_limit_bytes leaves for "
                "answers."),
  };
}

std::vector<Setting> AdminFlags() {
  const BrokerConfig broker;
  const ConnectionOptions connection;
  return {
      StringSetting("admin_listener")
          .Text("The HOST:PORT of an HTTP listener for /metrics, /health, /ready, /flags, "
                "/connections and /version. The listener answers even while the broker recovers, "
                "is overloaded or drains. By default there is no admin listener."),
      StringSetting("admin_writes", "loopback")
          .OneOf({"loopback", "any", "none"})
          .Text("The clients that may set live flags, over HTTP or as Kafka's broker configs. The "
                "value loopback admits only clients on this host. With none, flags that Kafka "
                "clients stored earlier are ignored too."),
      IntSetting("admin_max_connections", kDefaultAdminMaxConnections)
          .Between(1, 10'000)
          .Text("The most connections to the admin listener; max_connections does not count them. "
                "A further connection replaces the least recently used one."),
      LongSetting("admin_connections_max_idle_ms", kDefaultAdminMaxIdleMs)
          .Between(1'000, kDayMs)
          .Text("An admin connection is closed after this long without a request."),
      IntSetting("metrics_max_partitions", broker.metrics_max_partitions)
          .Between(0, 1'000'000)
          .Text("Up to this many partitions, /metrics shows the rates, sizes and offsets of every "
                "topic. With more partitions, /metrics shows the topics in use and the totals."),
      LongSetting("slow_request_log_ms", connection.slow_request_log_ms)
          .Between(-1, kDayMs)
          .Live()
          .Text("A request that takes at least this long is logged with its seven times, up to a "
                "few lines every ten seconds. -1 logs no request. A fetch that waits for data is "
                "slow because its client asked to wait."),
      IntSetting("minloglevel", 0)
          .FromLibrary()
          .Between(0, 2)
          .Live()
          .Text("The lowest severity that is logged: 0 is info, 1 is warning, 2 is error."),
  };
}

std::vector<Setting> ProgramFlags() {
  return {
      BoolSetting("takeover", false)
          .Text("Take over the listening sockets of the process that serves this data directory, "
                "let that process drain, then serve. No connection is refused. Do not stop the old "
                "process with a signal meanwhile. If there is no such process, gyred starts "
                "normally. A broker of a cluster refuses to be taken over."),
      StringSetting("takeover_socket")
          .Text("The Unix socket on which a process offers its listening sockets to --takeover. "
                "The default is takeover.sock beside the metadata log."),
      LongSetting("takeover_timeout_ms", kDefaultTakeoverTimeoutMs)
          .Between(1, INT32_MAX)
          .Text("The time that --takeover waits for the old process to drain and release its data; "
                "choose more than that process's drain_timeout_ms. A process that was taken over "
                "also stands by for this long, and serves again if its successor exits before "
                "serving."),
      BoolSetting("check_config", false)
          .Hidden()
          .Text("Check the flags and exit, without starting or changing anything. With --config, "
                "print the result as a flag file."),
      StringSetting("config").Hidden().Text(
          "Read the server.properties of Apache Kafka. Flags win over the file. gyred lists the "
          "settings that it ignores, and refuses those whose loss would be unsafe."),
      BoolSetting("doctor", false)
          .Hidden()
          .Text("Examine this machine for the other flags, print the findings, and exit."),
      StringSetting("bootstrap")
          .Hidden()
          .Text("With --doctor: examine a client's way to the broker at HOST:PORT instead."),
      StringSetting("client_config")
          .Hidden()
          .Text("With --bootstrap: a client's properties file with its TLS and SASL settings."),
      BoolSetting("version", false).Hidden().FromLibrary().Text("Print the version."),
      BoolSetting("help", false).Hidden().FromLibrary().Text("Print the flags of gyred."),
      BoolSetting("helpfull", false)
          .Hidden()
          .FromLibrary()
          .Text("Print the flags of gyred and of its libraries."),
      StringSetting("flagfile")
          .Hidden()
          .FromLibrary()
          .Text("Read flags from this file, one per line. A # at the start of a line or after a "
                "space begins a comment."),
  };
}

}  // namespace

absl::Span<const FlagSubject> FlagSettings() {
  static const auto* const subjects = new std::vector<FlagSubject>{
      {"Where it listens, and what clients are told", ListenerFlags()},
      {"Authentication and rights", AccessFlags()},
      {"TLS", TlsFlags()},
      {"SASL", SaslFlags()},
      {"TLS and SASL between nodes", NodeSecurityFlags()},
      {"Its data", StorageFlags()},
      {"The cluster and its topics", TopicFlags()},
      {"Membership in a KRaft cluster", MembershipFlags()},
      {"Replication", ReplicationFlags()},
      {"Defaults of topic configs", TopicDefaultFlagRows()},
      {"Retention and compaction", CleanerFlags()},
      {"Consumer groups", GroupFlags()},
      {"Groups with group.protocol=consumer", ConsumerProtocolFlags()},
      {"Share groups", ShareGroupFlags()},
      {"Streams groups", StreamsGroupFlags()},
      {"Transactions", TransactionFlags()},
      {"Threads and queues", ThreadFlags()},
      {"Connections", ConnectionFlags()},
      {"How many connections, and how fast", QuotaFlags()},
      {"Memory", MemoryFlags()},
      {"io_uring and file transfer", TransferFlags()},
      {"Administration and the log", AdminFlags()},
      {"This program", ProgramFlags()},
  };
  return *subjects;
}

}  // namespace gyre
