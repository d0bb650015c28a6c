// The parse that a StatefulDecoder hands to the handler: the fields of a frame, and the decoder's
// state at the frame's end. A handler reads both from its Request.
#ifndef GYRE_ENGINE_NETWORK_FRAME_PARSE_H_
#define GYRE_ENGINE_NETWORK_FRAME_PARSE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <type_traits>
#include <vector>

#include "absl/strings/string_view.h"

namespace gyre {

// A field is kept as an offset, because a frame's bytes move while the frame grows.
struct FieldPlace {
  uint32_t offset_bytes;
  uint32_t size_bytes;
};

// The fields of a frame, in the order of FrameReader::AddField.
//
// Borrows: the frame and its parse, so the view is valid as long as Request::frame().
class Fields {
 public:
  class Iterator {
   public:
    using value_type = absl::string_view;
    using difference_type = ptrdiff_t;

    Iterator() = default;
    Iterator(const char* frame, const FieldPlace* place) : frame_(frame), place_(place) {}
    absl::string_view operator*() const {
      return {frame_ + place_->offset_bytes, place_->size_bytes};
    }
    Iterator& operator++() {
      ++place_;
      return *this;
    }
    Iterator operator++(int) { return {frame_, place_++}; }
    bool operator==(const Iterator&) const = default;

   private:
    const char* frame_ = nullptr;
    const FieldPlace* place_ = nullptr;
  };

  Fields() = default;
  Fields(const char* frame, const std::vector<FieldPlace>& places)
      : frame_(frame), places_(places.data()), count_(places.size()) {}

  size_t size() const { return count_; }
  bool empty() const { return count_ == 0; }
  // The peer chooses the count, so a field beyond the last one is empty rather than an error.
  absl::string_view operator[](size_t index) const {
    return index < count_ ? *Iterator(frame_, places_ + index) : absl::string_view();
  }
  Iterator begin() const { return {frame_, places_}; }
  Iterator end() const { return {frame_, places_ + count_}; }

 private:
  const char* frame_ = nullptr;
  const FieldPlace* places_ = nullptr;
  size_t count_ = 0;
};

// The storage of a parse. A connection and each pooled request have one, and trade their lists of
// fields, so a request allocates nothing.
//
// Threads: handoff, with the frame.
struct FrameParse {
  static constexpr size_t kMostStateBytes = 64;
  // The list keeps room for this many fields between frames, and the budget ignores them.
  static constexpr size_t kFreeFieldCount = 32;
  // The charge for each field of a longer list. The list doubles, so half of it may be unused.
  static constexpr int64_t kFieldBytes = 2 * sizeof(FieldPlace);

  template <typename State>
  static constexpr bool kHolds =
      std::is_trivially_copyable_v<State> && sizeof(State) <= kMostStateBytes &&
      alignof(State) <= alignof(std::max_align_t);

  int64_t charged_bytes() const {
    return fields.size() <= kFreeFieldCount ? 0 : static_cast<int64_t>(fields.size()) * kFieldBytes;
  }
  void ClearFields() {
    if (fields.capacity() > kFreeFieldCount) fields = std::vector<FieldPlace>();
    fields.clear();
  }
  // Takes the fields of `other`, and copies its state.
  void TakeFrom(FrameParse& other) {
    ClearFields();
    fields.swap(other.fields);
    state = other.state;
  }
  template <typename State>
  State StateAs() const {
    static_assert(kHolds<State>, "not the State of a StatefulDecoder");
    State copy;
    std::memcpy(&copy, state.data(), sizeof(State));
    return copy;
  }

  alignas(std::max_align_t) std::array<std::byte, kMostStateBytes> state = {};
  std::vector<FieldPlace> fields;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_FRAME_PARSE_H_
