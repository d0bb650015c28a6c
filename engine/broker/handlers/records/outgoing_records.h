// One partition's records on their way into an answer. They leave as ranges of a segment file and
// as blocks of the window, and are copied only while descriptors are short.
//
// Threads: one at a time.
// Owns: a reference to the file, or the copy.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_OUTGOING_RECORDS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_OUTGOING_RECORDS_H_

#include <cstddef>
#include <vector>

#include "engine/fs/file_slice.h"
#include "engine/memory/buffer.h"
#include "engine/network/request/network_send.h"
#include "engine/storage/direct/tail_window.h"
#include "proto/wire/records_view.h"

namespace gyre {

struct OutgoingRecords {
  // Gives the slice a descriptor for the send, or else copies the records. False: the file is
  // unreadable, and the slice is now empty. Precondition: the slice is not empty.
  bool TryPinOrCopy();
  // The value of the response's field, after TryPinOrCopy.
  wire::RecordsView view() const {
    return slice.file ? wire::RecordsView::External(static_cast<size_t>(slice.size_bytes))
                      : wire::RecordsView(copy.view());
  }
  // Appends the parts that fill the view's hole in the response. Follows view().
  void MoveTo(std::vector<NetworkSend::Part>& parts);

  FileSlice slice;
  RecentBytes recent;
  Buffer copy;  // the records of a slice that has no file any more
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_OUTGOING_RECORDS_H_
