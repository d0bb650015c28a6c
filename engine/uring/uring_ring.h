// The kernel's ring behind Ring. Made on any thread, used by the one that
// attaches to it: with SINGLE_ISSUER it starts disabled and is enabled there.
//
// Waits are batched under load (wait_batching.h), where the kernel has a minimum wait.
#ifndef GYRE_ENGINE_URING_URING_RING_H_
#define GYRE_ENGINE_URING_URING_RING_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "engine/uring/features.h"
#include "engine/uring/ring.h"
#include "engine/uring/ring_options.h"
#include "engine/uring/wait_batching.h"

namespace gyre::uring {

// Every ring of the engine is opened here, on the back end that `features` names: the ring is an
// epoll ring (epoll_ring.h) where ProbeFeatures chose epoll.
//
// Fails with one actionable line (setup_error.h). Ignores SIGPIPE for the
// process where it still has its default action: sendfile and splice raise it.
absl::StatusOr<std::unique_ptr<Ring>> CreateUringRing(const Features& features,
                                                      const RingOptions& options);

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_URING_RING_H_
