#include "engine/network/connection/network_receive.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "engine/base/limits.h"
#include "engine/base/round_up.h"
#include "engine/memory/large_ranges.h"
#include "engine/network/checked_verdict.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Pieces up to this size do not keep a whole receive buffer waiting, but are packed into
// blocks. These are in proportion to what waits: the budget counts that, and many
// connections with a few bytes each must not hold much more.
constexpr uint32_t kPackBytes = 4096;
constexpr int64_t kLeastBlockBytes = 256;
constexpr int64_t kMostBlockBytes = 16 * 1024;
static_assert(kPackBytes <= kMostBlockBytes);
// The first assembly buffer; it grows by this factor.
constexpr uint32_t kFirstAssemblyBytes = 4096;
constexpr uint32_t kGrowth = 4;
// An undecided frame gathers so much without being charged: little beside what a
// connection takes, and a length prefix that came in two pieces waits for nobody.
constexpr int64_t kFreeBytes = 64;
// An undecided frame takes at least this much at a time, and else as much again as it has. So the
// frames behind a small frame are not copied with it.
constexpr int64_t kLeastGatherBytes = 256;
// A larger undecided frame lies in a range of its claim's size, and so grows without moving.
constexpr int64_t kMostGatheredBytes = int64_t{64} * 1024;
// A head makes its claim at this size. Its charge then turns into bytes received ahead, of which a
// crowd of connections must not have many.
constexpr int64_t kMostHeadBytes = 1024;
// Behind a large frame, a frame above this size is received in place too. The connection's next
// large frame would otherwise meet a multishot receive, and be copied whole.
constexpr int64_t kMostCopiedBehindLargeBytes = int64_t{64} * 1024;

FrameDecoder::Verdict InspectStateless(const FrameDecoder& decoder, absl::string_view bytes,
                                       size_t seen_bytes, int64_t max_frame_bytes) {
  const FrameDecoder::Verdict verdict =
      CheckedVerdict(decoder.Inspect(bytes, seen_bytes), LargeRanges::kMaxRangeBytes);
  if (verdict.kind == FrameDecoder::Kind::kFrame && verdict.frame_bytes() > max_frame_bytes) {
    return FrameDecoder::Verdict::Invalid(kFrameTooLarge);
  }
  return verdict;
}

// Waiting bytes count by their size, but keep their whole block alive. The pools are bounded, and
// the heap is not.
void MaybeShrink(ReceivedPieces::Piece& piece, ReceiveMemory& memory) {
  if (piece.bytes.IsSmallPartOfHeapBlock()) piece = {memory.CopyOf(piece.bytes), 0};
}

}  // namespace

void NetworkReceive::Append(Buffer bytes, ReceiveMemory& memory) {
  const uint32_t size_bytes = bytes.size_bytes();
  if (size_bytes == 0) return;
  pending_bytes_ += size_bytes;
  if (!pending_.empty() && size_bytes <= kPackBytes) {
    if (pending_.back().spare_bytes < size_bytes) {
      const auto block_bytes = static_cast<uint32_t>(std::max<int64_t>(
          size_bytes, std::clamp(2 * pending_bytes_, kLeastBlockBytes, kMostBlockBytes)));
      Buffer block = memory.Allocate(block_bytes);
      block.Truncate(0);
      pending_.PushBack({std::move(block), block_bytes}, memory);
    }
    ReceivedPieces::Piece& tail = pending_.back();
    std::memcpy(tail.bytes.data() + tail.bytes.size_bytes(), bytes.data(), size_bytes);
    tail.bytes.Truncate(tail.bytes.size_bytes() + size_bytes);
    tail.spare_bytes -= size_bytes;
    return;
  }
  pending_.PushBack({std::move(bytes), 0}, memory);
  MaybeShrink(pending_.back(), memory);
}

void NetworkReceive::MaybeShrinkFront(ReceiveMemory& memory) {
  if (pending_bytes_ > 0) MaybeShrink(pending_.front(), memory);
}

