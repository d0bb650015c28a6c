// A processor's side of handles: puts pushes into output queues, in order with the answers, and
// gives the handler its notices. Only the processors of a ConnectionHandler have a push sender.
//
// Consecutive pushes of a connection share a push batch. A batch is a ConnectionRequest without a
// frame, so gathering, files, zero copy and the memory budget treat pushes as they treat answers.
//
// Threads: owner (the processor).
// Owns: a mailbox, the batches, and the reference in each Session::link of the table.
// Borrows: host, notices, table and the count of posted pushes.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_PUSH_SENDER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_PUSH_SENDER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "engine/base/object_pool.h"
#include "engine/network/connection/connection_migration.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/push/close_reason.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/connection_notices.h"
#include "engine/network/push/delivery_round.h"
#include "engine/network/push/push.h"
#include "engine/network/push/push_router.h"
#include "engine/network/request/request_run.h"
#include "engine/network/request/session.h"

namespace gyre {

class PushSender {
 public:
  class Host {
   public:
    // An answer or a batch of slot.output may leave.
    virtual void OnOutputReady(ConnectionSlot& slot, ConnectionRequest* output) = 0;
    // The batch now holds `bytes` of memory. The function keeps its released name.
    virtual void OnParcelResized(ConnectionSlot& slot, ConnectionRequest* batch, int64_t bytes) = 0;
    // The connection's backlog has passed the handler's limit.
    virtual void OnOverflow(ConnectionSlot& slot) = 0;
    // The connection has got this turn's pushes. The slot may be gone afterwards.
    virtual void OnDelivered(ConnectionSlot& slot) = 0;

   protected:
    ~Host() = default;
  };

  PushSender(Host& host, ConnectionNotices& notices, ConnectionTable& table,
             std::atomic<uint64_t>& posted);
  ~PushSender();
  PushSender(const PushSender&) = delete;
  PushSender& operator=(const PushSender&) = delete;

  // Opens the mailbox. Other threads call `wake` until Stop.
  void Start(std::function<void()> wake);
  // Gives the remaining connections their last notice, and closes the mailbox.
  void Stop();

  // --- output ----------------------------------------------------------------------
  bool HasMail() const { return posted_.load(std::memory_order_seq_cst) != round_.delivered(); }
  // Delivers one turn's share of the pushes.
  void RunOnce();
  // True: the answer waits for earlier pushes, and OnOutputReady follows in a later RunOnce.
  bool TryDefer(const ConnectionSlot& slot, ConnectionRequest* answer);
  // The batch was taken out of slot.output.
  void FinishBatch(ConnectionSlot& slot, ConnectionRequest* batch, bool sent);

  // --- a connection's life, in order -----------------------------------------------------
  // The handler learns of a connection with a stream only by TellOpen, after the handshake.
  void Open(ConnectionSlot& slot);
  void TellOpen(ConnectionSlot& slot);
  void TellHalfClose(ConnectionSlot& slot);
  void EndPushes(ConnectionSlot& slot);
  void Disconnect(ConnectionSlot& slot) { router_.Disconnect(*slot.session.link); }
  void TellClose(ConnectionSlot& slot);
  static void Release(Session& session);

  // --- migration, in order -------------------------------------------------------------
  // Diverts new pushes. The connection counts an operation until the earlier pushes are here.
  void Depart(ConnectionSlot& slot);
  // Empties slot.output into the router. No send is in flight.
  void ReturnUnsent(ConnectionSlot& slot);
  void Arrive(ConnectionSlot& slot);
  // Ends a connection that cannot arrive.
  void Drop(ConnectionMigration& migration, CloseReason reason);

  // The released name.
  void FinishParcel(ConnectionSlot& slot, ConnectionRequest* batch, bool sent) {
    FinishBatch(slot, batch, sent);
  }

 private:
  void Deliver(const Push& push, uint64_t number, ConnectionSlot& slot);
  void Pack(const Push& push, uint64_t number, ConnectionSlot& slot);
  void ReleaseDeferred();
  void Recycle(ConnectionSlot& slot, ConnectionRequest* batch);

  Host& host_;
  ConnectionNotices& notices_;
  PushRouter& router_;
  ConnectionTable& table_;
  std::atomic<uint64_t>& posted_;
  DeliveryRound round_;
  uint16_t mailbox_ = 0;
  ObjectPool<ConnectionRequest, 32> batches_;
  std::vector<ConnectionRequest*> deferred_;
  std::vector<SlotAddress> changed_;  // the connections that await OnDelivered
};

using Courier = PushSender;  // the released name

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_PUSH_SENDER_H_
