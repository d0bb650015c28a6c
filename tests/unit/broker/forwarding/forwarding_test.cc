// The handlers of a member of a cluster, whose controller the test plays.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/forwarding/cluster_provisioner.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/handlers/apis.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/metrics/exposition.h"
#include "gtest/gtest.h"
#include "proto/allocate_producer_ids.h"
#include "proto/alter_client_quotas.h"
#include "proto/alter_user_scram_credentials.h"
#include "proto/api_versions.h"
#include "proto/create_acls.h"
#include "proto/create_delegation_token.h"
#include "proto/create_partitions.h"
#include "proto/delete_acls.h"
#include "proto/delete_topics.h"
#include "proto/elect_leaders.h"
#include "proto/envelope.h"
#include "proto/incremental_alter_configs.h"
#include "proto/metadata.h"
#include "proto/unregister_broker.h"
#include "tests/unit/broker/broker_test_util.h"
#include "tests/unit/broker/nodes/fake_nodes.h"
#include "tests/unit/broker/publisher/records.h"

namespace gyre {
namespace {

// Broker 1 of the live brokers 1 and 2. The handler of a single node gets a member's services.
class ForwardingTest : public testing::Test, public TestBroker {
 protected:
  static constexpr int64_t kTimeoutMs = ForwarderOptions().timeout_ms;
  static constexpr ErrorCode kTimedOut = ErrorCode::kRequestTimedOut;

  void SetUp() override {
    options.request_handler = &handler_;
    ASSERT_TRUE(Open().ok());
    config_.cluster.quorum.controllers = {{100, "controller", 9093}};
    Publish({records::LiveBroker(1), records::LiveBroker(2)});
    const BrokerServices& single = broker->services();
    services_ = std::make_unique<BrokerServices>(BrokerServices{
        ServedApisInCluster(), config_, clock, cache_, single.replicas, single.metrics, nullptr});
    services_->quotas = single.quotas;
    services_->forwarder = &forwarder_;
    services_->provisioner = &provisioner_;
    handler_.Attach(*services_, BufferAllocator::Heap());
    Elect(9093);
    session.peer.address = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 1, 2, 3};
  }
  void TearDown() override {
    forwarder_.Shutdown();
    thread_.Stop();
    Crash();
  }

  void Elect(uint16_t port) {
    contacts_.SetController(ClusterContacts::Controller{100, {"controller", port}});
  }
  void Publish(const std::vector<std::string>& values) {
    MetadataDelta delta(cache_.Current());
    for (const std::string& value : values) ASSERT_TRUE(delta.Apply(value).ok());
    cache_.Publish(delta.Finish(cache_.Current()->offset() + 1, 1));
  }
  FakeNodeLink& link() { return thread_.Link("forwarding"); }
  FakeNodeLink& own_link() { return thread_.Link("provisioning"); }

  template <typename Message>
  std::shared_ptr<Exchange> Begin(const Message& message, int16_t version) {
    std::shared_ptr<Exchange> exchange = Send(message, version);
    thread_.Run();
    return exchange;
  }
  std::shared_ptr<Exchange> BeginCreation() {
    return Begin(proto::CreateTopicsRequest{.topics = {{.name = "t"}}}, 7);
  }
  static ErrorCode CreationError(Exchange& exchange) {
    return exchange.As<proto::CreateTopicsResponse>(7).topics.at(0).error_code;
  }

  // The request within the Envelope that awaits its answer.
  template <typename Message>
  Message Inner() {
    wire::Reader reader(link().Request<proto::EnvelopeRequest>().request_data);
    Message message;
    EXPECT_TRUE(proto::DecodeRequestHeader(reader, inner_header_));
    EXPECT_EQ(inner_header_.request_api_key, static_cast<int16_t>(Message::kApiKey));
    EXPECT_TRUE(message.Decode(reader, inner_header_.request_api_version));
    return message;
  }
  template <typename Response>
  std::string AnswerFrame(const Response& response) {
    wire::Reader reader(link().Request<proto::EnvelopeRequest>().request_data);
    EXPECT_TRUE(proto::DecodeRequestHeader(reader, inner_header_));
    const int16_t version = inner_header_.request_api_version;
    std::string frame(proto::ResponseSize(response, version), '\0');
    wire::Writer writer(frame.data(), frame.size());
    proto::EncodeResponse(writer, response, inner_header_.correlation_id, version);
    return frame.substr(proto::kFrameSizePrefix);
  }
  void AnswerEnvelope(const std::string& frame) {
    link().Answer(proto::EnvelopeResponse{.response_data = frame});
  }
  void RefuseEnvelope(ErrorCode error) {
    link().Answer(proto::EnvelopeResponse{.error_code = error});
  }
  void AnswerCreation() {
    AnswerEnvelope(AnswerFrame(proto::CreateTopicsResponse{.topics = {{.name = "t"}}}));
  }

