// This loop shows the cost of a real producer to a broker that only stores batches durably. One
// thread receives the waiting requests, checks each batch's CRC, expands a compressed batch, and
// appends the batch to its partition's file. One direct write then makes all these requests
// durable, and one send answers them. A file is written back after each MiB.
//
// The loop reads no record, and keeps no index and no producer state. Every topic has the same
// partitions. The program prints the number of stored records when its producer leaves.
#include <gflags/gflags.h>
#include <libdeflate.h>
#include <zstd.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "benchmarks/peers/files.h"
#include "benchmarks/sockets.h"
#include "engine/record/record_batch.h"
#include "proto/api_versions.h"
#include "proto/frame.h"
#include "proto/init_producer_id.h"
#include "proto/metadata.h"
#include "proto/produce.h"

DEFINE_string(directory, "/var/tmp", "a directory on the disk to write to");
DEFINE_int32(partitions, 32, "the number of partitions");

namespace gyre::bench {
namespace {

constexpr size_t kWalBytes = 8 * kHugePageBytes;
constexpr size_t kMaxExpandedBytes = 4 << 20;
constexpr size_t kMaxAnswersBytes = 1 << 20;
// The last version of Produce that names its topics, and a version of Metadata without topic ids.
constexpr int16_t kProduceVersion = 12;
constexpr int16_t kMetadataVersion = 9;

// Lives as long as the process.
class Store {
 public:
  Store() : partitions_(static_cast<size_t>(FLAGS_partitions)) {
    // A write over written blocks changes no metadata.
    char* const zeros = static_cast<char*>(memset(HugePage(), 0, kHugePageBytes));
    while (wal_end_ < kWalBytes) MakeDurable(zeros, kHugePageBytes);
    std::free(zeros);
  }

  // Returns the batch's offset.
  int64_t Append(int32_t index, absl::string_view bytes) {
    if (CheckBatchShape(bytes) != BatchShape::kOk) Die("a batch is malformed");
    const RecordBatchView batch(bytes);
    if (ComputeBatchCrc(bytes) != batch.crc()) Die("a batch has a wrong CRC");
    if (!TryExpand(batch.codec(), batch.payload())) Die("a batch is not plain, gzip or zstd");
    Partition& to = partitions_.at(static_cast<size_t>(index));
    to.file.Append(bytes.data(), bytes.size());
    if (to.file.size() % kWritebackBytes < bytes.size()) to.file.StartWriteback();
    return std::exchange(to.end_offset, to.end_offset + batch.record_count());
  }

  void MakeDurable(const char* blocks, size_t size) {
    size = RoundUpToBlock(size);
    if (wal_end_ + size > kWalBytes) wal_end_ = 0;
    WriteAt(wal_, blocks, size, std::exchange(wal_end_, wal_end_ + size));
  }

  void PrintRecordCount() const {
    int64_t count = 0;
    for (const Partition& partition : partitions_) count += partition.end_offset;
    puts(std::to_string(count).c_str());
    fflush(stdout);
  }

  std::mutex& mutex() { return mutex_; }

 private:
  struct Partition {
    SegmentFile file{FLAGS_directory, /*is_busy=*/true};
    int64_t end_offset = 0;
  };

  bool TryExpand(Codec codec, absl::string_view payload) {
    if (codec == Codec::kGzip) {
      size_t size = 0;
      return libdeflate_gzip_decompress(gzip_, payload.data(), payload.size(), expanded_.data(),
                                        expanded_.size(), &size) == LIBDEFLATE_SUCCESS;
    }
    return codec == Codec::kNone ||
           ZSTD_isError(ZSTD_decompressDCtx(zstd_, expanded_.data(), expanded_.size(),
                                            payload.data(), payload.size())) == 0;
  }

