// A controller's answers from arbitrary bytes: the observer keeps its invariants, and every edit
// that it lets through to the disk is intact.
//
//   tools/dev/fuzz 60 //tests/fuzz:observer_fuzz
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/broker/quorum/observer_state.h"
#include "engine/record/batch_builder.h"
#include "engine/record/batch_walker.h"
#include "engine/storage/log/offset.h"
#include "glog/logging.h"
#include "proto/wire/reader.h"

namespace gyre {
namespace {

// The input gives small fields, since a fuzzer would never guess a topic id or a checksum.
ObserverState::Outcome AnswerFetch(ObserverState& state, wire::Reader& input) {
  proto::FetchResponse::Partition answer;
  answer.error_code = static_cast<ErrorCode>(input.ReadInt8());
  answer.high_watermark = input.ReadInt16();
  answer.current_leader = {input.ReadInt8(), input.ReadInt8()};
  answer.diverging_epoch = {input.ReadInt8(), input.ReadInt8()};
  answer.snapshot_id = {input.ReadInt8(), input.ReadInt8()};
  BatchBuilder builder({.base_offset = input.ReadInt8(), .leader_epoch = input.ReadInt8()});
  builder.Add(0, std::nullopt, absl::string_view("value"));
  std::string records = input.ReadInt8() < 0 ? "" : builder.Build();
  records += std::string(input.ReadRaw(static_cast<uint8_t>(input.ReadInt8())));
  answer.records = absl::string_view(records);
  return state.OnFetched({.responses = {{.topic_id = kMetadataTopicId, .partitions = {answer}}}},
                         /*has_room=*/true, /*now_ms=*/0);
}

ObserverState::Outcome AnswerFetchSnapshot(ObserverState& state, wire::Reader& input) {
  proto::FetchSnapshotResponse::Partition chunk;
  chunk.snapshot_id = {input.ReadInt8(), input.ReadInt8()};
  chunk.size = input.ReadInt64();
  chunk.position = input.ReadInt16();
  chunk.unaligned_records = input.ReadRaw(static_cast<uint8_t>(input.ReadInt8()));
  return state.OnSnapshotFetched({.topics = {{.partitions = {chunk}}}}, /*now_ms=*/0);
}

void CheckObserver(absl::string_view bytes) {
  BrokerConfig config;
  config.cluster.quorum.controllers = {{-1, "host", 1}, {2, "host", 2}};
  ObserverState state(config, Uuid(), FetchedLog());
  for (wire::Reader input(bytes); input.ok() && input.remaining() > 0;) {
    const Offset committed = state.log().high_watermark();
    if (input.remaining() % 16 == 0) state.OnCallFailed(absl::UnavailableError("cut"), 0);
    const ObserverState::Request request = state.next_request();
    const ObserverState::Outcome outcome =
        request == ObserverState::Request::kFetch           ? AnswerFetch(state, input)
        : request == ObserverState::Request::kFetchSnapshot ? AnswerFetchSnapshot(state, input)
                                                            : state.OnDescribed({}, 0);
    state.CheckInvariants();
    CHECK_GE(state.log().high_watermark(), committed);
    CHECK(outcome.edits.empty() || !outcome.fault.has_value());
    for (const LogEdit& edit : outcome.edits) {
      BatchWalker walker(edit.bytes);
      while (walker.Next()) CHECK(walker.HasValidCrc());
      CHECK(walker.shape() == BatchShape::kOk);
    }
    if (outcome.is_fatal) return;
  }
}

}  // namespace
}  // namespace gyre

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::CheckObserver({reinterpret_cast<const char*>(data), size});
  return 0;
}
