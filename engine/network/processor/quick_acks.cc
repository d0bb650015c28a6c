#include "engine/network/processor/quick_acks.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace gyre {

void QuickAcks::Acknowledge(ConnectionSlot& slot) {
  slot.owes_quick_ack = false;
  // The option lasts only until the next answer. A refusal leaves the kernel's timer.
  const int on = 1;
  ring_.SetSocketOption(slot.fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on));
  metrics_.quick_acks.Increment();
}

}  // namespace gyre
