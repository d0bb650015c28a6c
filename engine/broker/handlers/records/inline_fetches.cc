#include "engine/broker/handlers/records/inline_fetches.h"

#include <cstddef>
#include <cstdint>

#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "proto/frame.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// Holds the new positions of about 250 partitions.
constexpr size_t kMaxFetchFrameBytes = size_t{8} << 10;
constexpr int16_t kFirstVersionWithSessions = 7;

}  // namespace

bool IsTailFetch(absl::string_view frame, const Session& connection) {
  if (!connection.marks.Has(SessionMarks::kExpectsBriefRequest)) return false;
  if (frame.size() > kMaxFetchFrameBytes) return false;
  wire::Reader reader(frame);
  proto::RequestHeader header;
  if (!proto::DecodeRequestHeader(reader, header)) return false;
  const int16_t version = header.request_api_version;
  if (version < FetchOperation::kFirstVersionWithReplicaState) reader.ReadInt32();  // replica_id
  reader.ReadInt32();                                                               // max_wait_ms
  if (const int32_t min_bytes = reader.ReadInt32(); min_bytes > 1) return false;
  if (version < kFirstVersionWithSessions) return true;
  reader.ReadInt32();  // max_bytes
  reader.ReadInt8();   // isolation_level
  const int32_t session_id = reader.ReadInt32();
  const int32_t session_epoch = reader.ReadInt32();
  if (!reader.ok()) return false;
  if (session_id == kNoFetchSession && session_epoch == kNoSessionEpoch) return true;
  // Opening or closing a session may free a session's many partitions.
  return session_epoch > 0;
}

}  // namespace gyre
