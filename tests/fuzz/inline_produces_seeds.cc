// Writes the seed corpus of inline_produces_fuzz.
#include <cstdint>
#include <string>
#include <vector>

#include "engine/broker/handlers/records/inline_produces.h"
#include "glog/logging.h"
#include "proto/frame.h"
#include "proto/produce.h"
#include "tests/fuzz/record_check.h"
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) {
  using gyre::proto::ProduceRequest;
  std::vector<std::string> seeds;
  for (const std::string& batch : gyre::BatchesOfEveryCodec()) {
    ProduceRequest request;
    request.topic_data.emplace_back().partition_data.emplace_back().records =
        absl::string_view(batch);
    for (const int16_t version : {ProduceRequest::kMinVersion, ProduceRequest::kMaxVersion}) {
      std::string frame(RequestSize(request, "client", version), '\0');
      gyre::wire::Writer writer(frame.data(), frame.size());
      EncodeRequest(writer, request, "client", /*correlation_id=*/1, version);
      seeds.push_back(frame.substr(gyre::proto::kFrameSizePrefix));
    }
  }
  CHECK(
      gyre::InlineProduces().Admits(seeds.back(), /*now_ns=*/0, [](const auto&) { return true; }));
  return gyre::WriteSeeds(argc, argv, seeds);
}