  // The answer when no controller is active.
  template <typename Message>
  typename Message::Response Unanswered(const Message& message, int16_t version) {
    contacts_.SetController(std::nullopt);
    kept_.push_back(Begin(message, version));
    thread_.AdvanceMs(kTimeoutMs);
    return kept_.back()->template As<typename Message::Response>(version);
  }
  double Metric(absl::string_view name, absl::string_view labels = "") {
    MetricSink sink;
    forwarder_.Collect(sink);
    provisioner_.Collect(sink);
    return sink.Value(name, labels).value_or(-1);
  }
  double Failures(absl::string_view reason) {
    return Metric("gyre_forwarding_failures_total", MetricLabel("reason", reason));
  }
  // "2-7", or "" for an API that is not offered.
  std::string Offered(ApiKey key) {
    for (const auto& api : Call(proto::ApiVersionsRequest(), 0).api_keys) {
      if (api.api_key != static_cast<int16_t>(key)) continue;
      return absl::StrCat(api.min_version, "-", api.max_version);
    }
    return "";
  }
  void AskFor(const std::vector<std::string>& names) {
    proto::MetadataRequest request{.topics = std::vector<proto::MetadataRequest::Topic>()};
    for (const std::string& name : names) {
      if (request.topics) request.topics->push_back({.name = name});
    }
    EXPECT_EQ(Call(request, 12).topics.at(0).error_code, ErrorCode::kUnknownTopicOrPartition);
    thread_.Run();
  }
  absl::Status CreateInternal(absl::string_view name) {
    absl::Status outcome = absl::UnknownError("no answer");
    provisioner_.CreateInternalTopic(AutoCreatedTopic(name, config_),
                                     [&outcome](const absl::Status& status) { outcome = status; });
    thread_.Run();
    return outcome;
  }
  // -1 stands for no id.
  int64_t TakeProducerId() {
    int64_t id = -2;
    provisioner_.AllocateProducerId(
        [&id](std::optional<int64_t> given) { id = given.value_or(-1); });
    thread_.Run();
    return id;
  }
  void GrantIds(int64_t first, int32_t count) {
    own_link().Answer(
        proto::AllocateProducerIdsResponse{.producer_id_start = first, .producer_id_len = count});
  }

