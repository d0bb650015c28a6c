#include "engine/network/connector_input.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/network/checked_verdict.h"

namespace gyre {
namespace {

absl::string_view TakePrefix(absl::string_view& bytes, size_t max_bytes) {
  const absl::string_view prefix = bytes.substr(0, max_bytes);
  bytes.remove_prefix(prefix.size());
  return prefix;
}

absl::Status NoFrame(absl::string_view reason) {
  return absl::DataLossError(absl::StrCat("what came is no frame: ", reason));
}

}  // namespace

absl::Status ConnectorInput::Receive(absl::string_view bytes, Deliver deliver) {
  while (!bytes.empty()) {
    if (remaining_body_bytes_ > 0) {
      GYRE_RETURN_IF_ERROR(ContinueBody(bytes, deliver));
    } else if (partial_.empty()) {
      GYRE_RETURN_IF_ERROR(BeginFrame(bytes, deliver));
    } else {
      GYRE_RETURN_IF_ERROR(ContinueFrame(bytes, deliver));
    }
  }
  return absl::OkStatus();
}

void ConnectorInput::Reset() {
  stateful_ = nullptr;
  max_payload_bytes_ = INT64_MAX;
  std::string().swap(partial_);  // An assignment would keep the capacity.
  remaining_body_bytes_ = 0;
}

FrameDecoder::Verdict ConnectorInput::Inspect(absl::string_view bytes, size_t seen_bytes) {
  if (!decoder_.keeps_state()) return CheckedVerdict(decoder_.Inspect(bytes, seen_bytes));
  if (stateful_ == nullptr) stateful_ = std::make_unique<ConnectionDecoder>(decoder_);
  return stateful_->Inspect(bytes, std::min<int64_t>(max_payload_bytes_, INT32_MAX));
}

absl::Status ConnectorInput::CheckAssembly(size_t seen_bytes) const {
  if (verdict_.payload_bytes > max_payload_bytes_) return NoFrame("its size is above the limit");
  if (verdict_.kind == FrameDecoder::Kind::kInvalid) return NoFrame(verdict_.reason);
  if (verdict_.kind == FrameDecoder::Kind::kNeedMore &&
      seen_bytes >= decoder_.max_undecided_bytes()) {
    return NoFrame("endless");
  }
  return absl::OkStatus();
}

absl::Status ConnectorInput::BeginFrame(absl::string_view& bytes, Deliver deliver) {
  verdict_ = Inspect(bytes, 0);
  if (verdict_.kind == FrameDecoder::Kind::kFrame && frame_bytes() <= bytes.size()) {
    return DeliverFrame(TakePrefix(bytes, frame_bytes()), nullptr, deliver);
  }
  GYRE_RETURN_IF_ERROR(CheckAssembly(bytes.size()));
  absl::StrAppend(&partial_, std::exchange(bytes, {}));
  return absl::OkStatus();
}

absl::Status ConnectorInput::ContinueFrame(absl::string_view& bytes, Deliver deliver) {
  if (verdict_.kind == FrameDecoder::Kind::kNeedMore) {
    const size_t seen_bytes = partial_.size();
    absl::StrAppend(&partial_, bytes.substr(0, decoder_.max_undecided_bytes() - seen_bytes));
    verdict_ = Inspect(partial_, seen_bytes);
    GYRE_RETURN_IF_ERROR(CheckAssembly(partial_.size()));
    const bool is_decided = verdict_.kind == FrameDecoder::Kind::kFrame;
    // The frames behind this one stay in `bytes`, and are delivered in place.
    if (is_decided) partial_.resize(std::clamp(frame_bytes(), seen_bytes, partial_.size()));
    bytes.remove_prefix(partial_.size() - seen_bytes);
    if (!is_decided) return absl::OkStatus();
  }
  if (partial_.size() < frame_bytes()) {
    absl::StrAppend(&partial_, TakePrefix(bytes, frame_bytes() - partial_.size()));
  }
  return partial_.size() < frame_bytes() ? absl::OkStatus() : DeliverAssembled(deliver);
}

absl::Status ConnectorInput::ContinueBody(absl::string_view& bytes, Deliver deliver) {
  const absl::string_view piece = TakePrefix(bytes, static_cast<size_t>(remaining_body_bytes_));
  remaining_body_bytes_ -= static_cast<int64_t>(piece.size());
  const Part part = {
      .bytes = piece, .is_body_piece = true, .remaining_body_bytes = remaining_body_bytes_};
  return deliver(part) ? absl::OkStatus() : absl::CancelledError();
}

absl::Status ConnectorInput::DeliverAssembled(Deliver deliver) {
  // The frame must outlast a Reset during its delivery.
  std::string frame = std::exchange(partial_, {});
  // A decoder may have looked beyond its frame to find the frame's end.
  const absl::string_view surplus = absl::string_view(frame).substr(frame_bytes());
  GYRE_RETURN_IF_ERROR(DeliverFrame(frame, surplus.empty() ? &frame : nullptr, deliver));
  if (!surplus.empty()) return Receive(surplus, deliver);
  if (frame.capacity() <= kept_frame_bytes_) {
    frame.clear();
    partial_ = std::move(frame);
  }
  return absl::OkStatus();
}

absl::Status ConnectorInput::DeliverFrame(absl::string_view frame, std::string* storage,
                                          Deliver deliver) {
  remaining_body_bytes_ = verdict_.body_bytes;
  if (stateful_ != nullptr) stateful_->EndFrame().ClearFields();
  const Part part = {
      .bytes = frame.substr(verdict_.skip_bytes, static_cast<size_t>(verdict_.payload_bytes)),
      .remaining_body_bytes = remaining_body_bytes_,
      .storage = storage};
  return deliver(part) ? absl::OkStatus() : absl::CancelledError();
}

}  // namespace gyre