bool NetworkReceive::MayHoldFrame(const FrameDecoder& decoder) const {
  if (!has_unseen()) return false;
  if (in_body()) return true;
  if (assembling_) return missing_bytes() == 0;
  // Asking a decoder that keeps state would advance it.
  if (decoder.keeps_state()) return true;
  const FrameDecoder::Verdict verdict = InspectStateless(decoder, front().view(), 0, INT64_MAX);
  switch (verdict.kind) {
    case FrameDecoder::Kind::kNeedMore:
      return front().size_bytes() < pending_bytes_;
    case FrameDecoder::Kind::kFrame:
      return verdict.frame_bytes() <= pending_bytes_;
    case FrameDecoder::Kind::kInvalid:
      return false;
  }
  return true;
}

void NetworkReceive::DropFront(uint32_t bytes) {
  pending_bytes_ -= bytes;
  pending_.front().bytes.RemovePrefix(bytes);
  if (front().empty()) pending_.PopFront();
}

void NetworkReceive::PushFront(Buffer bytes, ReceiveMemory& memory) {
  if (bytes.empty()) return;
  pending_bytes_ += bytes.size_bytes();
  pending_.PushFront({std::move(bytes), 0}, memory);
}

inline int64_t NetworkReceive::MostFrameBytes(const ReceiveMemory& memory) const {
  // A limit that was raised does not apply to a frame that has made its claim.
  return std::min<int64_t>(memory.max_frame_bytes,
                           has_claim() ? claimed_bytes_ : LargeRanges::kMaxRangeBytes);
}

inline FrameDecoder::Verdict NetworkReceive::Inspect(const FrameDecoder& decoder,
                                                     absl::string_view bytes, int64_t seen_bytes,
                                                     const ReceiveMemory& memory) {
  if (!decoder.keeps_state()) {
    return InspectStateless(decoder, bytes, static_cast<size_t>(seen_bytes),
                            memory.max_frame_bytes);
  }
  if (decoder_ == nullptr) decoder_ = std::make_unique<ConnectionDecoder>(decoder);
  return decoder_->Inspect(bytes, MostFrameBytes(memory));
}

inline NetworkReceive::Status NetworkReceive::TakeFront(const FrameDecoder::Verdict& verdict,
                                                        ReceiveMemory& memory, Frame* frame) {
  const int64_t charge_bytes = verdict.frame_bytes() + parse_bytes();
  if (!memory.TryCharge(charge_bytes, MemoryUse::kWhole)) return Refused();
  large_ = false;
  frame->payload = front().Slice(verdict.skip_bytes, static_cast<uint32_t>(verdict.payload_bytes));
  if (memory.lent_too_many()) frame->payload = memory.CopyOf(frame->payload);
  frame->charged_bytes = charge_bytes;
  frame->is_body_piece = in_body();
  frame->remaining_body_bytes = remaining_body_bytes_ = verdict.body_bytes;
  frame->parse = decoder_ == nullptr ? nullptr : &decoder_->EndFrame();
  DropFront(static_cast<uint32_t>(verdict.frame_bytes()));
  return Status::kFrame;
}

NetworkReceive::Status NetworkReceive::Next(const FrameDecoder& decoder, ReceiveMemory& memory,
                                            Frame* frame, const char** reason) {
  owed_bytes_ = 0;
  if (assembling_) return Assemble(decoder, memory, frame, reason);
  if (pending_bytes_ == 0) return Status::kNeedMore;
  const Buffer& bytes = front();
  const FrameDecoder::Verdict verdict =
      in_body() ? NextBodyPiece(memory.max_frame_bytes) : Inspect(decoder, bytes.view(), 0, memory);
  switch (verdict.kind) {
    case FrameDecoder::Kind::kInvalid:
      *reason = verdict.reason;
      return Status::kInvalid;
    case FrameDecoder::Kind::kNeedMore:
      // The bytes are gathered, so that a slow peer holds no receive buffer.
      assembling_ = true;
      large_ = false;
      claimed_bytes_ = 0;
      AwaitMore(bytes.size_bytes());
      break;
    case FrameDecoder::Kind::kFrame:
      if (verdict.frame_bytes() <= bytes.size_bytes()) return TakeFront(verdict, memory, frame);
      if (!TryStartAssembly(verdict, MostCopiedBytes(decoder, memory), memory)) return Refused();
      break;
  }
  return Assemble(decoder, memory, frame, reason);
}

