#include "tools/gyred/doctor/round_trip.h"

#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/client/admin_calls.h"
#include "engine/client/cluster.h"
#include "engine/client/host_names.h"
#include "engine/record/batch_builder.h"
#include "engine/record/compression.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "engine/sasl/secrets.h"
#include "proto/fetch.h"
#include "proto/produce.h"
#include "proto/wire/error_code.h"

namespace gyre::doctor {
namespace {

constexpr char kTopicPrefix[] = "gyre-doctor-";
constexpr SpokenApi kSpoken[] = {{ApiKey::kProduce, 3, 9, true}, {ApiKey::kFetch, 4, 12, true}};
constexpr int32_t kFetchBytes = 1 << 20;
constexpr auto kRetryPause = std::chrono::milliseconds(50);

// ABORTED asks for another attempt of the step.
absl::Status StatusOf(ErrorCode error) {
  if (error == ErrorCode::kNone) return absl::OkStatus();
  const std::string text = absl::StrCat("the broker answers ", ErrorCodeName(error));
  if (error == ErrorCode::kTopicAuthorizationFailed) return absl::PermissionDeniedError(text);
  return IsRetriable(error) ? absl::AbortedError(text) : absl::FailedPreconditionError(text);
}

// The broker may have compressed the batch, so the bytes cannot simply be compared.
bool BeginsWithValue(absl::string_view bytes, absl::string_view value) {
  if (bytes.size() < batch::kHeaderBytes || CheckBatchShape(bytes) != BatchShape::kOk) return false;
  const RecordBatchView view(bytes);
  if (view.codec_id() > static_cast<int>(Codec::kZstd)) return false;
  absl::StatusOr<std::string> payload = std::string(view.payload());
  if (view.codec() != Codec::kNone) payload = Decompress(view.codec(), view.payload(), kFetchBytes);
  Record record;
  return payload.ok() && RecordReader(view, *payload).Next(&record) && record.value == value;
}

class RoundTrip {
 public:
  RoundTrip(const RoundTripOptions& options, SyncClient& client,
            const std::atomic<bool>& interrupted, absl::FunctionRef<void(const Finding&)> report)
      : options_(options), client_(client), interrupted_(interrupted), report_(report) {}

  void Run();

 private:
  // The fact to report, or the reason of the failure.
  using Outcome = absl::StatusOr<std::string>;
  struct Step {
    const char* name;
    Outcome (RoundTrip::*take)();
    const char* fix;
  };
  struct Advertised {
    std::string host;
    uint16_t port;
  };

  bool Take(const Step& step);
  absl::StatusOr<NamedAddress> LookUp(const std::string& host, uint16_t port) {
    return hosts_.Await(host, port, client_.options().timeout_ns, interrupted_);
  }
  absl::Status Visit(const Advertised& broker);
  void ReportReplicas();

  Outcome Resolve();
  Outcome Connect();
  Outcome Greet();
  Outcome ListBrokers();
  Outcome FollowAdvertised();
  Outcome Create();
  Outcome Produce();
  Outcome ReadBack();
  Outcome Remove();

