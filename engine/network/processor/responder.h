// Follows each request from the handler's answer to the end: puts the answer in order, has the
// ResponseSender send it, records the request's times and recycles the request.
//
// Threads: owner (the processor).
// Owns: the requests, the send buffer, the sender, the push sender, and the line of connections
// that used up their send quantum.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RESPONDER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RESPONDER_H_

#include <cstdint>
#include <memory>

#include "absl/strings/string_view.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/object_pool.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/memory/slab_pool.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/push_sender.h"
#include "engine/network/connection/response_sender.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/receive_delays.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/request_metrics.h"
#include "engine/network/request/request_run.h"
#include "engine/network/request/send_buffer.h"
#include "engine/network/request/slow_request_log.h"
#include "engine/network/server_options.h"
#include "engine/uring/completion.h"
#include "engine/uring/ring.h"

namespace gyre {

class Responder final : private ResponseSender::Host, private PushSender::Host {
 public:
  Responder(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring, ConnectionTable& table,
            const ProcessorOptions& options, const Connection::Limits& limits,
            ResponseMemory& response_memory, CloseLog& close_log, RequestMetrics& request_metrics,
            NetworkMetrics& metrics, SlabPool& slab, ResponseSink& sink,
            ConnectionNotices* notices);

  // The constructor keeps its released form. Without this call, no answer delays a next request.
  void set_receive_delays(ReceiveDelays& delays) { delays_ = &delays; }

  // Null: the handler only answers.
  PushSender* push_sender() const { return push_sender_.get(); }
  PushSender* courier() const { return push_sender(); }  // the released name

  // --- requests ------------------------------------------------------------------
  ConnectionRequest* AcquireRequest() {
    ConnectionRequest* const request = requests_.Acquire();
    request->set_answer_buffers(&answer_buffers_);
    return request;
  }
  void ReleaseRequest(ConnectionRequest* request);
  // `taken_ns`: when the answer left the mailbox. The turn may have begun long before.
  void OnResponse(ConnectionRequest* request, int64_t taken_ns);
  void OnRunStarted(ConnectionRequest* first);
  // Ends a run that no handler has seen, as if each request had an empty answer.
  void DropRun(ConnectionSlot& slot, ConnectionRequest* first);
  int64_t requests_awaiting_answer() const;

  // --- answers in the send buffer --------------------------------------------------
  SendBuffer& send_buffer() { return send_buffer_; }
  // Ends the request, whose object is then free for the next frame.
  void OnAnswerInSendBuffer(ConnectionSlot& slot, const ConnectionRequest& request) {
    NoteClientId(slot, request);
    if (request_metrics_.enabled()) CountInSendBuffer(request);
  }
  // Makes the send buffer the answer of `carrier`, which is in flight. The handler took the time
  // from `begin_ns` to `end_ns` for all these answers.
  void OnSendBuffer(ConnectionRequest* carrier, int64_t begin_ns, int64_t end_ns);

  // --- sending -------------------------------------------------------------------
  void Send(ConnectionSlot& slot) {
    const int64_t sent_bytes = slot.traffic.sent_bytes;
    sender_.Continue(slot);
    AfterStep(slot, sent_bytes);
  }
  void OnCompletion(ConnectionSlot& slot, const uring::Completion& completion) {
    const int64_t sent_bytes = slot.traffic.sent_bytes;
    sender_.OnCompletion(slot, ConnectionTable::OperationOf(completion.token), completion,
                         turn_.number);
    AfterStep(slot, sent_bytes);
  }
  // Counts the bytes that a peer has taken out of a full socket as progress. Call before judging
  // the connection as idle or slow.
  void MeasureReader(ConnectionSlot& slot);
  // The same for all connections that hold answers, unless the last look was recent.
  void MaybeMeasureReaders();
  // Returns the connection to advance, or null.
  ConnectionSlot* OnZeroCopy(const uring::Completion& completion);
  // Sends a short text to a plain connection that is being refused and has no other output.
  void SendLastWords(ConnectionSlot& slot, absl::string_view text);
  void DropResponses(ConnectionSlot& slot);
  void CancelSending(ConnectionSlot& slot);
  bool has_turns() const { return !turns_.empty(); }
  bool has_one_turn() { return has_turns() && turns_.front() == turns_.back(); }
  // Gives another quantum to each connection that is in line now. Requires has_turns().
  void ServeTurns();

  // As in ResponseSender.
  void set_allows_long_chunk(bool allows) { sender_.set_allows_long_chunk(allows); }
  void OnSlabRegistered() { sender_.OnSlabRegistered(); }
  int64_t zero_copy_excess_bytes() const { return sender_.zero_copy_excess_bytes(); }
  void Abandon(ConnectionSlot& slot) { sender_.Abandon(slot); }
  void Stop() { sender_.Stop(); }

 private:
  // ResponseSender::Host.
  void OnFrontSent(ConnectionSlot& slot) override;
  void OnCloseResponse(ConnectionSlot& slot) override;
  void OnSendFailed(ConnectionSlot& slot, const char* reason) override;
  void OnQuantumUsed(ConnectionSlot& slot) override;
  // PushSender::Host.
  void OnOutputReady(ConnectionSlot& slot, ConnectionRequest* output) override;
  void OnParcelResized(ConnectionSlot& slot, ConnectionRequest* batch, int64_t bytes) override;
  void OnOverflow(ConnectionSlot& slot) override;
  void OnDelivered(ConnectionSlot& slot) override;

  void Finish(ConnectionSlot& slot, ConnectionRequest* request, bool sent);
  void RecordTimes(ConnectionSlot& slot, ConnectionRequest* request);
  void CountInSendBuffer(const ConnectionRequest& request);
  static void NoteClientId(ConnectionSlot& slot, const ConnectionRequest& request) {
    // A request without a client id leaves the session's cache line untouched.
    if (!request.client_id.view().empty()) slot.session.client_id = request.client_id;
  }
  // `sent_bytes`: the connection's count before the step.
  void AfterStep(ConnectionSlot& slot, int64_t sent_bytes) {
    if (slot.traffic.sent_bytes != sent_bytes) slot.last_progress_ns = turn_.now_ns;
    response_memory_.CountSent(slot);
  }

  ConnectionDriver& driver_;
  const Turn& turn_;
  uring::Ring& ring_;
  ConnectionTable& table_;
  const ProcessorOptions& options_;
  const Connection::Limits& limits_;
  ResponseMemory& response_memory_;
  CloseLog& close_log_;
  RequestMetrics& request_metrics_;
  NetworkMetrics& metrics_;
  ReceiveDelays* delays_ = nullptr;

  SlabAllocator answer_buffers_;
  SendBuffer send_buffer_;
  ApiCounts send_buffer_apis_;
  ResponseSender sender_;
  std::unique_ptr<PushSender> push_sender_;
  ObjectPool<ConnectionRequest, 32> requests_;
  IntrusiveList<ConnectionSlot, TurnTag> turns_;
  SlowRequestLog slow_log_;
  int64_t next_measure_ns_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RESPONDER_H_