FrameDecoder::Verdict NetworkReceive::NextBodyPiece(int64_t max_bytes) const {
  const auto piece_bytes =
      std::min<int64_t>({front().size_bytes(), remaining_body_bytes_, max_bytes, kSlabMaxBytes});
  return FrameDecoder::Verdict::Frame(0, piece_bytes).WithBody(remaining_body_bytes_ - piece_bytes);
}

NetworkReceive::Status NetworkReceive::Assemble(const FrameDecoder& decoder, ReceiveMemory& memory,
                                                Frame* frame, const char** reason) {
  Status status = decided_ ? Status::kFrame : Gather(decoder, memory, reason);
  if (status == Status::kFrame) status = FillAssembly(memory);
  if (status == Status::kFrame) TakeAssembly(frame);
  return status == Status::kNoMemory ? Refused() : status;
}

NetworkReceive::Status NetworkReceive::Refused() {
  const int64_t held_bytes = (HeldBytes() == 0 ? 0 : assembled_bytes_) + parse_bytes();
  owed_bytes_ =
      static_cast<int32_t>(std::clamp<int64_t>(held_bytes - charged_bytes_, 0, INT32_MAX));
  return Status::kNoMemory;
}

NetworkReceive::Status NetworkReceive::Gather(const FrameDecoder& decoder, ReceiveMemory& memory,
                                              const char** reason) {
  const int64_t max_undecided_bytes = decoder.max_undecided_bytes();
  const int64_t max_bytes = std::min(max_undecided_bytes, MostFrameBytes(memory));
  while (pending_bytes_ > 0) {
    // A large frame pays for each piece before it takes the next, and a small one pays at the end.
    if (large_ && !TryChargeUpTo(HeldBytes(), memory)) return Status::kNoMemory;
    if (assembled_bytes_ >= max_bytes) {
      *reason = max_bytes < max_undecided_bytes ? kFrameTooLarge : kFrameUndecided;
      return Status::kInvalid;
    }
    const int64_t step_bytes =
        std::max<int64_t>({total_bytes_ - assembled_bytes_, assembled_bytes_, kLeastGatherBytes});
    int64_t end =
        std::min(assembled_bytes_ + std::min<int64_t>(front().size_bytes(), step_bytes), max_bytes);
    // The bytes of later frames must not push this frame into a range.
    if (assembled_bytes_ < kMostGatheredBytes) end = std::min(end, kMostGatheredBytes);
    if (!TryMakeRoom(end, max_bytes, memory)) return Status::kNoMemory;
    std::memcpy(assembly_.data() + assembled_bytes_, front().data(),
                static_cast<size_t>(end - assembled_bytes_));
    FrameDecoder::Verdict verdict;
    if (end >= total_bytes_) {
      verdict =
          Inspect(decoder, {assembly_.data(), static_cast<size_t>(end)}, total_bytes_ - 1, memory);
      if (verdict.kind == FrameDecoder::Kind::kNeedMore) AwaitMore(end);
    }
    if (verdict.kind == FrameDecoder::Kind::kInvalid) {
      *reason = verdict.reason;
      return Status::kInvalid;
    }
    const bool is_decided = verdict.kind == FrameDecoder::Kind::kFrame;
    if (is_decided) end = std::clamp<int64_t>(verdict.frame_bytes(), assembled_bytes_, end);
    DropFront(static_cast<uint32_t>(end - assembled_bytes_));
    assembled_bytes_ = static_cast<int32_t>(end);
    if (is_decided) return Decide(verdict, memory);
  }
  // A parse would claim the largest request, which is too much for a frame that stays small.
  const bool stays_head = decoder_ != nullptr && max_undecided_bytes <= kMostGatheredBytes;
  if (!stays_head && total_bytes_ + parse_bytes() > kMostHeadBytes) Claim(max_bytes, memory);
  const int64_t held_bytes = std::min(HeldBytes(), MostFrameBytes(memory) - parse_bytes());
  if (!has_claim() && held_bytes + parse_bytes() > charged_bytes_) UnchargeDownTo(0, memory);
  return TryChargeUpTo(held_bytes, memory) ? Status::kNeedMore : Status::kNoMemory;
}

void NetworkReceive::AwaitMore(int64_t seen_bytes) {
  total_bytes_ =
      static_cast<int32_t>(decoder_ == nullptr ? seen_bytes + 1 : decoder_->wanted_bytes());
}

