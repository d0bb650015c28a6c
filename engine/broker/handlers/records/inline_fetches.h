// Chooses the Fetch requests that a processor starts in its own turn. A consumer at the end of its
// partitions usually has to wait, so a handler would only put the request into the purgatory.
//
// Every other Fetch may read a disk, and must take its turn in the fetch lane.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_

#include "absl/strings/string_view.h"
#include "engine/network/request/session.h"

namespace gyre {

// True for a small Fetch that wants any byte at all, if the connection's last Fetch reached the end
// of each partition, unless this one opens or closes a fetch session.
bool IsTailFetch(absl::string_view frame, const Session& connection);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_