  std::mutex mutex_;
  std::vector<Partition> partitions_;
  const int wal_ = OpenUnnamed(FLAGS_directory, O_DIRECT | O_DSYNC);
  size_t wal_end_ = 0;
  libdeflate_decompressor* const gzip_ = libdeflate_alloc_decompressor();
  ZSTD_DCtx* const zstd_ = ZSTD_createDCtx();
  std::vector<char> expanded_ = std::vector<char>(kMaxExpandedBytes);
};

proto::ApiVersionsResponse DescribeApis() {
  proto::ApiVersionsResponse response;
  for (const auto& [key, version] : {std::pair(ApiKey::kProduce, kProduceVersion),
                                     {ApiKey::kMetadata, kMetadataVersion},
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

proto::ProduceResponse Produce(const proto::ProduceRequest& request, Store& store) {
  proto::ProduceResponse response;
  for (const auto& sent : request.topic_data) {
    auto& topic = response.responses.emplace_back();
    topic.name = sent.name;
    topic.partition_responses.reserve(sent.partition_data.size());
    for (const auto& each : sent.partition_data) {
      topic.partition_responses.push_back(
          {.index = each.index, .base_offset = store.Append(each.index, each.records.bytes())});
    }
  }
  return response;
}

// Returns the request's API.
ApiKey Answer(absl::string_view frame, int socket, Store& store, wire::Writer& writer) {
  wire::Reader reader(frame);
  proto::RequestHeader header;
  if (!proto::DecodeRequestHeader(reader, header)) Die("a header is malformed");
  const auto decoded = [&](auto request) {
    request.Decode(reader, header.request_api_version);
    if (!reader.ok()) Die("a request is malformed");
    return request;
  };
  const auto key = static_cast<ApiKey>(header.request_api_key);
  const auto reply = [&](const auto& response) {
    proto::EncodeResponse(writer, response, header.correlation_id, header.request_api_version);
    return key;
  };
  switch (key) {
    case ApiKey::kProduce:
      return reply(Produce(decoded(proto::ProduceRequest()), store));
    case ApiKey::kMetadata:
      return reply(DescribeTopics(decoded(proto::MetadataRequest()), LocalPort(socket)));
    case ApiKey::kInitProducerId:
      return reply(proto::InitProducerIdResponse{.producer_id = 1});
    case ApiKey::kApiVersions:
      return reply(DescribeApis());
    default:
      Die("a request is none of a producer's");
  }
}

void Serve(int socket, Store& store) {
  char* const input = HugePage();
  std::vector<char> answers(kMaxAnswersBytes);
  bool is_producer = false;
  for (size_t size = 0;;) {
    const ssize_t received = recv(socket, input + size, kHugePageBytes - size, 0);
    if (received <= 0) break;
    size += static_cast<size_t>(received);
    const ssize_t whole = WholeFrames(input, size, kHugePageBytes);
    if (whole < 0) Die("a request is too large");
    if (whole == 0) continue;
    const std::scoped_lock lock(store.mutex());
    size_t answered = 0;
    for (wire::Reader frames({input, static_cast<size_t>(whole)}); frames.remaining() > 0;) {
      wire::Writer writer(answers.data() + answered, answers.size() - answered);
      const absl::string_view frame = frames.ReadBytes(/*flexible=*/false);
      is_producer |= Answer(frame, socket, store, writer) == ApiKey::kProduce;
      answered += writer.size();
    }
    if (is_producer) store.MakeDurable(input, static_cast<size_t>(whole));
    WriteAll(socket, answers.data(), answered);
    size -= static_cast<size_t>(whole);
    memmove(input, input + whole, size);
  }
  close(socket);
  std::free(input);
  const std::scoped_lock lock(store.mutex());
  if (is_producer) store.PrintRecordCount();
}

[[noreturn]] void Run() {
  if (FLAGS_partitions < 1) Die("--partitions is at least 1");
  Store store;
  const int listener = Listen("produce_loop", 0, "");
  // A producer keeps its bootstrap connection open beside the one with the batches.
  for (;;) {
    const int socket = Checked(accept(listener, nullptr, nullptr), "accept");
    std::thread(Serve, socket, std::ref(store)).detach();
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::Run();
}
