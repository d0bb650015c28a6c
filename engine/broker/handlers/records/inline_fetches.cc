#include "engine/broker/handlers/records/inline_fetches.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "proto/frame.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// Holds the new positions of about 250 partitions.
constexpr size_t kMaxFetchFrameBytes = size_t{8} << 10;
constexpr int16_t kFirstVersionWithSessions = 7;

struct FetchStart {
  int32_t min_bytes = 0;
  int32_t session_id = kNoFetchSession;
  int32_t session_epoch = kNoSessionEpoch;
};

std::optional<FetchStart> ReadFetchStart(absl::string_view frame) {
  wire::Reader reader(frame);
  proto::RequestHeader header;
  if (!proto::DecodeRequestHeader(reader, header)) return std::nullopt;
  const int16_t version = header.request_api_version;
  if (version < FetchOperation::kFirstVersionWithReplicaState) reader.ReadInt32();  // replica_id
  reader.ReadInt32();                                                               // max_wait_ms
  FetchStart start = {.min_bytes = reader.ReadInt32()};
  if (version >= kFirstVersionWithSessions) {
    reader.ReadInt32();  // max_bytes
    reader.ReadInt8();   // isolation_level
    start.session_id = reader.ReadInt32();
    start.session_epoch = reader.ReadInt32();
  }
  return reader.ok() ? std::optional(start) : std::nullopt;
}

}  // namespace

bool IsBriefFetch(absl::string_view frame, const Session& connection) {
  if (!connection.marks.Has(SessionMarks::kExpectsBriefRequest)) return false;
  if (frame.size() > kMaxFetchFrameBytes) return false;
  const std::optional<FetchStart> start = ReadFetchStart(frame);
  if (!start.has_value() || start->min_bytes > 1) return false;
  if (start->session_id == kNoFetchSession && start->session_epoch == kNoSessionEpoch) return true;
  // Opening or closing a session may free a session's many partitions.
  return start->session_epoch > 0;
}

bool EndsWaitOfFetch(absl::string_view frame_start) {
  wire::Reader reader(frame_start);
  if (reader.ReadInt16() != static_cast<int16_t>(ApiKey::kFetch)) return reader.ok();
  const std::optional<FetchStart> start = ReadFetchStart(frame_start);
  return start.has_value() && start->session_id != kNoFetchSession &&
         start->session_epoch == kNoSessionEpoch;
}

}  // namespace gyre
