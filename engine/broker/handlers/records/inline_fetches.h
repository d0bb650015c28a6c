// A processor's decisions about fetches, from the first bytes of a frame.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_

#include "absl/strings/string_view.h"
#include "engine/network/request/session.h"

namespace gyre {

// Whether the processor starts the Fetch. A consumer at the end of its partitions usually has to
// wait, so a handler would only put the request into the purgatory. A consumer that lags in cached
// records needs less work than the hand-over takes. Any other may read a disk.
// True for a small Fetch that wants any byte at all, if the connection's last Fetch was of one of
// those two kinds, unless this one opens or closes a fetch session.
bool IsBriefFetch(absl::string_view frame, const Session& connection);

// Whether the request, of any API, ends the wait of a Fetch before it (decision 0089).
bool EndsWaitOfFetch(absl::string_view frame_start);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_FETCHES_H_