  ApiRequestHandler handler_;
  BrokerConfig config_;
  MetadataCache cache_;
  FakeNodeThread thread_{clock};
  ClusterContacts contacts_{config_.cluster, cache_};
  Forwarder forwarder_{
      {.clock = &clock, .nodes = &thread_, .contacts = &contacts_, .max_waiting_bytes = 64 << 10}};
  ClusterProvisioner provisioner_{{1, &clock, &thread_, &contacts_, &cache_, &forwarder_}};
  std::unique_ptr<BrokerServices> services_;
  proto::RequestHeader inner_header_;
  std::vector<std::shared_ptr<Exchange>> kept_;
};

TEST_F(ForwardingTest, TheEnvelopeHoldsTheClientsFramePrincipalAndAddress) {
  const proto::CreateTopicsRequest request{.topics = {{.name = "t", .num_partitions = 3}}};
  const auto exchange = Begin(request, 4);
  EXPECT_FALSE(exchange->holds_frame());
  const auto envelope = link().Request<proto::EnvelopeRequest>();
  EXPECT_EQ(envelope.request_data, FrameOf(request, 4));
  EXPECT_EQ(envelope.request_principal, std::string("\0\0\5User\12ANONYMOUS\0\0", 19));
  EXPECT_EQ(envelope.client_host_address, "\12\1\2\3");
  const std::string frame = AnswerFrame(proto::CreateTopicsResponse{
      .topics = {{.name = "t", .error_code = ErrorCode::kPolicyViolation, .error_message = "no"}}});
  AnswerEnvelope(frame);
  EXPECT_EQ(exchange->bytes().substr(proto::kFrameSizePrefix), frame);
  EXPECT_EQ(Metric("gyre_forwarding_waiting_bytes"), 0);
}

TEST_F(ForwardingTest, ANameKeepsItsColonsAndALinkLocalAddressLosesItsInterface) {
  const AddressKey address = {0xfe, 0x80, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 1};
  const std::string body = EncodeEnvelope({{"User:a:b", address, ""}, ApiKey::kCreateAcls, 3}, 0);
  proto::EnvelopeRequest envelope;
  ASSERT_TRUE(TryDecodeForwarded(body, 0, envelope));
  EXPECT_EQ(envelope.request_principal, std::string("\0\0\5User\4a:b\0\0", 13));
  EXPECT_EQ(envelope.client_host_address, "\xfe\x80" + std::string(13, '\0') + "\1");
}

TEST_F(ForwardingTest, ARequestFollowsTheControllerThroughAnElectionAndALostConnection) {
  const auto exchange = BeginCreation();
  RefuseEnvelope(ErrorCode::kNotController);
  EXPECT_FALSE(link().has_request());
  Elect(9094);
  thread_.AdvanceMs(100);
  link().Fail();
  thread_.AdvanceMs(100);
  EXPECT_FALSE(exchange->answered());
  EXPECT_EQ(link().sent().back().address.port, 9094);
  AnswerCreation();
  EXPECT_EQ(CreationError(*exchange), ErrorCode::kNone);
}

TEST_F(ForwardingTest, WithoutAControllerEveryItemOfARequestTimesOut) {
  const auto created = Unanswered(proto::CreateTopicsRequest{.topics = {{"a"}, {"b"}}}, 7);
  EXPECT_EQ(created.topics.at(1).name, "b");
  EXPECT_EQ(created.topics.at(1).error_code, kTimedOut);
  EXPECT_TRUE(absl::StrContains(created.topics.at(1).error_message.value_or(""), "controller"));
  EXPECT_EQ(Unanswered(proto::DeleteTopicsRequest{.topic_names = {"a"}}, 5).responses.at(0).name,
            "a");
  const auto deleted = Unanswered(proto::DeleteTopicsRequest{.topics = {{.topic_id = {7, 7}}}}, 6);
  EXPECT_EQ(deleted.responses.at(0).topic_id, Uuid(7, 7));
  EXPECT_EQ(deleted.responses.at(0).error_code, kTimedOut);
  EXPECT_EQ(
      Unanswered(proto::CreatePartitionsRequest{.topics = {{"a"}}}, 3).results.at(0).error_code,
      kTimedOut);
  EXPECT_EQ(Unanswered(proto::CreateAclsRequest{.creations = {{}, {}}}, 3).results.at(1).error_code,
            kTimedOut);
  EXPECT_EQ(
      Unanswered(proto::DeleteAclsRequest{.filters = {{}}}, 1).filter_results.at(0).error_code,
      kTimedOut);
  const auto quotas =
      Unanswered(proto::AlterClientQuotasRequest{.entries = {{.entity = {{"user", "u"}}}}}, 1);
  EXPECT_EQ(quotas.entries.at(0).entity.at(0).entity_name, "u");
  EXPECT_EQ(quotas.entries.at(0).error_code, kTimedOut);
  const proto::AlterUserScramCredentialsRequest users{.deletions = {{"u"}}, .upsertions = {{"u"}}};
  EXPECT_EQ(Unanswered(users, 0).results.size(), 1u);
  const proto::ElectLeadersRequest election{
      .topic_partitions = std::vector<proto::ElectLeadersRequest::TopicPartition>{{"a", {4}}}};
  EXPECT_EQ(
      Unanswered(election, 0).replica_election_results.at(0).partition_result.at(0).error_code,
      kTimedOut);
  EXPECT_EQ(Unanswered(proto::UnregisterBrokerRequest(), 0).error_code, kTimedOut);
  const proto::IncrementalAlterConfigsRequest configs{.resources = {{2, "a"}}};
  EXPECT_EQ(Unanswered(configs, 1).responses.at(0).error_code, kTimedOut);
  EXPECT_EQ(Failures("timeout"), 11);
}

TEST_F(ForwardingTest, RefusedAndMalformedAnswersAreServerErrorsAndAreNotRepeated) {
  auto exchange = BeginCreation();
  RefuseEnvelope(ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(CreationError(*exchange), ErrorCode::kUnknownServerError);
  exchange = BeginCreation();
  const std::string good = AnswerFrame(proto::CreateTopicsResponse{.topics = {{.name = "t"}}});
  link().AnswerBytes("\xff");
  EXPECT_EQ(CreationError(*exchange), ErrorCode::kUnknownServerError);
  std::vector<std::string> frames = {"\1" + good.substr(1)};  // the answer to another request
  for (size_t size = 0; size < good.size(); ++size) frames.push_back(good.substr(0, size));
  for (const std::string& frame : frames) {
    exchange = BeginCreation();
    AnswerEnvelope(frame);
    EXPECT_EQ(CreationError(*exchange), ErrorCode::kUnknownServerError);
  }
  EXPECT_EQ(Failures("refused"), static_cast<double>(frames.size() + 2));
}

TEST_F(ForwardingTest, AMalformedRequestAndAnAnonymousTokenRequestNeverReachTheController) {
  const std::string frame = FrameOf(proto::CreateTopicsRequest{.topics = {{.name = "t"}}}, 7);
  EXPECT_EQ(SendFrame(frame.substr(0, frame.size() - 8))->kind(), ResponseKind::kCloseConnection);
  EXPECT_EQ(Call(proto::CreateDelegationTokenRequest(), 3).error_code,
            ErrorCode::kDelegationTokenRequestNotAllowed);
  EXPECT_EQ(link().call_count(), 0u);
}

TEST_F(ForwardingTest, WaitingRequestsAreBoundedAndEndWithTheBroker) {
  while (kept_.empty() || !kept_.back()->answered()) {
    ASSERT_LT(kept_.size(), 100u);
    kept_.push_back(BeginCreation());
  }
  EXPECT_EQ(CreationError(*kept_.back()), kTimedOut);
  EXPECT_EQ(Failures("full"), 1);
  AnswerCreation();
  const auto admitted = BeginCreation();
  EXPECT_FALSE(admitted->answered());
  forwarder_.Shutdown();
  for (const auto& exchange : {kept_[1], admitted, BeginCreation()}) {
    ASSERT_TRUE(exchange->answered());
    EXPECT_EQ(exchange->kind(), ResponseKind::kCloseConnection);
  }
}

TEST_F(ForwardingTest, ClientsAreOfferedOnlyTheVersionsThatTheControllerHas) {
  EXPECT_EQ(FindServedApi(ApiKey::kUnregisterBroker), nullptr);
  EXPECT_EQ(Offered(ApiKey::kUnregisterBroker), "0-0");
  forwarder_.Start();
  thread_.Run();
  link().Answer(proto::ApiVersionsResponse{.api_keys = {{19, 0, 6}, {-1, 0, 0}, {9999, 0, 0}}});
  EXPECT_EQ(Offered(ApiKey::kCreateTopics), "2-6");
  EXPECT_EQ(Offered(ApiKey::kUnregisterBroker), "");
  EXPECT_EQ(Offered(ApiKey::kMetadata), "0-13");

  // A client from before that answer has to connect again.
  const auto exchange = BeginCreation();
  RefuseEnvelope(ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(exchange->kind(), ResponseKind::kCloseConnection);
  link().Answer(proto::ApiVersionsResponse{.api_keys = {{19, 0, 5}}});
  thread_.AdvanceMs(5000);
  EXPECT_FALSE(link().has_request());
  Elect(9094);
  thread_.AdvanceMs(1000);
  link().Answer(proto::ApiVersionsResponse{.api_keys = {{19, 3, 99}}});
  EXPECT_EQ(Offered(ApiKey::kCreateTopics), "3-7");
}

TEST_F(ForwardingTest, AForwardedApiHasTheVersionsOfASingleNode) {
  for (const ServedApi& single : ServedApis()) {
    const ServedApi* member = FindServedApi(single.key, ServedApisInCluster());
    ASSERT_NE(member, nullptr);
    EXPECT_EQ(member->min_version, single.min_version) << ApiKeyName(single.key);
    EXPECT_EQ(member->max_version, single.max_version) << ApiKeyName(single.key);
  }
}

TEST_F(ForwardingTest, TheControllersThrottleTimeReachesTheClient) {
  const auto exchange = BeginCreation();
  AnswerEnvelope(AnswerFrame(proto::CreateTopicsResponse{.throttle_time_ms = 700}));
  EXPECT_EQ(exchange->As<proto::CreateTopicsResponse>(7).throttle_time_ms, 700);
}

TEST_F(ForwardingTest, BrokerConfigsAreCheckedHereAndTheOthersByTheController) {
  using Request = proto::IncrementalAlterConfigsRequest;
  const auto exchange = Begin(Request{.resources = {{4, "2", {{"log.retention.ms", 0, "5"}}},
                                                    {2, "t", {{"from.the.future", 0, "x"}}},
                                                    {4, "1", {{"log.retention.ms", 0, "soon"}}},
                                                    {4, "", {{"log.preallocate", 0, " TRUE"}}},
                                                    {2, "u", {{"retention.ms", 0, std::nullopt}}},
                                                    {99, "x"}}},
                              1);
  EXPECT_EQ(Inner<Request>().resources,
            (std::vector<Request::Resource>{{2, "t", {{"from.the.future", 0, "x"}}},
                                            {4, "", {{"log.preallocate", 0, "true"}}}}));
  AnswerEnvelope(AnswerFrame(Request::Response{
      .responses = {{ErrorCode::kNone, "", 4, ""}, {ErrorCode::kInvalidConfig, "no", 2, "t"}}}));
  std::vector<int> errors;
  for (const auto& each : exchange->As<Request::Response>(1).responses) {
    errors.push_back(static_cast<int>(each.error_code));
  }
  EXPECT_EQ(errors, (std::vector<int>{42, 40, 42, 0, 42, 42}));
}

TEST_F(ForwardingTest, AValueThatKafkasBrokersMightNotTakeIsRefusedForAllBrokers) {
  for (const char* key : {"num.io.threads", "log.cleaner.threads", "minloglevel"}) {
    const proto::IncrementalAlterConfigsRequest request{.resources = {{4, "", {{key, 0, "2"}}}}};
    const auto result = Call(request, 1).responses.at(0);
    EXPECT_EQ(result.error_code, ErrorCode::kInvalidRequest);
    EXPECT_TRUE(absl::StrContains(result.error_message.value_or(""), "by its id")) << key;
  }
  EXPECT_EQ(link().call_count(), 0u);
}

TEST_F(ForwardingTest, ClientsAreSentToABrokerThatStaysForTheControllersRequests) {
  EXPECT_EQ(Call(proto::MetadataRequest(), 12).controller_id, 1);
  Publish({records::BrokerChange({.broker_id = 1, .in_controlled_shutdown = 1})});
  EXPECT_EQ(Call(proto::MetadataRequest(), 12).controller_id, 2);
  Publish({records::BrokerChange({.broker_id = 1, .fenced = 1}),
           records::BrokerChange({.broker_id = 2, .fenced = 1})});
  EXPECT_EQ(Call(proto::MetadataRequest(), 12).controller_id, -1);
}

TEST_F(ForwardingTest, AMissingTopicHasOneCreationUnderWayInItsClientsName) {
  AskFor({"t"});
  AskFor({"t"});
  EXPECT_EQ(link().call_count(), 1u);
  const auto wanted = Inner<proto::CreateTopicsRequest>().topics.at(0);
  EXPECT_EQ(wanted, (proto::CreateTopicsRequest::Topic{"t", -1, -1}));
  EXPECT_EQ(inner_header_.client_id, "test");
  AnswerEnvelope(AnswerFrame(proto::CreateTopicsResponse{
      .topics = {{.name = "t", .error_code = ErrorCode::kTopicAuthorizationFailed}}}));
  EXPECT_EQ(Metric("gyre_auto_topic_failures_total"), 1);
  AskFor({"t"});
  EXPECT_EQ(link().call_count(), 0u);
  thread_.AdvanceMs(AutoTopicCreator::kRestMs);
  std::vector<std::string> names = {"t"};
  while (names.size() < 2 * AutoTopicCreator::kMaxBusyNames)
    names.push_back(absl::StrCat(names.size()));
  AskFor(names);
  const auto request = Inner<proto::CreateTopicsRequest>();
  EXPECT_EQ(request.topics.size(), AutoTopicCreator::kMaxBusyNames);
  EXPECT_EQ(request.topics.at(0).name, "t");
}

TEST_F(ForwardingTest, AnInternalTopicWaitsForEnoughBrokersAndTellsWhyItFailed) {
  EXPECT_TRUE(absl::StrContains(CreateInternal(kTransactionsTopicName).message(),
                                "--transaction_state_log_replication_factor"));
  EXPECT_EQ(own_link().call_count(), 0u);
  Publish({records::LiveBroker(3)});
  EXPECT_TRUE(CreateInternal(kTransactionsTopicName).ok());
  EXPECT_TRUE(CreateInternal(kTransactionsTopicName).ok());
  EXPECT_EQ(own_link().call_count(), 1u);
  const auto wanted = own_link().Request<proto::CreateTopicsRequest>().topics.at(0);
  EXPECT_EQ(wanted.replication_factor, 3);
  EXPECT_EQ(std::ranges::count(wanted.configs,
                               proto::CreateTopicsRequest::Config{"min.insync.replicas", "2"}),
            1);
  own_link().Answer(proto::CreateTopicsResponse{
      .topics = {{.name = kTransactionsTopicName, .error_code = ErrorCode::kPolicyViolation}}});
  thread_.AdvanceMs(AutoTopicCreator::kRestMs);
  EXPECT_TRUE(absl::StrContains(CreateInternal(kTransactionsTopicName).message(), "POLICY"));
  EXPECT_TRUE(own_link().has_request());
}

TEST_F(ForwardingTest, ProducerIdsAreFetchedAheadOnceTheBrokerIsRegistered) {
  provisioner_.Start();
  thread_.AdvanceMs(1000);
  EXPECT_EQ(TakeProducerId(), -1);
  EXPECT_FALSE(own_link().has_request());
  contacts_.set_broker_epoch(14);
  thread_.AdvanceMs(100);
  EXPECT_EQ(own_link().Request<proto::AllocateProducerIdsRequest>(),
            (proto::AllocateProducerIdsRequest{1, 14}));
  GrantIds(5000, 1000);
  for (int64_t id = 5000; id < 6000; ++id) {
    ASSERT_EQ(own_link().call_count(), id < 5500 ? 0u : 1u);
    ASSERT_EQ(TakeProducerId(), id);
  }
  EXPECT_EQ(TakeProducerId(), -1);
  GrantIds(9000, 1000);
  EXPECT_EQ(TakeProducerId(), 9000);
}

TEST_F(ForwardingTest, ABlockThatCouldRepeatAProducerIdIsRefused) {
  contacts_.set_broker_epoch(14);
  EXPECT_EQ(TakeProducerId(), -1);
  GrantIds(1000, 1);
  EXPECT_EQ(TakeProducerId(), 1000);
  const std::pair<int64_t, int32_t> bad_blocks[] = {
      {1000, 10}, {-5, 10}, {2000, 0}, {INT64_MAX, 2}};
  for (const auto& [first, count] : bad_blocks) {
    GrantIds(first, count);
    EXPECT_EQ(TakeProducerId(), -1);
    thread_.AdvanceMs(100);
  }
  own_link().Answer(proto::AllocateProducerIdsResponse{.error_code = ErrorCode::kStaleBrokerEpoch});
  contacts_.set_broker_epoch(15);
  thread_.AdvanceMs(100);
  EXPECT_EQ(own_link().Request<proto::AllocateProducerIdsRequest>().broker_epoch, 15);
  EXPECT_EQ(Metric("gyre_producer_id_block_failures_total"), 5);
}

}  // namespace
}  // namespace gyre
