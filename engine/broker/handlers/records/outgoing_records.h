// One partition's records on their way into an answer. They leave as ranges of a segment file and
// as blocks of the window. They are copied if they are small and recent, or descriptors are short.
//
// Threads: one at a time.
// Owns: a reference to the file, or the copy.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_OUTGOING_RECORDS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_OUTGOING_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/fs/file_slice.h"
#include "engine/memory/buffer.h"
#include "engine/network/request/network_send.h"
#include "engine/storage/direct/tail_window.h"
#include "proto/wire/records_view.h"

namespace gyre {

struct OutgoingRecords {
  // An answer holds its copies until its reader has taken them, whereas a slice takes no memory.
  static constexpr int64_t kRecentBytesPerAnswer = 256 << 10;

  // Takes the window's copy of small runs, and lowers `recent_left_bytes` by its size. Otherwise
  // gives the slice a descriptor for the send, or else copies the records from the file. False: the
  // file is unreadable, and the slice is now empty. Precondition: the slice is not empty.
  bool TryPinOrCopy(int64_t& recent_left_bytes);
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
