#include "engine/broker/handlers/apis.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/handlers/cluster/api_versions.h"
#include "engine/broker/handlers/records/inline_fetches.h"
#include "engine/broker/handlers/sasl/login_gate.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/quotas/client_quotas.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "engine/broker/share/leader/share_leader.h"
#include "engine/concurrent/blocking.h"
#include "engine/network/server_options.h"
#include "engine/record/codec_memory.h"

namespace gyre {

namespace {

// Every version of the header begins with an API key, a version and a correlation id.
constexpr size_t kFixedHeaderBytes = 8;
// A commit of about a hundred partitions.
constexpr size_t kMaxInlineCommitBytes = 2 << 10;
// The acknowledgements of about 250 partitions.
constexpr size_t kMaxInlineShareBytes = 6 << 10;

// Why a request is refused. The texts outlive every request.
const char* ReasonToRefuse(int16_t key, bool is_api_served) {
  struct Reasons {
    std::string of_api;
    std::string of_version;
  };
  static const std::vector<Reasons>& reasons = *new std::vector<Reasons>([] {
    std::vector<Reasons> texts;
    texts.reserve(kApiKeyCount);
    for (int16_t api = 0; api < kApiKeyCount; ++api) {
      texts.push_back({absl::StrCat("a request of an api that is not served: ",
                                    ApiKeyName(static_cast<ApiKey>(api)))});
    }
    for (const ServedApi& api : ServedApisInCluster()) {
      texts[static_cast<size_t>(api.key)].of_version =
          absl::StrCat("a version of ", ApiKeyName(api.key), " that is not served; versions ",
                       api.min_version, " to ", api.max_version, " are");
    }
    return texts;
  }());
  if (key < 0 || key >= kApiKeyCount) return "a request of an api that Kafka does not have";
  const Reasons& of_key = reasons[static_cast<size_t>(key)];
  return (is_api_served ? of_key.of_version : of_key.of_api).c_str();
}

// Reads the client id, which follows the fixed fields in every version of the header.
absl::string_view ClientIdOf(absl::string_view frame) {
  wire::Reader reader(frame.substr(kFixedHeaderBytes));
  const absl::string_view client_id = reader.ReadNullableString(false).value_or("");
  return reader.ok() ? client_id : "";
}

// A processor cannot wait for a lease, and rewriting an odd batch may take a few MiB.
bool HasSpareMemory(const CodecMemory* memory) {
  return memory == nullptr || memory->capacity_bytes() >= 64 << 20;
}

// Compressing a batch for its topic would take too long for a processor. A partition that is not
// here cannot tell its topic's codec, and the answer also counts for the topic's later batches.
bool KeepsCodec(const ReplicaManager& replicas, const InlineProduces::Batch& batch) {
  const PartitionRef partition = batch.topic.empty()
                                     ? replicas.Find(batch.topic_id, batch.partition)
                                     : replicas.Find(batch.topic, batch.partition);
  return partition &&
         partition->log().config().compression.codec.value_or(batch.codec) == batch.codec;
}

void Handle(const ServedApi& api, const BrokerServices& services, RequestContext context) {
  // Other APIs expand only stored batches, which their own Produce has paid for.
  const CodecScope codecs(services.codec_memory,
                          api.key == ApiKey::kProduce
                              ? CodecScope::ExpansionOf(std::ssize(context.request()->frame()))
                              : CodecScope::kUnbounded);
  api.handle(services, std::move(context));
}

void HandleUnderQuotas(const ServedApi& api, const BrokerServices& services,
                       RequestContext context) {
  // A stranger has no user yet, and must not spend the budget of a client id.
  if (AwaitsLogin(context.session())) return Handle(api, services, std::move(context));
  const std::shared_ptr<QuotaTicket> ticket =
      services.quotas->TicketFor(api.key, context.session().principal(), context.client_id());
  if (ticket == nullptr) return Handle(api, services, std::move(context));
  const int64_t start_ns = services.clock.NowNs();
  ticket->ChargeRequest(context.request()->frame().size());
  context.set_quota(ticket);
  Handle(api, services, std::move(context));
  ticket->ChargeHandlerTime(services.clock.NowNs() - start_ns);
}

}  // namespace

void ApiRequestHandler::Attach(const BrokerServices& services, BufferAllocator& allocator) {
  services_ = &services;
  allocator_ = &allocator;
  apis_by_key_.fill(nullptr);
  for (const ServedApi& api : services.apis) apis_by_key_[static_cast<size_t>(api.key)] = &api;
}

const ServedApi* ApiRequestHandler::FindApi(int16_t key) const {
  const auto index = static_cast<size_t>(key);
  return index < apis_by_key_.size() ? apis_by_key_[index] : nullptr;
}

const ServedApi* ApiRequestHandler::ServedApiOf(const Request& request) const {
  const absl::string_view frame = request.frame();
  return frame.size() < kFixedHeaderBytes ? nullptr : FindApi(wire::Reader(frame).ReadInt16());
}

bool ApiRequestHandler::RunsInline(const Request& request) const {
  // Checking a credential takes too long for a processor.
  if (AwaitsLogin(request.session())) return false;
  const ServedApi* api = ServedApiOf(request);
  if (api == nullptr || api->runs_inline) return true;
  if (api->key == ApiKey::kFetch) return IsBriefFetch(request.frame(), request.session());
  // The time of arrival saves a read of the clock, and only makes a pause end a little later.
  const auto commits_inline = [&] {
    return services_->groups->CommitsInline(request.received_ns());
  };
  if (api->key == ApiKey::kOffsetCommit) {
    return request.frame().size() <= kMaxInlineCommitBytes && commits_inline();
  }
  if (api->key == ApiKey::kShareFetch || api->key == ApiKey::kShareAcknowledge) {
    return request.session().marks.Has(SessionMarks::kExpectsBriefRequest) &&
           request.frame().size() <= kMaxInlineShareBytes && commits_inline();
  }
  if (api->key != ApiKey::kProduce) return false;
  // A run is admitted as a whole, so no pause could end a run of slow expansions.
  return inline_produces_.Admits(request.frame(), services_->clock.NowNs(), [&](const auto& batch) {
    if (batch.codec == Codec::kGzip && request.session().marks.Has(SessionMarks::kHadLongRequest))
      return false;
    const bool may_expand = request.begins_run() && HasSpareMemory(services_->codec_memory);
    return (batch.codec == Codec::kNone || may_expand) && KeepsCodec(services_->replicas, batch);
  });
}

int ApiRequestHandler::LaneOf(const Request& request) const {
  const ServedApi* api = ServedApiOf(request);
  return static_cast<int>(api == nullptr ? BrokerLane::kOther : api->lane);
}

int16_t ApiRequestHandler::ApiOf(const Request& request) const {
  const ServedApi* api = ServedApiOf(request);
  return api == nullptr ? int16_t{-1} : static_cast<int16_t>(api->key);
}

bool ApiRequestHandler::RunsAlone(const Request& request) const {
  const ServedApi* api = ServedApiOf(request);
  return api == nullptr || api->pipelining == Pipelining::kAlone;
}

void ApiRequestHandler::OnTaggedConnectionClosed(uint32_t close_tag) {
  services_->share_leader->EnqueueConnectionEnd(close_tag);
}

bool ApiRequestHandler::EndsEarlierWait(absl::string_view next_bytes) const {
  return std::ssize(next_bytes) > kLengthBytes && EndsWaitOfFetch(next_bytes.substr(kLengthBytes));
}

void ApiRequestHandler::Start(RequestPtr request) {
  Serve(std::move(request), /*on_processor=*/false);
}

void ApiRequestHandler::StartInline(RequestPtr request) {
  const BlockingScope scope(Blocking::kForbidden);
  const ServedApi* api = ServedApiOf(*request);
  const int64_t start_ns = request->times().dequeued_ns;
  const size_t frame_bytes = request->frame().size();
  Serve(std::move(request), /*on_processor=*/true);
  if (api == nullptr || api->key != ApiKey::kProduce) return;
  inline_produces_.OnServed(frame_bytes, start_ns, services_->clock.NowNs());
}

void ApiRequestHandler::Serve(RequestPtr request, bool on_processor) {
  if (HasLoginGate(request->session()) && !TryPassLoginGate(*services_, *allocator_, request))
    return;
  const absl::string_view frame = request->frame();
  if (frame.size() < kFixedHeaderBytes) {
    return request.CloseConnection("frame is shorter than a request header");
  }
  wire::Reader prefix(frame);
  const int16_t key = prefix.ReadInt16();
  const int16_t version = prefix.ReadInt16();
  const int32_t correlation_id = prefix.ReadInt32();
  const ServedApi* api = FindApi(key);
  const bool is_served =
      api != nullptr && version >= api->min_version && version <= api->max_version;
  request->api_version = version;
  if (api != nullptr) request->api = key;
  if (key != static_cast<int16_t>(ApiKey::kFetch)) {
    request->session().marks.Set(SessionMarks::kHadOnlyPolls, false);
  }
  if (api == nullptr || (!is_served && api->key != ApiKey::kApiVersions)) {
    request->client_id.Set(ClientIdOf(frame));
    return request.CloseConnection(ReasonToRefuse(key, api != nullptr));
  }
  if (!is_served) {
    return ReplyUnsupportedApiVersions(
        *api, RequestContext(std::move(request), allocator_, &services_->metrics.errors, api->key,
                             version, correlation_id, "", ""));
  }
  wire::Reader reader(frame);
  proto::RequestHeader header;
  if (!proto::DecodeRequestHeader(reader, header)) {
    return request.CloseConnection("malformed request header");
  }
  request->client_id.Set(header.client_id.value_or(""));
  RequestContext context(std::move(request), allocator_, &services_->metrics.errors, api->key,
                         version, correlation_id, header.client_id.value_or(""),
                         reader.ReadRaw(reader.remaining()));
  context.set_starts_on_processor(on_processor);
  context.set_item_memory(services_->item_memory);
  if (services_->quotas->has_rules())
    return HandleUnderQuotas(*api, *services_, std::move(context));
  Handle(*api, *services_, std::move(context));
}

void ApiRequestHandler::Resume(RequestContext context) const {
  const ServedApi& api = *FindApi(static_cast<int16_t>(context.api()));
  const std::shared_ptr<QuotaTicket> ticket = context.quota();
  const int64_t start_ns = services_->clock.NowNs();
  Handle(api, *services_, std::move(context));
  if (ticket != nullptr) ticket->ChargeHandlerTime(services_->clock.NowNs() - start_ns);
}

}  // namespace gyre
