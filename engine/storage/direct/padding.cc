#include "engine/storage/direct/padding.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "engine/base/status_macros.h"

namespace gyre {

absl::StatusOr<FileEnd> ReadFileEnd(const File& file, int64_t file_bytes) {
  // A kill may interrupt the zeros too, so the file need not end with a folio.
  const bool ends_with_page = file_bytes % File::kPageBytes == 0;
  const int64_t max_bytes = (ends_with_page ? kPaddedFolioBytes : File::kPageBytes) - 1;
  std::string bytes(static_cast<size_t>(std::min(file_bytes, max_bytes)), '\0');
  GYRE_RETURN_IF_ERROR(
      file.ReadExactly(file_bytes - std::ssize(bytes), bytes.data(), bytes.size()));
  const auto last = std::find_if(bytes.rbegin(), bytes.rend(), [](char c) { return c != '\0'; });
  const int64_t zeros_position = file_bytes - (last - bytes.rbegin());
  return FileEnd{zeros_position, ends_with_page ? PaddedEnd(zeros_position) : file_bytes};
}

}  // namespace gyre