void NetworkReceive::Claim(int64_t max_bytes, ReceiveMemory& memory) {
  if (has_claim()) return;
  UnchargeDownTo(0, memory);
  // Only the largest request bounds a parse.
  claimed_bytes_ = static_cast<uint32_t>(decoder_ == nullptr ? max_bytes : MostFrameBytes(memory));
}

bool NetworkReceive::TryMakeRoom(int64_t needed_bytes, int64_t max_bytes, ReceiveMemory& memory) {
  if (!large_ && std::max<int64_t>(needed_bytes, total_bytes_) > kMostGatheredBytes) {
    Claim(max_bytes, memory);
    if (!TryMoveToRange(claimed_bytes_, memory)) return false;
  }
  if (large_) return memory.TryOpenLarge(assembly_, needed_bytes);
  if (needed_bytes > assembly_.size_bytes()) {
    const int64_t grown = std::max({2 * int64_t{assembly_.size_bytes()}, kFreeBytes, needed_bytes});
    Grow(static_cast<uint32_t>(std::min({grown, max_bytes, kMostGatheredBytes})), memory);
  }
  return true;
}

NetworkReceive::Status NetworkReceive::Decide(const FrameDecoder::Verdict& verdict,
                                              ReceiveMemory& memory) {
  const auto frame_bytes = static_cast<int32_t>(verdict.frame_bytes());
  if (frame_bytes < assembled_bytes_) {
    // The decoder has looked beyond its frame to find the frame's end.
    const Buffer surplus = assembly_.Slice(static_cast<uint32_t>(frame_bytes),
                                           static_cast<uint32_t>(assembled_bytes_ - frame_bytes));
    // A slice would keep the whole range after the frame's charge is gone.
    PushFront(large_ ? Buffer::CopyOf(surplus.view()) : surplus, memory);
    assembled_bytes_ = frame_bytes;
  }
  // The frame may keep its charge only if it needs no more than it has or has claimed.
  const int64_t needed_bytes = frame_bytes + parse_bytes();
  const bool is_covered = needed_bytes <= std::max<int64_t>(charged_bytes_, NeededBytes());
  UnchargeDownTo(is_covered ? needed_bytes : 0, memory);
  if (TryStartAssembly(verdict, kSlabMaxBytes, memory)) return Status::kFrame;
  // The decoder is asked again later, about the bytes that are gathered.
  UnchargeDownTo(0, memory);
  PushFront(assembly_.Slice(0, static_cast<uint32_t>(assembled_bytes_)), memory);
  assembly_.Reset();
  assembling_ = false;
  assembled_bytes_ = total_bytes_ = 0;
  return Status::kNoMemory;
}

int64_t NetworkReceive::MostCopiedBytes(const FrameDecoder& decoder,
                                        const ReceiveMemory& memory) const {
  // A late frame cannot be handed over while a receive writes into it.
  const bool stays_large = large_ && !decoder.hands_over_late_frames() && memory.has_spare_ranges();
  return stays_large ? kMostCopiedBehindLargeBytes : kSlabMaxBytes;
}

bool NetworkReceive::TryStartAssembly(const FrameDecoder::Verdict& verdict,
                                      int64_t most_copied_bytes, ReceiveMemory& memory) {
  const int64_t room_bytes = in_range() ? assembly_.size_bytes() : most_copied_bytes;
  if (verdict.frame_bytes() <= room_bytes) {
    large_ = in_range();
  } else if (!TryMoveToRange(verdict.frame_bytes(), memory)) {
    return false;
  }
  total_bytes_ = static_cast<int32_t>(verdict.frame_bytes());
  skip_bytes_ = verdict.skip_bytes;
  trailer_bytes_ = static_cast<uint16_t>(verdict.trailer_bytes);
  remaining_body_bytes_ = verdict.body_bytes;
  assembling_ = decided_ = true;
  return true;
}

