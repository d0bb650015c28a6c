// A decoder for protocols whose frames must be parsed to find their end, such as Redis'. The
// decoder goes on where the bytes ran out, keeps a State for each connection, and marks the fields
// that the handler reads from Request::fields(). docs/framing.md has an example.
#ifndef GYRE_ENGINE_NETWORK_STATEFUL_DECODER_H_
#define GYRE_ENGINE_NETWORK_STATEFUL_DECODER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <new>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/frame_parse.h"

namespace gyre {

// Reads a frame from the place where the previous call of Decode stopped. A read that returns false
// has consumed nothing: Decode returns NeedMore(), and repeats that read in its next call. No byte
// is searched twice. The views are valid until Decode returns.
//
// Threads: owner (the connection's).
class FrameReader {
 public:
  // Whether no byte of this frame has been read yet.
  bool at_start() const { return position_ == 0; }
  // The bytes at hand behind the last read. They may reach into later frames.
  absl::string_view unread() const {
    return {bytes_.data() + position_, bytes_.size() - position_};
  }

  // Reads exactly `size_bytes`. A size that is negative or beyond the limit closes the connection.
  [[nodiscard]] bool TryRead(int64_t size_bytes, absl::string_view* bytes) {
    const auto size = static_cast<uint64_t>(size_bytes);
    if (size > unread().size() || has_failed()) [[unlikely]] {
      return Await(position_ + std::min<uint64_t>(size, UINT32_MAX));
    }
    *bytes = {unread().data(), size};
    position_ += size;
    return true;
  }
  // Reads a line that ends in LF or CRLF. `*line` is without the ending.
  [[nodiscard]] bool TryReadLine(absl::string_view* line) {
    if (!TryReadShortLine(line) && !TryReadUntil("\n", line)) return false;
    if (!line->empty() && line->back() == '\r') line->remove_suffix(1);
    return true;
  }
  // Reads up to and including `delimiter`. `*bytes` is without the delimiter.
  [[nodiscard]] bool TryReadUntil(absl::string_view delimiter, absl::string_view* bytes);

  // Appends to Request::fields(). `field` is a part of a view that this call of Decode has read.
  void AddField(absl::string_view field) {
    if (fields_.size() > most_field_count_) [[unlikely]] {
      return;
    }
    FieldPlace& place = fields_.emplace_back();
    place.offset_bytes = static_cast<uint32_t>(reinterpret_cast<uintptr_t>(field.data()) -
                                               reinterpret_cast<uintptr_t>(bytes_.data()));
    place.size_bytes = static_cast<uint32_t>(field.size());
  }

  // The verdict for a frame that consists of the bytes that have been read.
  FrameDecoder::Verdict EndFrame() const {
    return FrameDecoder::Verdict::Frame(0, static_cast<int64_t>(position_));
  }

 private:
  friend class ConnectionDecoder;

  // Up to this length a loop finds the end of a line sooner than a call of memchr.
  static constexpr size_t kShortLineBytes = 16;

  FrameReader(absl::string_view bytes, size_t position, size_t searched_bytes,
              std::vector<FieldPlace>& fields, size_t most_field_count)
      : bytes_(bytes),
        position_(position),
        searched_bytes_(searched_bytes),
        fields_(fields),
        most_field_count_(most_field_count) {}

  bool has_failed() const { return wanted_bytes_ != 0; }
  // Returns false. Later reads of this call fail too, so only the first failure counts.
  bool Await(uint64_t wanted_bytes) {
    if (!has_failed()) wanted_bytes_ = wanted_bytes;
    return false;
  }
  bool TryReadShortLine(absl::string_view* line) {
    if (searched_bytes_ > position_ || has_failed()) return false;
    const absl::string_view rest = unread();
    const size_t end = std::min(rest.size(), kShortLineBytes);
    for (size_t i = 0; i < end; ++i) {
      if (rest[i] != '\n') continue;
      *line = {rest.data(), i};
      position_ += i + 1;
      return true;
    }
    return false;
  }

  const absl::string_view bytes_;  // from the frame's first byte
  size_t position_;
  size_t searched_bytes_;      // the awaited delimiter does not begin before this offset
  uint64_t wanted_bytes_ = 0;  // the size of bytes_ with which the failed read may succeed
  std::vector<FieldPlace>& fields_;
  const size_t most_field_count_;  // one more field makes the frame too large
};

// The engine's view of a StatefulDecoder, without the type of the State.
class StatefulDecoderBase : public FrameDecoder {
 public:
  // Decodes `bytes` as the first frame of a connection. The engine does not call this function.
  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const final;
  // By default only the largest request limits a frame.
  uint32_t max_undecided_bytes() const override { return UINT32_MAX; }
  // The State would not fit the bytes that follow half a frame.
  bool hands_over_late_frames() const final { return false; }

 protected:
  StatefulDecoderBase() : FrameDecoder(KeepsState()) {}

 private:
  friend class ConnectionDecoder;

  virtual void ConstructState(void* state) const = 0;
  virtual Verdict DecodeWithState(FrameReader& reader, void* state) const = 0;
};

// `State` is a plain struct of at most 64 bytes. A connection begins with State{}, and keeps its
// state from frame to frame. Request::decoder_state() is a copy from the end of the request's
// frame. A State must not point into the frame, whose bytes move.
//
// Threads: any; const. One object serves every connection of a listener.
template <typename State>
class StatefulDecoder : public StatefulDecoderBase {
  static_assert(FrameParse::kHolds<State>,
                "State must be trivially copyable and have at most 64 bytes; keep lists and "
                "strings as fields (FrameReader::AddField)");

 public:
  // Returns reader.EndFrame(), NeedMore() or Invalid(). Any other verdict of a FrameDecoder works
  // too, if the fields lie in its payload.
  virtual Verdict Decode(FrameReader& reader, State& state) const = 0;

 private:
  void ConstructState(void* state) const final { new (state) State{}; }
  Verdict DecodeWithState(FrameReader& reader, void* state) const final {
    return Decode(reader, *std::launder(static_cast<State*>(state)));
  }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_STATEFUL_DECODER_H_
