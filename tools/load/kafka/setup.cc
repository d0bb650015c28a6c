#include "tools/load/kafka/setup.h"

#include <time.h>

#include <iterator>
#include <map>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/client/admin_calls.h"
#include "engine/client/group_channel.h"
#include "engine/client/sync_client.h"
#include "proto/api_versions.h"
#include "proto/find_coordinator.h"
#include "proto/init_producer_id.h"
#include "proto/list_offsets.h"
#include "proto/offset_fetch.h"
#include "proto/wire/error_code.h"
#include "tools/load/load_ring.h"
#include "tools/load/made_topics.h"

namespace gyre::load {
namespace {

constexpr int64_t kEarliest = -2;
constexpr int64_t kLatest = -1;
constexpr int64_t kPauseNs = 50'000'000;

// The generator needs no topic ids (Produce 13, Fetch 13).
constexpr SpokenApi kSpoken[] = {
    {ApiKey::kProduce, 3, 9, true},
    {ApiKey::kFetch, 4, 12, true},
    {ApiKey::kListOffsets, 1, 6, true},
    {ApiKey::kInitProducerId, 0, 4, false},
};

constexpr SpokenApi kSpokenInTransactions[] = {
    {ApiKey::kApiVersions, 3, 3, false},    {ApiKey::kFindCoordinator, 1, 3, true},
    {ApiKey::kInitProducerId, 0, 4, true},  {ApiKey::kAddPartitionsToTxn, 0, 3, true},
    {ApiKey::kAddOffsetsToTxn, 0, 4, true}, {ApiKey::kTxnOffsetCommit, 0, 4, true},
    {ApiKey::kEndTxn, 0, 4, true},          {ApiKey::kOffsetFetch, 7, 7, true},
};
constexpr SpokenApi kSpokenInTransactions2[] = {
    {ApiKey::kProduce, 12, 12, true},
    {ApiKey::kTxnOffsetCommit, 5, 5, true},
    {ApiKey::kEndTxn, 5, 5, true},
};

void Pause() {
  const timespec pause = {0, kPauseNs};
  nanosleep(&pause, nullptr);
}

class Setup {
 public:
  Setup(Part& part, const Options& options, const std::atomic<bool>& interrupted,
        KafkaShared* shared)
      : part_(part), options_(options), interrupted_(interrupted), shared_(*shared) {}

  absl::Status Run();
  absl::StatusOr<PartitionOffsets> FetchGroupOffsets();

 private:
  bool Writes() const { return options_.workload != Workload::kConsume; }
  // Connects to the first of --brokers that speaks Kafka's protocol.
  absl::Status Bootstrap();
  absl::Status FindTopic();
  absl::Status MakeTopic();
  absl::Status AskForIdentities();
  absl::Status ChooseTransactionVersion();
  absl::Status SetUpInput();
  absl::Status ListOffsets(int64_t timestamp, std::vector<int64_t>* offsets);
  absl::Status ListOffsetsOf(int32_t node, int64_t timestamp, std::vector<int64_t>* offsets);