  const RoundTripOptions& options_;
  SyncClient& client_;
  const std::atomic<bool>& interrupted_;
  const absl::FunctionRef<void(const Finding&)> report_;
  const Clock& clock_ = Clock::Real();
  HostNames hosts_;
  NamedAddress bootstrap_;
  Cluster cluster_;
  std::string cluster_id_;
  std::vector<Advertised> brokers_;
  CreatedTopic topic_{.name = kTopicPrefix + absl::BytesToHexString(SecureRandomBytes(6))};
  bool has_topic_ = false;
  int64_t offset_ = 0;
};

void RoundTrip::Run() {
  constexpr char kReadLog[] = "read the broker's log, and run gyred --doctor on its machine";
  const Step steps[] = {
      {"resolve", &RoundTrip::Resolve, "correct the name, or add it to DNS or /etc/hosts"},
      {"connect", &RoundTrip::Connect,
       "check that the broker runs, that its --listeners has this address, and that no firewall is "
       "between"},
      {"versions", &RoundTrip::Greet, "check that this port is one of the broker's --listeners"},
      {"metadata", &RoundTrip::ListBrokers, kReadLog},
      {"advertised address", &RoundTrip::FollowAdvertised,
       "set the broker's --advertised_listeners to an address that this machine reaches"},
      {"create topic", &RoundTrip::Create, kReadLog},
      {"produce", &RoundTrip::Produce, kReadLog},
      {"read back", &RoundTrip::ReadBack, kReadLog},
  };
  for (const Step& step : steps) {
    if (!Take(step)) break;
    if (step.take == &RoundTrip::ListBrokers) ReportReplicas();
  }
  if (!has_topic_) return;
  const std::string by_hand = absl::StrCat("kafka-topics.sh --delete --topic ", topic_.name,
                                           " --bootstrap-server ", bootstrap_.ToString());
  Take({"remove topic", &RoundTrip::Remove, by_hand.c_str()});
}

std::string FixFor(const absl::Status& failure, absl::string_view usual_fix) {
  if (absl::IsPermissionDenied(failure)) {
    return absl::StrCat("kafka-acls.sh --add --allow-principal User:NAME --operation All --topic ",
                        kTopicPrefix,
                        " --resource-pattern-type prefixed --bootstrap-server HOST:PORT "
                        "--command-config ADMIN.properties");
  }
  // An error of TLS or SASL names its own fix, behind a semicolon.
  const bool needs_none = absl::IsCancelled(failure) || absl::StrContains(failure.message(), "; ");
  return needs_none ? "" : std::string(usual_fix);
}

bool RoundTrip::Take(const Step& step) {
  const int64_t deadline_ns = clock_.NowNs() + client_.options().timeout_ns;
  Outcome outcome = (this->*step.take)();
  while (absl::IsAborted(outcome.status()) && clock_.NowNs() < deadline_ns) {
    std::this_thread::sleep_for(kRetryPause);
    outcome = (this->*step.take)();
  }
  if (outcome.ok()) {
    report_({.subject = step.name, .fact = *outcome});
  } else {
    report_({.severity = Severity::kProblem,
             .subject = step.name,
             .fact = std::string(outcome.status().message()),
             .fix = FixFor(outcome.status(), step.fix)});
  }
  return outcome.ok();
}

RoundTrip::Outcome RoundTrip::Resolve() {
  GYRE_ASSIGN_OR_RETURN(bootstrap_, LookUp(options_.host, options_.port));
  if (bootstrap_.addresses == nullptr) {
    return absl::StrCat(options_.host, " is ", bootstrap_.host());
  }
  const auto add_host = [](std::string* out, const SocketAddress& each) { *out += each.host(); };
  return absl::StrCat(options_.host, " is ",
                      absl::StrJoin(bootstrap_.addresses->all(), ", ", add_host));
}

RoundTrip::Outcome RoundTrip::Connect() {
  GYRE_RETURN_IF_ERROR(client_.ConnectTo(bootstrap_));
  bootstrap_ = client_.peer();
  const bool logs_in =
      client_.options().security != nullptr && client_.options().security->logs_in();
  return absl::StrCat(bootstrap_.ToString(), " accepts the ", logs_in ? "login" : "connection");
}

RoundTrip::Outcome RoundTrip::Greet() {
  GYRE_RETURN_IF_ERROR(AgreeOnVersions(client_, kSpoken, &cluster_));
  return "the port speaks Kafka's protocol";
}

RoundTrip::Outcome RoundTrip::ListBrokers() {
  GYRE_ASSIGN_OR_RETURN(const auto metadata, AskForMetadata(client_, cluster_, topic_.name));
  if (metadata.brokers.empty()) return absl::AbortedError("the cluster lists no broker");
  cluster_id_ = absl::CEscape(metadata.cluster_id.value_or(""));
  for (const auto& broker : metadata.brokers) {
    brokers_.push_back({absl::CEscape(broker.host), static_cast<uint16_t>(broker.port)});
  }
  return absl::StrCat("cluster ", cluster_id_, " has ", brokers_.size(),
                      brokers_.size() == 1 ? " broker" : " brokers");
}

// Says nothing about a cluster whose partitions have one replica each.
void RoundTrip::ReportReplicas() {
  proto::MetadataRequest of_all_topics;
  of_all_topics.topics.reset();
  const auto metadata = client_.Call(of_all_topics, cluster_.VersionOf(ApiKey::kMetadata));
  if (!metadata.ok()) return;
  bool is_replicated = false;
  int64_t short_count = 0;
  absl::string_view short_topic;
  for (const auto& topic : metadata->topics) {
    for (const auto& partition : topic.partitions) {
      is_replicated |= partition.replica_nodes.size() > 1;
      if (partition.isr_nodes.size() >= partition.replica_nodes.size()) continue;
      if (++short_count == 1) short_topic = topic.name.value_or("");
    }
  }
  if (!is_replicated) return;
  if (short_count == 0) return report_({.subject = "replicas", .fact = "every replica is in sync"});
  report_({.severity = Severity::kWarning,
           .subject = "replicas",
           .fact = absl::StrCat("partitions with a replica out of sync: ", short_count),
           .why = "the next failure of a broker may stop these partitions",
           .fix = absl::StrCat("read a gyred's page /why?topic=", absl::CEscape(short_topic))});
}

absl::Status RoundTrip::Visit(const Advertised& broker) {
  GYRE_ASSIGN_OR_RETURN(const NamedAddress address, LookUp(broker.host, broker.port));
  GYRE_RETURN_IF_ERROR(client_.ConnectTo(address));
  GYRE_ASSIGN_OR_RETURN(const auto metadata, AskForMetadata(client_, cluster_, topic_.name));
  if (absl::CEscape(metadata.cluster_id.value_or("")) == cluster_id_) return absl::OkStatus();
  return absl::FailedPreconditionError("another cluster answers there");
}

RoundTrip::Outcome RoundTrip::FollowAdvertised() {
  std::vector<std::string> reached;
  for (const Advertised& broker : brokers_) {
    reached.push_back(absl::StrCat(broker.host, " port ", broker.port));
    GYRE_RETURN_IF_ERROR(Visit(broker), absl::StrCat("clients are sent to ", reached.back()));
  }
  return absl::StrCat("this machine reaches ", absl::StrJoin(reached, ", "));
}

RoundTrip::Outcome RoundTrip::Create() {
  GYRE_ASSIGN_OR_RETURN(topic_, CreateTopic(client_, cluster_, topic_.name, /*partition_count=*/1,
                                            /*replication_factor=*/-1));
  has_topic_ = true;
  return topic_.name;
}

RoundTrip::Outcome RoundTrip::Produce() {
  GYRE_ASSIGN_OR_RETURN(const auto metadata, AskForMetadata(client_, cluster_, topic_.name));
  for (const auto& topic : metadata.topics) GYRE_RETURN_IF_ERROR(StatusOf(topic.error_code));
  if (absl::Status led = ApplyMetadata(metadata, topic_.name, hosts_, &cluster_); !led.ok()) {
    return absl::AbortedError(led.message());
  }
  GYRE_RETURN_IF_ERROR(client_.ConnectTo(*cluster_.LeaderOf(0)));

  // The record has a key, because the broker's topics may be compacted by default.
  const std::string batch = BatchBuilder().Add(clock_.WallTimeMs(), "doctor", topic_.name).Build();
  proto::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(client_.options().timeout_ns / 1'000'000);
  request.topic_data.emplace_back().name = topic_.name;
  request.topic_data[0].partition_data.emplace_back().records = absl::string_view(batch);
  const int64_t sent_ns = clock_.NowNs();
  GYRE_ASSIGN_OR_RETURN(const auto response,
                        client_.Call(request, cluster_.VersionOf(ApiKey::kProduce)));
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1) {
    return absl::DataLossError("Produce was answered for other partitions");
  }
  const auto& answer = response.responses[0].partition_responses[0];
  GYRE_RETURN_IF_ERROR(StatusOf(answer.error_code));
  offset_ = answer.base_offset;
  return absl::StrCat("one record with acks=all, within ",
                      (clock_.NowNs() - sent_ns) / 1'000'000 + 1, " ms");
}

RoundTrip::Outcome RoundTrip::ReadBack() {
  proto::FetchRequest request;
  request.max_bytes = kFetchBytes;
  request.topics.emplace_back().topic = topic_.name;
  request.topics[0].partitions = {{.fetch_offset = offset_, .partition_max_bytes = kFetchBytes}};
  GYRE_ASSIGN_OR_RETURN(const auto response,
                        client_.Call(request, cluster_.VersionOf(ApiKey::kFetch)));
  GYRE_RETURN_IF_ERROR(StatusOf(response.error_code));
  // A throttled Fetch is answered without partitions.
  absl::string_view records;
  if (!response.responses.empty() && !response.responses[0].partitions.empty()) {
    const auto& answer = response.responses[0].partitions[0];
    GYRE_RETURN_IF_ERROR(StatusOf(answer.error_code));
    records = answer.records.bytes();
  }
  if (records.empty()) return absl::AbortedError("the acknowledged record is not there");
  if (!BeginsWithValue(records, topic_.name))
    return absl::DataLossError("the record came back changed");
  return "the record is unchanged";
}

RoundTrip::Outcome RoundTrip::Remove() {
  GYRE_RETURN_IF_ERROR(RemoveTopic(client_, bootstrap_, topic_), topic_.name + " stays");
  return topic_.name;
}

}  // namespace

void MakeRoundTrip(const RoundTripOptions& options, SyncClient& client,
                   const std::atomic<bool>& interrupted,
                   absl::FunctionRef<void(const Finding&)> report) {
  RoundTrip(options, client, interrupted, report).Run();
}

}  // namespace gyre::doctor
