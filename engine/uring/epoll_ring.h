// Ring on epoll, for hosts that refuse io_uring. It makes no io_uring call and locks no memory.
//
// A socket joins the epoll set once, edge-triggered, and SubmitAndReap carries out the operations
// whose sockets are ready. File operations run on worker threads, which start when first needed.
// Zero-copy sends and registered buffers are not available. An accept makes its listening socket
// non-blocking.
#ifndef GYRE_ENGINE_URING_EPOLL_RING_H_
#define GYRE_ENGINE_URING_EPOLL_RING_H_

#include <memory>

#include "absl/status/statusor.h"
#include "engine/uring/ring.h"
#include "engine/uring/ring_options.h"

namespace gyre::uring {

// `options.bounded_workers` bounds the worker threads. The queues' sizes have no meaning here, and
// `busy_poll_us` is refused. Ignores SIGPIPE as CreateUringRing does.
absl::StatusOr<std::unique_ptr<Ring>> CreateEpollRing(const RingOptions& options,
                                                      bool recv_is_multishot = true);

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_EPOLL_RING_H_
