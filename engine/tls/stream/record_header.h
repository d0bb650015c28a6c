// The header of a TLS record (RFC 8446 section 5.1), which is all that a stream reads by itself.
#ifndef GYRE_ENGINE_TLS_STREAM_RECORD_HEADER_H_
#define GYRE_ENGINE_TLS_STREAM_RECORD_HEADER_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/base/endian.h"

namespace gyre::tls {

inline constexpr size_t kHeaderBytes = 5;
inline constexpr size_t kMaxPlainBytes = 16384;
// The bound of TLS 1.2, which is the wider.
inline constexpr size_t kMaxRecordBytes = kHeaderBytes + kMaxPlainBytes + 2048;

enum class RecordType : uint8_t { kChangeCipherSpec = 20, kAlert, kHandshake, kData };

inline RecordType TypeOf(absl::string_view record) { return static_cast<RecordType>(record[0]); }

// The size of the record that `bytes` begin with; kHeaderBytes while the header is incomplete.
inline size_t RecordBytes(absl::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return kHeaderBytes;
  return kHeaderBytes + LoadBigEndian<uint16_t>(bytes.data() + 3);
}

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_RECORD_HEADER_H_