  Part& part_;
  const Options& options_;
  const std::atomic<bool>& interrupted_;
  KafkaShared& shared_;
  std::unique_ptr<SyncClient> client_;
};

absl::Status Setup::Bootstrap() {
  GYRE_ASSIGN_OR_RETURN(std::unique_ptr<uring::Ring> ring, MakeLoadRing(options_));
  GYRE_ASSIGN_OR_RETURN(
      client_, SyncClient::Make(std::move(ring), part_.client, *part_.clock, interrupted_));
  std::vector<SpokenApi> spoken(std::begin(kSpoken), std::end(kSpoken));
  if (options_.workload == Workload::kTransactions) {
    spoken.insert(spoken.end(), std::begin(kSpokenInTransactions), std::end(kSpokenInTransactions));
  } else if (!options_.group.empty()) {
    spoken.insert(spoken.end(), std::begin(kGroupClientApis), std::end(kGroupClientApis));
  }
  absl::Status status;
  for (const NamedAddress& address : part_.addresses) {
    status = client_->ConnectTo(address);
    if (status.ok()) status = AgreeOnVersions(*client_, spoken, &shared_.cluster);
    if (status.ok()) break;
  }
  return status;
}

absl::Status Setup::MakeTopic() {
  const absl::StatusOr<CreatedTopic> topic =
      CreateTopic(*client_, shared_.cluster, options_.topic, options_.partitions,
                  static_cast<int16_t>(options_.replication_factor));
  if (topic.ok() && part_.made_topics != nullptr) {
    part_.made_topics->push_back({*topic, options_, part_.client, part_.addresses});
  }
  return absl::IsAlreadyExists(topic.status()) ? absl::OkStatus() : topic.status();
}

absl::Status Setup::FindTopic() {
  const int64_t deadline_ns = part_.clock->NowNs() + options_.timeout_ns;
  bool created = false;
  for (;;) {
    GYRE_ASSIGN_OR_RETURN(const proto::MetadataResponse response,
                          AskForMetadata(*client_, shared_.cluster, options_.topic));
    const absl::Status status =
        ApplyMetadata(response, options_.topic, *part_.hosts, &shared_.cluster);
    if (status.ok()) return status;
    const bool missing = absl::IsNotFound(status);
    if (missing && !created && options_.create_topic && Writes()) {
      GYRE_RETURN_IF_ERROR(MakeTopic());
      created = true;
    } else if ((missing && !created) || (!missing && !absl::IsUnavailable(status)) ||
               part_.clock->NowNs() > deadline_ns) {
      return status;
    } else {
      Pause();
    }
    if (interrupted_.load(std::memory_order_relaxed)) return absl::CancelledError("interrupted");
  }
}

absl::Status Setup::AskForIdentities() {
  const bool offered = shared_.cluster.Offers(ApiKey::kInitProducerId);
  if (options_.idempotence == Idempotence::kOn && !offered) {
    return absl::UnimplementedError("--idempotence=on: the broker offers no InitProducerId");
  }
  if (options_.idempotence == Idempotence::kOff || options_.acks != -1) return absl::OkStatus();
  if (!offered) {
    shared_.notes.push_back(
        "the broker offers no InitProducerId: not idempotent, so what is sent again may be there "
        "twice");
    return absl::OkStatus();
  }
  for (int32_t i = 0; i < options_.connections; ++i) {
    const int64_t deadline_ns = part_.clock->NowNs() + options_.timeout_ns;
    for (;;) {
      proto::InitProducerIdRequest request;
      request.transactional_id = std::nullopt;
      request.transaction_timeout_ms = 60'000;
      GYRE_ASSIGN_OR_RETURN(
          const proto::InitProducerIdResponse response,
          client_->Call(request, shared_.cluster.VersionOf(ApiKey::kInitProducerId)));
      if (response.error_code == ErrorCode::kNone) {
        shared_.identities.push_back({response.producer_id, response.producer_epoch});
        break;
      }
      if (!IsRetriable(response.error_code) || part_.clock->NowNs() > deadline_ns) {
        return absl::FailedPreconditionError(
            absl::StrCat("InitProducerId: ", ErrorCodeName(response.error_code)));
      }
      Pause();
    }
  }
  shared_.idempotent = true;
  return absl::OkStatus();
}

// As in Java's producer, the broker's feature level decides.
absl::Status Setup::ChooseTransactionVersion() {
  if (!shared_.cluster.Offers(ApiKey::kApiVersions)) return absl::OkStatus();
  const proto::ApiVersionsRequest request{.client_software_name = "gyre-load",
                                          .client_software_version = "1"};
  GYRE_ASSIGN_OR_RETURN(const auto response,
                        client_->Call(request, shared_.cluster.VersionOf(ApiKey::kApiVersions)));
  if (response.error_code != ErrorCode::kNone) {
    return absl::FailedPreconditionError(
        absl::StrCat("ApiVersions: ", ErrorCodeName(response.error_code)));
  }
  Cluster newer;
  shared_.has_transactions_2 =
      ChooseVersions(response, kSpokenInTransactions2, &newer).ok() &&
      std::ranges::any_of(response.finalized_features, [](const auto& feature) {
        return feature.name == "transaction.version" && feature.max_version_level >= 2;
      });
  if (!shared_.has_transactions_2) return absl::OkStatus();
  for (const auto& [key, version] : newer.versions) shared_.cluster.versions[key] = version;
  return absl::OkStatus();
}

absl::Status Setup::SetUpInput() {
  Options options = options_;
  options.topic = InputTopicOf(options_);
  options.partitions = options_.connections;
  options.workload = Workload::kEndToEnd;
  options.idempotence = Idempotence::kOff;
  options.group.clear();
  KafkaShared input;
  GYRE_RETURN_IF_ERROR(Setup(part_, options, interrupted_, &input).Run());
  if (std::ssize(input.end_offsets) < options_.connections) {
    return absl::FailedPreconditionError(
        absl::StrCat("topic ", options.topic, " has fewer partitions than --connections; delete ",
                     "that topic, or choose another --topic"));
  }
  shared_.input_start_offsets = std::move(input.end_offsets);
  return absl::OkStatus();
}

absl::Status Setup::ListOffsets(int64_t timestamp, std::vector<int64_t>* offsets) {
  offsets->assign(shared_.cluster.leaders.size(), -1);
  std::map<int32_t, bool> nodes;
  for (const int32_t leader : shared_.cluster.leaders) nodes[leader] = true;
  for (const auto& [node, is] : nodes) {
    GYRE_RETURN_IF_ERROR(client_->ConnectTo(shared_.cluster.nodes.at(node)));
    GYRE_RETURN_IF_ERROR(ListOffsetsOf(node, timestamp, offsets));
  }
  return absl::OkStatus();
}

absl::Status Setup::ListOffsetsOf(int32_t node, int64_t timestamp, std::vector<int64_t>* offsets) {
  proto::ListOffsetsRequest request;
  request.replica_id = -1;
  // Records behind an open transaction are out of reach, but a run's own records begin at the end.
  if (options_.read_committed && !Writes()) request.isolation_level = kReadCommitted;
  auto& topic = request.topics.emplace_back();
  topic.name = options_.topic;
  for (size_t i = 0; i < offsets->size(); ++i) {
    if (shared_.cluster.leaders[i] != node) continue;
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = static_cast<int32_t>(i);
    partition.timestamp = timestamp;
  }
  const int64_t deadline_ns = part_.clock->NowNs() + options_.timeout_ns;
  for (;;) {
    GYRE_ASSIGN_OR_RETURN(const proto::ListOffsetsResponse response,
                          client_->Call(request, shared_.cluster.VersionOf(ApiKey::kListOffsets)));
    ErrorCode error = ErrorCode::kNone;
    for (const auto& answered : response.topics) {
      for (const auto& answer : answered.partitions) {
        if (answer.error_code != ErrorCode::kNone) error = answer.error_code;
        const auto index = static_cast<size_t>(answer.partition_index);
        if (index < offsets->size()) (*offsets)[index] = std::max<int64_t>(answer.offset, 0);
      }
    }
    if (error == ErrorCode::kNone) break;
    if (!IsRetriable(error) || part_.clock->NowNs() > deadline_ns) {
      return absl::FailedPreconditionError(absl::StrCat("ListOffsets: ", ErrorCodeName(error)));
    }
    Pause();
  }
  for (size_t i = 0; i < offsets->size(); ++i) {
    if (shared_.cluster.leaders[i] == node && (*offsets)[i] < 0) {
      return absl::DataLossError(absl::StrCat("ListOffsets left partition ", i, " out"));
    }
  }
  return absl::OkStatus();
}

absl::Status Setup::Run() {
  GYRE_RETURN_IF_ERROR(Bootstrap());
  GYRE_RETURN_IF_ERROR(FindTopic());
  const size_t partition_count = shared_.cluster.leaders.size();
  if (IsGiven(options_, "partitions") && std::cmp_not_equal(partition_count, options_.partitions)) {
    shared_.notes.push_back(absl::StrCat("topic ", options_.topic, " exists with ", partition_count,
                                         " partitions; for --partitions, name another --topic"));
  }
  shared_.acknowledged_end = std::make_unique<std::atomic<int64_t>[]>(partition_count);
  if (options_.workload == Workload::kTransactions) {
    shared_.idempotent = true;
    GYRE_RETURN_IF_ERROR(ChooseTransactionVersion());
    GYRE_RETURN_IF_ERROR(SetUpInput());
  } else if (Writes()) {
    GYRE_RETURN_IF_ERROR(AskForIdentities());
  }
  GYRE_RETURN_IF_ERROR(ListOffsets(kLatest, &shared_.end_offsets));
  shared_.start_offsets = shared_.end_offsets;
  if (!Writes() && options_.from_earliest) {
    GYRE_RETURN_IF_ERROR(ListOffsets(kEarliest, &shared_.start_offsets));
  }
  for (size_t i = 0; i < partition_count; ++i) {
    shared_.partitions.emplace_back(static_cast<int32_t>(i), shared_.start_offsets[i]);
  }
  if (!options_.group.empty())
    shared_.generations.resize(static_cast<size_t>(options_.connections));
  return absl::OkStatus();
}

absl::StatusOr<PartitionOffsets> Setup::FetchGroupOffsets() {
  GYRE_RETURN_IF_ERROR(Bootstrap());
  std::vector<int32_t> partitions(shared_.partitions.size());
  std::iota(partitions.begin(), partitions.end(), 0);
  const proto::FindCoordinatorRequest find{.key = options_.group};
  proto::OffsetFetchRequest fetch{.group_id = options_.group};
  fetch.topics.emplace().push_back({.name = options_.topic, .partition_indexes = partitions});
  const int64_t deadline_ns = part_.clock->NowNs() + options_.timeout_ns;
  for (;;) {
    GYRE_ASSIGN_OR_RETURN(const auto found,
                          client_->Call(find, shared_.cluster.VersionOf(ApiKey::kFindCoordinator)));
    ErrorCode error = found.error_code;
    if (error == ErrorCode::kNone) {
      GYRE_ASSIGN_OR_RETURN(
          const NamedAddress coordinator,
          part_.hosts->Await(std::string(found.host), static_cast<uint16_t>(found.port),
                             options_.timeout_ns, interrupted_));
      GYRE_RETURN_IF_ERROR(client_->ConnectTo(coordinator));
      GYRE_ASSIGN_OR_RETURN(const auto response,
                            client_->Call(fetch, shared_.cluster.VersionOf(ApiKey::kOffsetFetch)));
      PartitionOffsets offsets;
      error = ReadCommittedOffsets(response, partitions, offsets);
      if (error == ErrorCode::kNone) return offsets;
    }
    if (!IsRetriable(error) || part_.clock->NowNs() > deadline_ns) {
      return absl::FailedPreconditionError(ErrorCodeName(error));
    }
    Pause();
  }
}

}  // namespace

absl::Status SetUpKafka(Part& part, const std::atomic<bool>& interrupted, KafkaShared* shared) {
  return Setup(part, part.options, interrupted, shared).Run();
}

absl::StatusOr<PartitionOffsets> FetchGroupOffsets(Part& part, const std::atomic<bool>& interrupted,
                                                   KafkaShared* shared) {
  return Setup(part, part.options, interrupted, shared).FetchGroupOffsets();
}

}  // namespace gyre::load
