// A processor's side of handles: puts pushes into output queues, in order with the answers, and
// gives the handler its notices. Only the processors of a ConnectionHandler have a courier.
//
// Consecutive pushes of a connection share a parcel. A parcel is a ConnectionRequest without a
// frame, so gathering, files, zero copy and the memory budget treat pushes as they treat answers.
//
// Threads: owner (the processor).
// Owns: a mailbox, the parcels, and the reference in each Session::link of the table.
// Borrows: host, notices, table and the count of posted letters.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_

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
#include "engine/network/push/letter.h"
#include "engine/network/push/post_office.h"
#include "engine/network/request/request_run.h"
#include "engine/network/request/session.h"

namespace gyre {

class Courier {
 public:
  class Host {
   public:
    // An answer or a parcel of slot.output may leave.
    virtual void OnOutputReady(ConnectionSlot& slot, ConnectionRequest* output) = 0;
    // The parcel now holds `bytes` of memory.
    virtual void OnParcelResized(ConnectionSlot& slot, ConnectionRequest* parcel,
                                 int64_t bytes) = 0;
    // The connection's backlog has passed the handler's limit.
    virtual void OnOverflow(ConnectionSlot& slot) = 0;
    // The connection has got this turn's letters. The slot may be gone afterwards.
    virtual void OnDelivered(ConnectionSlot& slot) = 0;

   protected:
    ~Host() = default;
  };

  Courier(Host& host, ConnectionNotices& notices, ConnectionTable& table,
          std::atomic<uint64_t>& posted);
  ~Courier();
  Courier(const Courier&) = delete;
  Courier& operator=(const Courier&) = delete;

  // Opens the mailbox. Other threads call `wake` until Stop.
  void Start(std::function<void()> wake);
  // Gives the remaining connections their last notice, and closes the mailbox.
  void Stop();

  // --- output ----------------------------------------------------------------------
  bool HasMail() const { return posted_.load(std::memory_order_seq_cst) != round_.delivered(); }
  // Delivers one turn's share of the letters.
  void RunOnce();
  // True: the answer waits for earlier letters, and OnOutputReady follows in a later RunOnce.
  bool TryDefer(const ConnectionSlot& slot, ConnectionRequest* answer);
  // The parcel was taken out of slot.output.
  void FinishParcel(ConnectionSlot& slot, ConnectionRequest* parcel, bool sent);

  // --- a connection's life, in order -----------------------------------------------------
  // The handler learns of a connection with a stream only by TellOpen, after the handshake.
  void Open(ConnectionSlot& slot);
  void TellOpen(ConnectionSlot& slot);
  void TellHalfClose(ConnectionSlot& slot);
  void EndPushes(ConnectionSlot& slot);
  void Disconnect(ConnectionSlot& slot) { office_.Disconnect(*slot.session.link); }
  void TellClose(ConnectionSlot& slot);
  static void Release(Session& session);

  // --- migration, in order -------------------------------------------------------------
  // Diverts new letters. The connection counts an operation until the earlier letters are here.
  void Depart(ConnectionSlot& slot);
  // Empties slot.output into the post office. No send is in flight.
  void ReturnUnsent(ConnectionSlot& slot);
  void Arrive(ConnectionSlot& slot);
  // Ends a connection that cannot arrive.
  void Drop(ConnectionMigration& migration, CloseReason reason);

 private:
  void Deliver(const Letter& letter, uint64_t number, ConnectionSlot& slot);
  void Pack(const Letter& letter, uint64_t number, ConnectionSlot& slot);
  void ReleaseDeferred();
  void Recycle(ConnectionSlot& slot, ConnectionRequest* parcel);

  Host& host_;
  ConnectionNotices& notices_;
  PostOffice& office_;
  ConnectionTable& table_;
  std::atomic<uint64_t>& posted_;
  DeliveryRound round_;
  uint16_t mailbox_ = 0;
  ObjectPool<ConnectionRequest, 32> parcels_;
  std::vector<ConnectionRequest*> deferred_;
  std::vector<SlotAddress> changed_;  // the connections that await OnDelivered
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_
