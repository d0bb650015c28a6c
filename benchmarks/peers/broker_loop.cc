// This loop shows the cost of real clients to a broker that only stores batches durably and passes
// them on. A producer's thread receives the waiting requests, checks each batch's CRC, expands a
// compressed batch, and appends the batch to its partition's file. One direct write then makes all
// these requests durable, one send answers them, and one send answers the fetch that waits.
//
// Every topic has the same partitions. The loop has no groups, and serves one consumer at a time.
#include <gflags/gflags.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "benchmarks/peers/bare_fetch_session.h"
#include "benchmarks/peers/bare_store.h"
#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"
#include "engine/network/accept/listen_socket.h"
#include "proto/api_versions.h"
#include "proto/fetch.h"
#include "proto/frame.h"
#include "proto/init_producer_id.h"
#include "proto/list_offsets.h"
#include "proto/metadata.h"
#include "proto/produce.h"

DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_int32(partitions, 32, "the number of partitions");
DEFINE_bool(syncs, true,
            "false leaves out the durable writes, the syncs, the write-backs and the padding");

namespace gyre::bench {
namespace {

proto::ApiVersionsResponse DescribeApis() {
  proto::ApiVersionsResponse response;
  // These versions name their topics, and need no topic ids.
  for (const auto& [key, version] : {std::pair<ApiKey, int16_t>(ApiKey::kProduce, 12),
                                     {ApiKey::kFetch, 12},
                                     {ApiKey::kListOffsets, 6},
                                     {ApiKey::kMetadata, 9},
                                     {ApiKey::kInitProducerId, 4}}) {
    response.api_keys.push_back({static_cast<int16_t>(key), version, version});
  }
  return response;
}

proto::MetadataResponse DescribeTopics(const proto::MetadataRequest& request, int port) {
  proto::MetadataResponse response = {.brokers = {{.host = "127.0.0.1", .port = port}}};
  if (!request.topics.has_value()) return response;
  for (const auto& asked : *request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = asked.name;
    for (int32_t index = 0; index < FLAGS_partitions; ++index) {
      topic.partitions.push_back({.partition_index = index});
    }
  }
  return response;
}

// Lives as long as the process. One connection at a time has its turn.
class Broker {
 public:
  // `frames` begins on a block.
  void Serve(int socket, absl::string_view frames) {
    const std::scoped_lock lock(mutex_);
    bool has_produced = false;
    for (wire::Reader reader(frames); reader.remaining() > 0;) {
      // A waiting fetch has no timer, and yields to its connection's next request.
      if (fetch_.socket == socket) AnswerFetch();
      has_produced |= Handle(socket, reader.ReadBytes(/*flexible=*/false)) == ApiKey::kProduce;
    }
    if (has_produced) store_.MakeDurable(frames.data(), frames.size());
    Send(socket);
    if (const int consumer = fetch_.socket; consumer >= 0 && session_.is_answer_due()) {
      AnswerFetch();
      Send(consumer);
    }
    session_.CopyBorrowed();
    store_.SyncDueFiles();
  }

  void OnClosing(int socket) {
    const std::scoped_lock lock(mutex_);
    if (fetch_.socket == socket) fetch_ = {};
  }

 private:
  struct Call {
    int socket = -1;
    int32_t correlation_id = 0;
    int16_t version = 0;
  };

  // Returns the request's API.
  ApiKey Handle(int socket, absl::string_view frame) {
    wire::Reader reader(frame);
    proto::RequestHeader header;
    if (!proto::DecodeRequestHeader(reader, header)) Die("a header is malformed");
    const Call call = {socket, header.correlation_id, header.request_api_version};
    const auto decoded = [&](auto request) {
      request.Decode(reader, call.version);
      if (!reader.ok()) Die("a request is malformed");
      return request;
    };
    const auto key = static_cast<ApiKey>(header.request_api_key);
    switch (key) {
      case ApiKey::kProduce:
        Reply(call, Produce(decoded(proto::ProduceRequest())));
        return key;
      case ApiKey::kFetch:
        session_.Update(decoded(proto::FetchRequest()));
        fetch_ = call;
        return key;
      case ApiKey::kListOffsets:
        Reply(call, ListEnds(decoded(proto::ListOffsetsRequest())));
        return key;
      case ApiKey::kMetadata:
        Reply(call, DescribeTopics(decoded(proto::MetadataRequest()), LocalPort(socket)));
        return key;
      case ApiKey::kInitProducerId:
        Reply(call, proto::InitProducerIdResponse{.producer_id = 1});
        return key;
      case ApiKey::kApiVersions:
        Reply(call, DescribeApis());
        return key;
      default:
        Die("the loop does not serve a request's API");
    }
  }

