// One network thread: a ring and the connections that live on it. A Connection decides, and the
// processor's parts act. The Processor itself orders the turn, routes each completion and message
// to a part, and then carries out the connection's steps (Advance).
//
//   socket -> Receiver -> Dispatcher -> RunHandover -> handlers -> Responder -> socket
//
// RunOnce never blocks. Wait submits the turn's operations and sleeps in the ring, in one system
// call. Threads that may outlive the processor reach it through its seat.
//
// Threads: as the sections below say. The owner is the thread that called OnThreadStart.
// Owns: the ring, the connection table and the parts.
// Borrows: the seat and everything in Shared.
// Invariant: each submitted operation is counted in its connection and retired exactly once, by the
// completion without `more`. All I/O goes through the ring.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_PROCESSOR_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_PROCESSOR_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/thread_owner.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/fs/write_plug.h"
#include "engine/memory/large_ranges.h"
#include "engine/memory/slab_pool.h"
#include "engine/network/accept/processor_set.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/new_connection.h"
#include "engine/network/connection/push_sender.h"
#include "engine/network/network_metrics.h"
#include "engine/network/network_threads.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/closer.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/connection_lister.h"
#include "engine/network/processor/control_mailbox.h"
#include "engine/network/processor/deadlines.h"
#include "engine/network/processor/dispatcher.h"
#include "engine/network/processor/drain.h"
#include "engine/network/processor/memory_shortage.h"
#include "engine/network/processor/migrator.h"
#include "engine/network/processor/processor_intakes.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/processor/receiver.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/responder.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/run_handover.h"
#include "engine/network/processor/stream_receiver.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/request_channel.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/request/request_metrics.h"
#include "engine/network/server_options.h"
#include "engine/uring/completion.h"
#include "engine/uring/inline_writer.h"
#include "engine/uring/ring.h"

namespace gyre {

class Processor final : public ThreadBody, public ThreadWaiter, private ConnectionDriver {
 public:
  struct Shared {
    RequestChannel& channel;
    RequestHandler& handler;
    SlabPool& slab;
    LargeRanges& large_ranges;
    NetworkMetrics& metrics;
    RequestMetrics& request_metrics;
    std::string listener_name;  // whose connections come here; for metrics
  };

  // Takes the seat, and leaves it when it is destroyed.
  Processor(ProcessorSeat& seat, const ProcessorOptions& options, const Shared& shared,
            std::unique_ptr<uring::Ring> ring);
  ~Processor() override;

  // --- any thread --------------------------------------------------------------
  void StopAccepting() { intakes_.StopAccepting(); }
  void Wake() override { ring_->Wake(); }
  // Each connection is closed once the requests that have arrived are answered.
  void BeginDrain() { Order({.drain = true}); }
  // Every connection is closed now.
  void CloseAll() { Order({.close_all = true}); }
  // Connections go on with these.
  void EnqueueOptions(const ConnectionOptions& options) { Order({.options = options}); }
  // Adds the connections to `list`, a few in every turn.
  void EnqueueList(std::shared_ptr<ConnectionList> list) { Order({.lists = {std::move(list)}}); }
  // Moves every connection to `others`, a set without this processor's seat. Done when retired().
  void Retire(ProcessorSet* others) { Order({.retire_to = others}); }
  // Nothing is left here, and no buffer of its ring is lent; the thread may end.
  bool retired() const { return retired_.load(std::memory_order_acquire); }
  // Moves idle connections above this processor's share of `set` to the other members.
  void Rebalance(ProcessorSet* set) { Order({.rebalance_to = set}); }
  // Descriptors that are open, and those on their way here.
  int64_t open_connections() const { return seat_.open_connections(); }
  // Waits for OnThreadStart, and returns the result of attaching to the ring.
  const absl::Status& AwaitStart() const {
    started_.wait(false, std::memory_order_acquire);
    return start_status_;
  }
  // Whether the ring has the slab as fixed buffers, and why not. After AwaitStart.
  const absl::Status& registered_buffers() const { return registered_buffers_; }
  uring::RingStats ring_stats() const { return ring_->stats(); }
  int index() const { return seat_.index(); }
  ProcessorSeat& seat() { return seat_; }
  // Counts the requests that a handler may still answer. The processor's and the handlers' threads
  // have ended.
  int64_t requests_awaiting_answer() const;

  // --- the owner's thread --------------------------------------------------------
  void OnThreadStart() override;
  void OnThreadStop() override;
  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override;
  void Wait(int64_t now_ns, int64_t deadline_ns) override;
  // CHECK-fails, in every build mode, where the connections and the parts contradict each other.
  // Call between turns, while no other thread uses the budget of requests. The time is linear in
  // the connections. A processor that has stopped passes.
  void CheckInvariants() const override;

 private:
  // Any thread.
  void Order(ControlMailbox::Posted orders);
  void Advance(ConnectionSlot& slot) override;

