// Would the kernel receive without a copy on loopback, where the benchmarks run? Zero-copy receive
// needs a network card that splits headers from payloads. Ends with 1 and the kernel's answer if
// not.
#include <liburing.h>
#include <net/if.h>

#include <cstddef>

#include "benchmarks/peers/newer_abi.h"

namespace gyre::bench {
namespace {

void Probe() {
  constexpr size_t kBytes = 64 << 10;
  constexpr unsigned kFlags =
      IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_CQE32;
  io_uring ring = {};
  CheckRing(io_uring_queue_init(8, &ring, kFlags), "io_uring_setup");
  ReceiveArea area = {MapPages(kBytes), kBytes};
  Region refill_ring = {MapPages(kBytes), kBytes};
  ReceiveQueue queue = {.interface_index = if_nametoindex("lo"),
                        .refill_entries = 16,
                        .area = &area,
                        .refill_ring = &refill_ring};
  Register(ring, kRegisterReceiveQueue, &queue, "IORING_REGISTER_ZCRX_IFQ on lo");
}

}  // namespace
}  // namespace gyre::bench

int main() { gyre::bench::Probe(); }