  proto::ProduceResponse Produce(const proto::ProduceRequest& request) {
    proto::ProduceResponse response;
    for (const auto& sent : request.topic_data) {
      auto& topic = response.responses.emplace_back();
      topic.name = sent.name;
      topic.partition_responses.reserve(sent.partition_data.size());
      for (const auto& each : sent.partition_data) {
        const auto index = static_cast<size_t>(each.index);
        // The batch lies in its connection's buffer, which may be changed.
        const absl::string_view batch = each.records.bytes();
        const int64_t offset = store_.Append(index, const_cast<char*>(batch.data()), batch.size());
        session_.Add(index, batch);
        topic.partition_responses.push_back({.index = each.index, .base_offset = offset});
      }
    }
    return response;
  }

  // The asker counts as a new consumer.
  proto::ListOffsetsResponse ListEnds(const proto::ListOffsetsRequest& request) {
    proto::ListOffsetsResponse response;
    for (const auto& asked : request.topics) {
      auto& topic = response.topics.emplace_back();
      topic.name = asked.name;
      for (const auto& each : asked.partitions) {
        const auto index = static_cast<size_t>(each.partition_index);
        session_.BeginAtEnd(index);
        topic.partitions.push_back(
            {.partition_index = each.partition_index, .offset = store_.end_offsets()[index]});
      }
    }
    return response;
  }

  void AnswerFetch() {
    const Call call = std::exchange(fetch_, {});
    session_.Answer(store_.end_offsets(),
                    [&](const proto::FetchResponse& response) { Reply(call, response); });
  }

  template <typename Response>
  void Reply(const Call& call, const Response& response) {
    const size_t size = proto::ResponseSize(response, call.version);
    if (answers_.size() < answered_bytes_ + size) answers_.resize(2 * (answered_bytes_ + size));
    wire::Writer writer(answers_.data() + answered_bytes_, size);
    proto::EncodeResponse(writer, response, call.correlation_id, call.version);
    answered_bytes_ += size;
  }

  void Send(int socket) { WriteAll(socket, answers_.data(), std::exchange(answered_bytes_, 0)); }

  std::mutex mutex_;
  BareStore store_{FLAGS_directory, static_cast<size_t>(FLAGS_partitions), FLAGS_syncs};
  BareFetchSession session_{static_cast<size_t>(FLAGS_partitions)};
  Call fetch_;  // has a socket while a fetch waits
  std::vector<char> answers_;
  size_t answered_bytes_ = 0;
};

void ServeConnection(int socket, Broker& broker) {
  char* const input = HugePage();
  for (size_t size = 0;;) {
    const ssize_t received = recv(socket, input + size, kHugePageBytes - size, 0);
    if (received <= 0) break;
    size += static_cast<size_t>(received);
    const ssize_t whole = WholeFrames(input, size, kHugePageBytes);
    if (whole < 0) Die("a request is too large");
    if (whole == 0) continue;
    broker.Serve(socket, {input, static_cast<size_t>(whole)});
    size -= static_cast<size_t>(whole);
    memmove(input, input + whole, size);
  }
  broker.OnClosing(socket);
  close(socket);
  std::free(input);
}

[[noreturn]] void Run() {
  if (FLAGS_partitions < 1) Die("--partitions is at least 1");
  RaiseDescriptorLimit();
  Broker broker;
  const int listener = Listen("broker_loop", 0, "");
  // A client keeps its bootstrap connection open beside the one with the batches.
  for (;;) {
    const int socket = Checked(accept(listener, nullptr, nullptr), "accept");
    std::thread(ServeConnection, socket, std::ref(broker)).detach();
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