NetworkReceive::Status NetworkReceive::FillAssembly(ReceiveMemory& memory) {
  const int64_t here_bytes = total_bytes_ - missing_bytes();
  const bool whole = here_bytes == total_bytes_;
  // Before anything is charged for them.
  if (large_ && !memory.TryOpenLarge(assembly_, here_bytes)) return Status::kNoMemory;
  if (whole) {
    // All of it is here. What it lacks is charged at once, so that nothing that counts as
    // whole ever waits.
    const int64_t lacking_bytes = uncharged_bytes();
    if (lacking_bytes > 0 && !memory.TryCharge(lacking_bytes, MemoryUse::kWhole)) {
      return Status::kNoMemory;
    }
    memory.MakeWhole(std::exchange(charged_bytes_, 0));
  } else if (!TryChargeUpTo(HeldBytes(), memory)) {
    return Status::kNoMemory;
  }
  while (assembled_bytes_ < total_bytes_) {
    if (pending_bytes_ == 0) return Status::kNeedMore;
    const auto take = static_cast<int32_t>(
        std::min<int64_t>(front().size_bytes(), total_bytes_ - assembled_bytes_));
    const int64_t needed_bytes = assembled_bytes_ + take;
    if (large_ && !whole && !TryChargeUpTo(InRange(needed_bytes), memory)) {
      return Status::kNoMemory;
    }
    if (!large_ && needed_bytes > assembly_.size_bytes()) {
      int64_t grown =
          std::max<int64_t>(int64_t{assembly_.size_bytes()} * kGrowth, kFirstAssemblyBytes);
      // Whatever is here already came: no more than the whole frame is ever taken.
      grown = whole ? total_bytes_ : std::min<int64_t>(std::max(grown, needed_bytes), total_bytes_);
      if (!whole && !TryChargeUpTo(grown, memory)) return Status::kNoMemory;
      Grow(static_cast<uint32_t>(grown), memory);
    }
    std::memcpy(assembly_.data() + assembled_bytes_, front().data(), static_cast<size_t>(take));
    assembled_bytes_ += take;
    memory.assembled_bytes += take;
    DropFront(static_cast<uint32_t>(take));
  }
  return Status::kFrame;
}

void NetworkReceive::TakeAssembly(Frame* frame) {
  frame->payload = assembly_.Slice(
      skip_bytes_, static_cast<uint32_t>(total_bytes_) - skip_bytes_ - trailer_bytes_);
  frame->is_body_piece = false;
  frame->remaining_body_bytes = remaining_body_bytes_;
  frame->charged_bytes = total_bytes_ + parse_bytes();
  frame->parse = decoder_ == nullptr ? nullptr : &decoder_->EndFrame();
  assembly_.Reset();
  assembling_ = decided_ = false;
  assembled_bytes_ = total_bytes_ = 0;
}

bool NetworkReceive::TakeUnfinished(Frame* frame, ReceiveMemory& memory) {
  if (!assembling_ || in_large_frame() || assembled_bytes_ == 0) return false;
  total_bytes_ = assembled_bytes_;
  skip_bytes_ = 0;
  trailer_bytes_ = 0;
  remaining_body_bytes_ = 0;
  TakeAssembly(frame);
  frame->charged_bytes = std::exchange(charged_bytes_, 0);
  memory.MakeWhole(frame->charged_bytes);
  return true;
}

void NetworkReceive::Grow(uint32_t capacity_bytes, ReceiveMemory& memory) {
  Buffer larger = memory.Allocate(capacity_bytes);
  std::copy_n(assembly_.data(), assembled_bytes_, larger.data());
  assembly_ = std::move(larger);
}

bool NetworkReceive::TryMoveToRange(int64_t size_bytes, ReceiveMemory& memory) {
  Buffer range = memory.TryAllocateLarge(static_cast<uint32_t>(size_bytes));
  if (range.empty() || !memory.TryOpenLarge(range, assembled_bytes_)) return false;
  std::copy_n(assembly_.data(), assembled_bytes_, range.data());
  assembly_ = std::move(range);
  large_ = true;
  return true;
}

int64_t NetworkReceive::NeededBytes() const {
  if (decided_) return total_bytes_ + parse_bytes();
  return has_claim() ? claimed_bytes_ : 0;
}

int64_t NetworkReceive::HeldBytes() const {
  if (assembly_.size_bytes() <= kFreeBytes) return 0;
  if (large_) return InRange(assembled_bytes_);
  return decided_ ? std::min<int64_t>(assembly_.size_bytes(), total_bytes_)
                  : assembly_.size_bytes();
}

