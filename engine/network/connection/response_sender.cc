#include "engine/network/connection/response_sender.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/status/status.h"
#include "glog/logging.h"

namespace gyre {
namespace {

using SendOperation = ConnectionSlot::SendOperation;

// One send's bound, after which other connections get their turn.
constexpr int64_t kSendMaxBytes = 1 << 20;
// One read through the ring, where a file is copied.
constexpr int64_t kReadMaxBytes = 64 * 1024;
constexpr int64_t kLongChunkQuanta = 4;

constexpr char kSendFailed[] = "sending failed";
constexpr char kFileEnded[] = "a file that was to be sent ended early";
constexpr char kFileFailed[] = "a file that was to be sent could not be read";

bool IsPeerGone(int error) {
  return error == EPIPE || error == ECONNRESET || error == ETIMEDOUT || error == ENOTCONN;
}

void SetIdle(ConnectionSlot& slot) {
  slot.sending = SendOperation::kNone;
  slot.connection.OnSendIdle();
  slot.turn_bytes = 0;
}

}  // namespace

ResponseSender::ResponseSender(Host& host, uring::Ring& ring, SlabPool& slab,
                               const ProcessorOptions& options, NetworkMetrics& metrics)
    : host_(host),
      ring_(ring),
      buffers_(&slab),
      options_(options),
      metrics_(metrics),
      copier_(buffers_, options.connection, metrics),
      zero_copy_(ring, slab, options, metrics),
      gatherer_(options),
      pipes_(std::make_unique<uring::SplicePipePool>(
          ring, static_cast<size_t>(std::max(1, options.splice_pipe_count)),
          options.splice_pipe_bytes)) {}

// Stop is too early for the pipes of abandoned connections: a splice that waits for a worker names
// its pipe by a number, which must not come to mean another pipe.
ResponseSender::~ResponseSender() {
  transfers_.ForEach([this](const Transfer& transfer) {
    if (transfer.has_pipe) ring_.ClosePipe(transfer.pipe);
  });
}

void ResponseSender::Continue(ConnectionSlot& slot, std::optional<uint32_t> turn) {
  if (slot.stream != nullptr && !ContinueStream(slot)) return;
  while (ConnectionRequest* request = slot.output.front()) {
    if (request->response_kind() == ResponseKind::kCloseConnection) return OnCloseResponse(slot);
    if (slot.output.front_done()) {
      host_.OnFrontSent(slot);
      turn.reset();  // The next response may have become ready during this turn.
      continue;
    }
    if (slot.connection.MovesWithPushes()) return;
    DCHECK(slot.stream == nullptr || slot.stream->offloaded);
    const bool is_buffer = std::holds_alternative<Buffer>(slot.output.front_part());
    if (!(is_buffer ? SendBuffers(slot) : ContinueSlice(slot, turn))) return;
  }
  ReleaseTransfer(slot);
}

void ResponseSender::OnCloseResponse(ConnectionSlot& slot) {
  if (!slot.connection.owes_goodbye()) return host_.OnCloseResponse(slot);
  // The response stays at the front until the goodbye has left.
  slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  EndStream(slot);
}

void ResponseSender::EndStream(ConnectionSlot& slot) {
  slot.stream->protocol->End();
  slot.connection.OnStreamEnded();
  slot.connection.SetStreamOutput(true);
}

bool ResponseSender::ContinueStream(ConnectionSlot& slot) {
  SlotStream& stream = *slot.stream;
  Stream& protocol = *stream.protocol;
  while (FlushStream(slot)) {
    if (slot.output.front() == nullptr) return true;
    if (protocol.state() == Stream::State::kFailed) {
      slot.connection.Abort(CloseReason::kRefused);
      return false;
    }
    if (stream.offloaded) return true;
    // Only a connection that sends a large slice gains from the kernel's encoding.
    const int64_t max_slice_bytes =
        protocol.may_offload() ? options_.connection.file_copy_max_bytes : INT64_MAX;
    const StreamGatherer::Piece piece =
        gatherer_.Gather(slot.output, max_slice_bytes, [&] { host_.OnFrontSent(slot); });
    const ConnectionRequest* const front = slot.output.front();
    if (!piece.bytes.empty()) {
      metrics_.file_bytes_copied.Add(piece.file_bytes);
      stream.unsent = protocol.Encode(piece.bytes.view());
      slot.connection.SetStreamOutput(true);
      if (protocol.state() == Stream::State::kFailed) Fail(slot, protocol.failure());
    } else if (front == nullptr || front->response_kind() == ResponseKind::kCloseConnection) {
      return true;
    } else if (protocol.may_offload()) {
      stream.offloaded = protocol.TryOffload(ring_, slot.fd);
    } else {
      StartRead(slot);
      return false;
    }
  }
  return false;
}

bool ResponseSender::FlushStream(ConnectionSlot& slot) {
  Connection& connection = slot.connection;
  if (connection.in_handshake_step() || connection.MovesWithPushes()) return false;
  SlotStream& stream = *slot.stream;
  if (stream.unsent.empty() && !stream.protocol->has_output()) {
    connection.SetStreamOutput(false);
    return true;
  }
  if (stream.offloaded) {
    const IoResult sent = stream.protocol->SendOutput(ring_, slot.fd);
    // A full socket leaves a record with the kernel's TLS layer, where a shutdown would lose it.
    if (sent.ok() || sent.would_block()) {
      WaitWritable(slot);
    } else {
      Fail(slot, nullptr);
    }
    return false;
  }
  if (stream.unsent.empty()) stream.unsent = stream.protocol->Encode({});
  if (stream.piece_bytes == 0) CountPiece(stream, stream.unsent.size_bytes());
  SetBusy(slot, SendOperation::kSend);
  connection.OnOperationSubmitted();
  const int64_t bytes = slot.lead.Limit(stream.unsent.size_bytes());
  slot.send_bytes = static_cast<int32_t>(bytes);
  ring_.Send(slot.TokenFor(uring::OpKind::kSend, Operation::kSend), slot.fd, stream.unsent.data(),
             static_cast<size_t>(bytes), slot.lead.OnSend(bytes, /*more_follows=*/false));
  return false;
}

void ResponseSender::OnSendDone(ConnectionSlot& slot, int32_t bytes) {
  metrics_.bytes_sent.Add(bytes);
  slot.traffic.sent_bytes += bytes;
  if (slot.stream == nullptr) return slot.output.Advance(bytes);
  Buffer& unsent = slot.stream->unsent;
  unsent.RemovePrefix(static_cast<uint32_t>(bytes));
  if (!unsent.empty()) return;
  unsent.Reset();
  CountPiece(*slot.stream, 0);
}

void ResponseSender::CountPiece(SlotStream& stream, int64_t bytes) {
  gatherer_.CountInFlight(bytes - std::exchange(stream.piece_bytes, bytes));
}

bool ResponseSender::CopyParts() const {
  return options_.connection.file_transfer == FileTransfer::kAuto ||
         options_.connection.file_transfer == FileTransfer::kCopy;
}

bool ResponseSender::SendBuffers(ConnectionSlot& slot) {
  if (CopyParts() && !copier_.CopySmallSlices(slot.output, slot.output.part_index() + 1)) {
    Fail(slot, kFileEnded);
    return false;
  }
  iovec parts[kGatherParts];
  int64_t bytes = 0;
  bool more_follows = false;
  const int count = slot.output.Gather(parts, kGatherParts, slot.lead.Limit(kSendMaxBytes), &bytes,
                                       &more_follows);
  // Kernel TLS refuses zero copy and some flags of the ring's sends.
  if (slot.stream != nullptr) return SendNow(slot, parts, count);
  StartSend(slot, parts, count, bytes, slot.lead.OnSend(bytes, more_follows));
  return false;
}

bool ResponseSender::SendNow(ConnectionSlot& slot, iovec* parts, int count) {
  if (YieldsTurn(slot)) return false;
  msghdr message = {};
  message.msg_iov = parts;
  message.msg_iovlen = static_cast<size_t>(count);
  const IoResult sent = ring_.SendMessageNow(slot.fd, message);
  if (!sent.ok() && !sent.would_block()) {
    Fail(slot, IsPeerGone(sent.error()) ? nullptr : kSendFailed);
    return false;
  }
  slot.lead.OnSend(sent.bytes(), /*more_follows=*/false);
  // After a short send, the next call finds the socket full.
  OnSentInline(slot, sent.bytes());
  if (sent.would_block()) WaitWritable(slot);
  return sent.ok();
}

bool ResponseSender::YieldsTurn(ConnectionSlot& slot) {
  if (slot.turn_bytes < options_.connection.send_quantum_bytes) return false;
  SetBusy(slot, SendOperation::kTurn);
  host_.OnQuantumUsed(slot);
  return true;
}

int64_t ResponseSender::TakeQuantum(const ConnectionSlot& slot) {
  const int64_t bytes = options_.connection.send_quantum_bytes;
  if (bytes >= kSendMaxBytes) return bytes;
  // Encoding takes long, and makes the cost of a call negligible.
  if (slot.stream != nullptr || !std::exchange(allows_long_chunk_, false)) return bytes;
  return std::min(kLongChunkQuanta * bytes, kSendMaxBytes);
}

void ResponseSender::StartSend(ConnectionSlot& slot, iovec* parts, int count, int64_t bytes,
                               bool more_follows) {
  const msghdr* message = nullptr;
  if (count > 1) {
    Transfer& transfer = TransferOf(slot);
    std::copy_n(parts, count, transfer.parts);
    transfer.message = {};
    transfer.message.msg_iov = transfer.parts;
    transfer.message.msg_iovlen = static_cast<size_t>(count);
    message = &transfer.message;
  }
  slot.connection.OnOperationSubmitted();
  if (zero_copy_.ShouldUse(slot, parts, count, bytes)) {
    SetBusy(slot, SendOperation::kZeroCopy);
    return zero_copy_.Start(slot, parts, count, bytes, message, more_follows);
  }
  SetBusy(slot, SendOperation::kSend);
  slot.send_bytes = static_cast<int32_t>(bytes);
  const uring::Token token = slot.TokenFor(uring::OpKind::kSend, Operation::kSend);
  if (message != nullptr) return ring_.SendMessage(token, slot.fd, message, more_follows);
  ring_.Send(token, slot.fd, static_cast<const char*>(parts[0].iov_base), parts[0].iov_len,
             more_follows);
}

bool ResponseSender::ContinueSlice(ConnectionSlot& slot, std::optional<uint32_t> turn) {
  if (slot.transfer != nullptr && slot.transfer->pipe_bytes > 0) return DrainPipe(slot);
  const FileSlice& slice = std::get<FileSlice>(slot.output.front_part());
  const int64_t position = slice.position + slot.output.part_offset();
  const int64_t left_bytes = slice.size_bytes - slot.output.part_offset();
  if (YieldsTurn(slot)) return false;
  const int64_t chunk_bytes = std::min(left_bytes, TakeQuantum(slot) - slot.turn_bytes);
  const bool is_small =
      slice.size_bytes <= options_.connection.file_copy_max_bytes && slot.output.part_offset() == 0;
  if (is_small && CopyParts()) return CopySmallSlice(slot, position, chunk_bytes);
  int64_t hot_bytes = 0;
  switch (options_.connection.file_transfer) {
    case FileTransfer::kCopy:
      StartRead(slot, slice, position, chunk_bytes);
      return false;
    case FileTransfer::kSendfile:
      hot_bytes = chunk_bytes;
      break;
    case FileTransfer::kSplice:
      break;
    case FileTransfer::kAuto:
      hot_bytes = resident_.Find(*slice.file, position, chunk_bytes, turn);
      break;
  }
  if (hot_bytes == 0) return StartSplice(slot, slice, position, left_bytes);
  return Sendfile(slot, slice, position, slot.lead.Limit(hot_bytes));
}

bool ResponseSender::CopySmallSlice(ConnectionSlot& slot, int64_t position, int64_t chunk_bytes) {
  if (!copier_.CopySmallSlices(slot.output, slot.output.part_index())) {
    Fail(slot, kFileEnded);
    return false;
  }
  if (std::holds_alternative<Buffer>(slot.output.front_part())) return true;
  // Not all of it is in the page cache.
  StartRead(slot, std::get<FileSlice>(slot.output.front_part()), position, chunk_bytes);
  return false;
}

bool ResponseSender::Sendfile(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                              int64_t chunk_bytes) {
  const int64_t left_bytes = slice.size_bytes - slot.output.part_offset();
  const bool more_follows =
      slot.lead.OnSend(chunk_bytes, chunk_bytes < left_bytes || slot.output.more_after_part());
  const IoResult sent = ring_.SendFileNow(slot.fd, *slice.file, position,
                                          static_cast<size_t>(chunk_bytes), more_follows);
  if (sent.bytes() == 0) return OnNothingSent(slot, sent, kFileEnded);
  metrics_.file_bytes_sendfile.Add(sent.bytes());
  OnSentInline(slot, sent.bytes());
  if (sent.bytes() < chunk_bytes) {
    // The socket is full (or the file ended, which the next call tells).
    OnShortSend(slot);
    return false;
  }
  return true;
}

bool ResponseSender::OnNothingSent(ConnectionSlot& slot, const IoResult& sent,
                                   const char* if_none) {
  if (sent.error() == EINTR) return true;
  if (sent.would_block()) {
    OnShortSend(slot);
  } else if (sent.ok()) {
    Fail(slot, if_none);
  } else {
    Fail(slot, IsPeerGone(sent.error()) ? nullptr : kFileFailed);
  }
  return false;
}

void ResponseSender::OnSentInline(ConnectionSlot& slot, int64_t bytes) {
  metrics_.bytes_sent.Add(bytes);
  slot.traffic.sent_bytes += bytes;
  slot.turn_bytes = static_cast<uint32_t>(std::min<int64_t>(slot.turn_bytes + bytes, UINT32_MAX));
  slot.output.Advance(bytes);
}

bool ResponseSender::StartSplice(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                                 int64_t left_bytes) {
  const uring::SplicePipePool::Lease lease = pipes_->TryLease(slot.index);
  if (lease.outcome != uring::SplicePipePool::LeaseOutcome::kLeased) {
    // Standing in line would let slow readers, whose pipes drain slowly, hold up
    // everybody's cold reads.
    if (lease.outcome == uring::SplicePipePool::LeaseOutcome::kQueued) pipes_->Forget(slot.index);
    metrics_.file_pipes_exhausted.Increment();
    StartRead(slot, slice, position, left_bytes);
    return false;
  }
  Transfer& transfer = TransferOf(slot);
  transfer.pipe = lease.pipe;
  transfer.has_pipe = true;
  const size_t chunk_bytes =
      std::min(static_cast<size_t>(left_bytes), lease.pipe.capacity_bytes > 0
                                                    ? lease.pipe.capacity_bytes
                                                    : size_t{options_.splice_pipe_bytes});
  SetBusy(slot, SendOperation::kSplice);
  slot.connection.OnOperationSubmitted();
  ring_.SpliceFileToPipe(slot.TokenFor(uring::OpKind::kSplice, Operation::kSplice), *slice.file,
                         position, transfer.pipe, chunk_bytes);
  return false;
}

bool ResponseSender::DrainPipe(ConnectionSlot& slot) {
  Transfer& transfer = *slot.transfer;
  const FileSlice& slice = std::get<FileSlice>(slot.output.front_part());
  const int64_t bytes = slot.lead.Limit(transfer.pipe_bytes);
  const bool more_follows = slot.lead.OnSend(
      bytes, slot.output.part_offset() + bytes < slice.size_bytes || slot.output.more_after_part());
  const IoResult sent =
      ring_.SplicePipeToSocketNow(transfer.pipe, slot.fd, static_cast<size_t>(bytes), more_follows);
  if (sent.bytes() == 0) return OnNothingSent(slot, sent, kFileFailed);
  metrics_.file_bytes_spliced.Add(sent.bytes());
  transfer.pipe_bytes -= static_cast<uint32_t>(sent.bytes());
  OnSentInline(slot, sent.bytes());
  if (sent.bytes() < bytes) {
    OnShortSend(slot);
    return false;
  }
  if (transfer.pipe_bytes == 0) ReleasePipe(transfer);
  return true;
}

void ResponseSender::StartRead(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                               int64_t chunk_bytes) {
  const auto size_bytes = static_cast<uint32_t>(std::min(chunk_bytes, kReadMaxBytes));
  Transfer& transfer = TransferOf(slot);
  transfer.read = buffers_.Allocate(size_bytes);
  transfer.read_part = {transfer.read.data(), size_bytes};
  SetBusy(slot, SendOperation::kFileRead);
  slot.connection.OnOperationSubmitted();
  ring_.ReadFile(slot.TokenFor(uring::OpKind::kFile, Operation::kFileRead), *slice.file, position,
                 &transfer.read_part, 1);
}

void ResponseSender::StartRead(ConnectionSlot& slot) {
  const FileSlice& slice = std::get<FileSlice>(slot.output.front_part());
  const int64_t offset = slot.output.part_offset();
  StartRead(slot, slice, slice.position + offset, slice.size_bytes - offset);
}

IoResult ResponseSender::ReadHere(ConnectionSlot& slot) {
  const FileSlice& slice = std::get<FileSlice>(slot.output.front_part());
  const iovec& part = slot.transfer->read_part;
  return slice.file->ReadAt(slice.position + slot.output.part_offset(), part.iov_base,
                            part.iov_len);
}

void ResponseSender::OnCompletion(ConnectionSlot& slot, Operation operation,
                                  const uring::Completion& completion,
                                  std::optional<uint32_t> turn) {
  SetIdle(slot);
  const IoResult result = completion.result;
  switch (operation) {
    case Operation::kSend:
      // A stream's send may belong to responses that have left the queue.
      if (slot.stream != nullptr) turn.reset();
      return OnSendCompletion(slot, result, result.bytes() < slot.send_bytes, turn);
    case Operation::kWritable:
      return OnWritable(slot, result);
    case Operation::kSplice:
      if (result.bytes() > 0) slot.transfer->pipe_bytes = static_cast<uint32_t>(result.bytes());
      if (slot.connection.shutdown_done()) return;
      if (result.bytes() > 0) return Continue(slot);
      ReleasePipe(*slot.transfer);
      if (result.error() == EINTR) return Continue(slot);
      // Most file systems read without a worker, which a splice always needs.
      if (uring::NotBegun(result)) return StartRead(slot);
      return Fail(slot, result.ok() ? kFileEnded : kFileFailed);
    case Operation::kFileRead: {
      if (slot.connection.shutdown_done()) return;
      if (result.error() == EINTR) return Continue(slot);
      const IoResult read = uring::NotBegun(result) ? ReadHere(slot) : result;
      if (read.bytes() == 0) return Fail(slot, read.ok() ? kFileEnded : kFileFailed);
      Buffer bytes = std::move(slot.transfer->read);
      bytes.Truncate(static_cast<uint32_t>(read.bytes()));
      metrics_.file_bytes_copied.Add(read.bytes());
      slot.output.InsertBeforeSlice(std::move(bytes));
      return Continue(slot);
    }
    case Operation::kReceive:
    case Operation::kReceiveDirect:
    case Operation::kReadable:
    case Operation::kHangup:
      DCHECK(false);
      return;
  }
}

ConnectionSlot* ResponseSender::OnZeroCopy(const uring::Completion& completion) {
  ConnectionSlot* const slot = zero_copy_.SlotOf(completion);
  if (slot == nullptr) {
    LOG(DFATAL) << "zero-copy completion of a send that is not in use";
    return nullptr;
  }
  if (completion.notification) {
    zero_copy_.OnNotification(completion);
    return slot;
  }
  slot->connection.OnOperationRetired();
  const bool is_short = zero_copy_.IsShort(completion);
  const bool is_refused = zero_copy_.OnSent(completion);
  SetIdle(*slot);
  OnSendCompletion(*slot, is_refused ? IoResult::Error(EINTR) : completion.result, is_short,
                   std::nullopt);
  return slot;
}

void ResponseSender::OnSendCompletion(ConnectionSlot& slot, IoResult result, bool is_short,
                                      std::optional<uint32_t> turn) {
  OnSendDone(slot, result.bytes());
  if (slot.connection.shutdown_done()) return;
  if (uring::NotBegun(result) || (result.ok() && is_short)) {
    // The wait may be long, and the responses that have left must not hold their memory, notices
    // and places in flight meanwhile. A stream finishes its responses when it encodes them.
    while (slot.stream == nullptr && slot.output.front_done()) host_.OnFrontSent(slot);
    return WaitWritable(slot);
  }
  if (!result.ok() && result.error() != EINTR) {
    return Fail(slot, IsPeerGone(result.error()) ? nullptr : kSendFailed);
  }
  Continue(slot, turn);
}

void ResponseSender::OnWritable(ConnectionSlot& slot, IoResult polled) {
  if (slot.connection.shutdown_done()) return;
  if (uring::OnlyPeerFinished(polled)) {
    if (!slot.connection.detached()) ring_.PollWritable(BeginWait(slot), slot.fd);
  } else if (polled.ok() || uring::NotBegun(polled)) {
    Continue(slot);
  } else {
    Fail(slot, "the kernel has no memory to wait for room in the socket");
  }
}

void ResponseSender::OnShortSend(ConnectionSlot& slot) {
  metrics_.file_sends_short.Increment();
  WaitWritable(slot);
}

void ResponseSender::WaitWritable(ConnectionSlot& slot) {
  if (slot.connection.detached()) return;
  slot.unacknowledged_bytes = static_cast<int32_t>(ring_.UnacknowledgedBytes(slot.fd));
  ring_.Poll(BeginWait(slot), slot.fd, POLLOUT);
}

uring::Token ResponseSender::BeginWait(ConnectionSlot& slot) {
  SetBusy(slot, SendOperation::kWritable);
  slot.connection.OnOperationSubmitted();
  return slot.TokenFor(uring::OpKind::kPoll, Operation::kWritable);
}

int64_t ResponseSender::MeasureTakenBytes(ConnectionSlot& slot) {
  if (slot.sending != SendOperation::kWritable) return 0;
  const auto left_bytes = static_cast<int32_t>(ring_.UnacknowledgedBytes(slot.fd));
  return std::max(0, std::exchange(slot.unacknowledged_bytes, left_bytes) - left_bytes);
}

void ResponseSender::SetBusy(ConnectionSlot& slot, SendOperation operation) {
  DCHECK(slot.sending == SendOperation::kNone);
  slot.sending = operation;
  slot.connection.OnSendBusy();
}

void ResponseSender::Fail(ConnectionSlot& slot, const char* reason) {
  host_.OnSendFailed(slot, reason);
}

Transfer& ResponseSender::TransferOf(ConnectionSlot& slot) {
  if (slot.transfer == nullptr) slot.transfer = transfers_.Acquire();
  return *slot.transfer;
}

void ResponseSender::ReleasePipe(Transfer& transfer) {
  if (!transfer.has_pipe) return;
  transfer.has_pipe = false;
  if (std::exchange(transfer.pipe_bytes, 0) > 0) {
    pipes_->Discard(transfer.pipe);
  } else {
    pipes_->Return(transfer.pipe);
  }
}

void ResponseSender::ReleaseTransfer(ConnectionSlot& slot) {
  if (slot.transfer == nullptr) return;
  ReleasePipe(*slot.transfer);
  slot.transfer->read.Reset();
  transfers_.Release(std::exchange(slot.transfer, nullptr));
}

void ResponseSender::Abandon(ConnectionSlot& slot) {
  ReleaseTransfer(slot);
  if (slot.stream != nullptr) CountPiece(*slot.stream, 0);
}

}  // namespace gyre