  // --- events --------------------------------------------------------------------
  // Returns the connection that is to advance, or null.
  ConnectionSlot* OnCompletion(const uring::Completion& completion) GYRE_REQUIRES_OWNER(owner_);
  void OnOperation(ConnectionSlot& slot, const uring::Completion& completion)
      GYRE_REQUIRES_OWNER(owner_);
  void OnNewConnection(NewConnection connection) GYRE_REQUIRES_OWNER(owner_);
  void Open(ConnectionSlot& slot, const NewConnection& connection) GYRE_REQUIRES_OWNER(owner_);
  void SetOptions(const ConnectionOptions& options) GYRE_REQUIRES_OWNER(owner_);
  void AwaitWrite() GYRE_REQUIRES_OWNER(owner_);
  void CheckAtRest(const Connection& connection) const GYRE_REQUIRES_OWNER(owner_);

  // --- the turn; true: there was work ------------------------------------------------
  // Also runs the inline lane, whose appends share a write with those of the completions.
  bool TakeCompletions() GYRE_REQUIRES_OWNER(owner_);
  void FlushToOwnRing(WritePlug& plug) GYRE_REQUIRES_OWNER(owner_);
  bool DrainMailboxes() GYRE_REQUIRES_OWNER(owner_);
  bool TakeResponses() GYRE_REQUIRES_OWNER(owner_);
  bool TakeHandshakeSteps() GYRE_REQUIRES_OWNER(owner_);
  bool TakeOrders() GYRE_REQUIRES_OWNER(owner_);
  void TakeDrainOrder() GYRE_REQUIRES_OWNER(owner_);
  bool ServeLines(bool has_worked) GYRE_REQUIRES_OWNER(owner_);
  void ExpireDeadlines() GYRE_REQUIRES_OWNER(owner_);
  void UpdateReceiveAhead() GYRE_REQUIRES_OWNER(owner_);
  void UpdateInlineLane() GYRE_REQUIRES_OWNER(owner_);

  bool HasPushes() const { return push_sender_ != nullptr && push_sender_->HasMail(); }
  bool HasLines() const GYRE_REQUIRES_OWNER(owner_) {
    return responder_.has_turns() || dispatcher_.has_yielded();
  }
  bool MailboxesEmpty() const GYRE_REQUIRES_OWNER(owner_);
  bool HoldsNothing() const GYRE_REQUIRES_OWNER(owner_);
  bool stopping() const GYRE_REQUIRES_OWNER(owner_) {
    return drain_.begun() || closer_.closing_all();
  }

  ProcessorSeat& seat_;
  RequestChannel& channel_;
  SlabPool& slab_;
  NetworkMetrics& metrics_;
  const std::unique_ptr<uring::Ring> ring_;
  ThreadOwner owner_;
  NetworkThread thread_;

  // The parts borrow these.
  ProcessorOptions options_ ABSL_GUARDED_BY(owner_);
  Connection::Limits limits_ ABSL_GUARDED_BY(owner_);
  Turn turn_ ABSL_GUARDED_BY(owner_);
  ConnectionTable table_ ABSL_GUARDED_BY(owner_);

  // The parts. Each part knows only parts that are listed before it.
  ProcessorIntakes intakes_;  // StopAccepting comes from any thread
  CloseLog close_log_ ABSL_GUARDED_BY(owner_);
  MemoryShortage shortage_ ABSL_GUARDED_BY(owner_);
  RequestMemory request_memory_ ABSL_GUARDED_BY(owner_);
  ResponseMemory response_memory_ ABSL_GUARDED_BY(owner_);
  StreamReceiver streams_ ABSL_GUARDED_BY(owner_);
  Receiver receiver_ ABSL_GUARDED_BY(owner_);
  Responder responder_ ABSL_GUARDED_BY(owner_);
  RunHandover handover_ ABSL_GUARDED_BY(owner_);
  Dispatcher dispatcher_ ABSL_GUARDED_BY(owner_);
  Deadlines deadlines_ ABSL_GUARDED_BY(owner_);
  Closer closer_ ABSL_GUARDED_BY(owner_);
  Drain drain_ ABSL_GUARDED_BY(owner_);
  Migrator migrator_ ABSL_GUARDED_BY(owner_);
  ConnectionLister lister_ ABSL_GUARDED_BY(owner_);
  uring::InlineWriter writer_ ABSL_GUARDED_BY(owner_);
  PushSender* const push_sender_;  // the responder's; null: the handler only answers

  std::vector<uring::Completion> completions_ ABSL_GUARDED_BY(owner_);
  size_t reaped_ ABSL_GUARDED_BY(owner_) = 0;
  bool more_new_connections_ ABSL_GUARDED_BY(owner_) = false;  // perhaps
  bool stopped_ ABSL_GUARDED_BY(owner_) = false;
  int64_t next_deadline_ns_ ABSL_GUARDED_BY(owner_) = kNever;

  // Results for other threads.
  absl::Status start_status_;        // written before started_
  absl::Status registered_buffers_;  // likewise
  std::atomic<bool> started_{false};
  std::atomic<bool> retired_{false};

  ControlMailbox control_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_PROCESSOR_H_