int64_t NetworkReceive::InRange(int64_t bytes) const {
  return std::min(RoundUp(bytes, getpagesize()), NeededBytes() - parse_bytes());
}

bool NetworkReceive::TryChargeUpTo(int64_t bytes, ReceiveMemory& memory) {
  bytes += parse_bytes();
  if (bytes <= charged_bytes_) return true;
  if (!memory.TryCharge(bytes - charged_bytes_, MemoryUse::kPartial)) return false;
  charged_bytes_ = static_cast<int32_t>(bytes);
  return true;
}

void NetworkReceive::UnchargeDownTo(int64_t bytes, ReceiveMemory& memory) {
  if (bytes >= charged_bytes_) return;
  memory.Uncharge(std::exchange(charged_bytes_, static_cast<int32_t>(bytes)) - bytes,
                  MemoryUse::kPartial);
}

NetworkReceive::Target NetworkReceive::direct_target(size_t max_bytes) const {
  return Target{assembly_.data() + assembled_bytes_,
                std::min(max_bytes, static_cast<size_t>(total_bytes_ - assembled_bytes_))};
}

int64_t NetworkReceive::TryChargeDirect(int64_t max_bytes, ReceiveMemory& memory) {
  const int64_t end = std::min<int64_t>(assembled_bytes_ + max_bytes, total_bytes_);
  if (!memory.TryOpenLarge(assembly_, end)) return 0;
  if (TryChargeUpTo(InRange(end), memory)) return end - assembled_bytes_;
  // The rest of the last page is charged already.
  return std::max<int64_t>(0, charged_bytes_ - parse_bytes() - assembled_bytes_);
}

void NetworkReceive::OnDirectDone(int64_t bytes, ReceiveMemory& memory) {
  assembled_bytes_ += static_cast<int32_t>(bytes);
  UnchargeDownTo(InRange(assembled_bytes_) + parse_bytes(), memory);
}

void NetworkReceive::MoveTo(NetworkReceive* to, ReceiveMemory& memory) {
  DCHECK(to->pending_.empty() && !to->assembling_);
  Buffer block;
  uint32_t room_bytes = 0;
  int64_t left_bytes = pending_bytes_;
  for (; !pending_.empty(); pending_.PopFront()) {
    absl::string_view bytes = front().view();
    while (!bytes.empty()) {
      if (room_bytes == 0) {
        if (block.block() != nullptr) to->pending_.PushBack({std::move(block), 0}, memory);
        room_bytes = static_cast<uint32_t>(std::min<int64_t>(left_bytes, kSlabMaxBytes));
        block = memory.Allocate(room_bytes);
        block.Truncate(0);
      }
      const auto take = static_cast<uint32_t>(std::min<size_t>(bytes.size(), room_bytes));
      std::memcpy(block.data() + block.size_bytes(), bytes.data(), take);
      block.Truncate(block.size_bytes() + take);
      room_bytes -= take;
      left_bytes -= take;
      bytes.remove_prefix(take);
    }
  }
  if (block.block() != nullptr) to->pending_.PushBack({std::move(block), 0}, memory);
  to->pending_bytes_ = pending_bytes_;
  to->remaining_body_bytes_ = remaining_body_bytes_;
  to->assembly_ = std::move(assembly_);
  to->assembled_bytes_ = assembled_bytes_;
  to->total_bytes_ = total_bytes_;
  to->charged_bytes_ = charged_bytes_;
  to->owed_bytes_ = owed_bytes_;
  to->decoder_ = std::move(decoder_);
  if (decided_) to->skip_bytes_ = skip_bytes_;
  if (undecided()) to->claimed_bytes_ = claimed_bytes_;
  to->trailer_bytes_ = trailer_bytes_;
  to->assembling_ = assembling_;
  to->decided_ = decided_;
  to->large_ = large_;
  charged_bytes_ = 0;
  Clear(memory);
}

void NetworkReceive::Clear(ReceiveMemory& memory) {
  UnchargeDownTo(0, memory);
  pending_.Clear();
  pending_bytes_ = 0;
  remaining_body_bytes_ = 0;
  decoder_.reset();
  assembly_.Reset();
  assembling_ = decided_ = large_ = false;
  assembled_bytes_ = total_bytes_ = owed_bytes_ = 0;
}

}  // namespace gyre
