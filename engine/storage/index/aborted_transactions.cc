#include "engine/storage/index/aborted_transactions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

// An entry: int16 version, then the four numbers of AbortedTransaction in their order.
constexpr size_t kEntryBytes = 34;
constexpr int16_t kAbortedVersion = 0;

AbortedTransaction Decode(const char* entry) {
  return {.producer_id = LoadBigEndian<int64_t>(entry + 2),
          .first_offset = LoadBigEndian<int64_t>(entry + 10),
          .last_offset = LoadBigEndian<int64_t>(entry + 18),
          .last_stable_offset = LoadBigEndian<int64_t>(entry + 26)};
}

}  // namespace

std::string EncodeAbortedTransactions(absl::Span<const AbortedTransaction> transactions) {
  std::string bytes;
  for (const AbortedTransaction& transaction : transactions) {
    char entry[kEntryBytes];
    StoreBigEndian(entry, kAbortedVersion);
    StoreBigEndian(entry + 2, transaction.producer_id);
    StoreBigEndian(entry + 10, transaction.first_offset);
    StoreBigEndian(entry + 18, transaction.last_offset);
    StoreBigEndian(entry + 26, transaction.last_stable_offset);
    bytes.append(entry, kEntryBytes);
  }
  return bytes;
}

absl::Status AbortedTransactions::Load(FileSystem& file_system, const std::string& path,
                                       int64_t base_offset, int64_t end_offset) {
  GYRE_ASSIGN_OR_RETURN(const std::string bytes, file_system.ReadFile(path));
  const auto damaged = [&](size_t at, absl::string_view why) {
    return absl::DataLossError(absl::StrCat(path, ": at byte ", at, ": ", why));
  };
  entries_.reserve(entries_.size() + bytes.size() / kEntryBytes);
  int64_t lowest_last_offset = base_offset;
  size_t at = 0;
  for (; bytes.size() - at >= kEntryBytes; at += kEntryBytes) {
    const int16_t version = LoadBigEndian<int16_t>(bytes.data() + at);
    if (version != kAbortedVersion)
      return damaged(at, absl::StrCat("an entry of version ", version));
    const AbortedTransaction entry = Decode(bytes.data() + at);
    if (entry.producer_id < 0 || entry.first_offset < 0 || entry.last_stable_offset < 0 ||
        entry.first_offset > entry.last_offset) {
      return damaged(at, "an entry that is no transaction");
    }
    if (entry.last_offset < lowest_last_offset || entry.last_offset >= end_offset) {
      return damaged(at, absl::StrCat("a transaction that ends at offset ", entry.last_offset,
                                      ", not between ", lowest_last_offset, " and ", end_offset));
    }
    entries_.push_back(entry);
    lowest_last_offset = entry.last_offset + 1;
  }
  return at == bytes.size() ? absl::OkStatus() : damaged(at, "less than an entry");
}

std::vector<AbortedTransaction> AbortedTransactions::Overlapping(int64_t from_offset,
                                                                 int64_t end_offset) const {
  std::vector<AbortedTransaction> found;
  auto entry = std::lower_bound(
      entries_.begin(), entries_.end(), from_offset,
      [](const AbortedTransaction& each, int64_t offset) { return each.last_offset < offset; });
  for (; entry != entries_.end(); ++entry) {
    if (entry->first_offset < end_offset) found.push_back(*entry);
    if (entry->last_stable_offset >= end_offset) break;
  }
  return found;
}

}  // namespace gyre
