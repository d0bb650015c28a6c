#include "tools/log/file_window.h"

#include <algorithm>
#include <iterator>

#include "absl/status/statusor.h"

namespace gyre::log_tool {
namespace {

constexpr int64_t kPieceBytes = 1 << 20;

}  // namespace

FileWindow::FileWindow(const File& file) : file_(file) {
  const absl::StatusOr<int64_t> size_bytes = file.SizeBytes();
  status_ = size_bytes.status();
  file_bytes_ = size_bytes.value_or(0);
}

absl::string_view FileWindow::At(int64_t position, int64_t size_bytes) {
  const int64_t left_bytes = file_bytes_ - position;
  if (left_bytes <= 0) return {};
  size_bytes = std::min(size_bytes, left_bytes);
  if (position < start_ || position + size_bytes > start_ + std::ssize(bytes_)) {
    start_ = position;
    bytes_.resize(std::clamp(kPieceBytes, size_bytes, left_bytes));
    if (status_.ok()) status_ = file_.ReadExactly(position, bytes_.data(), bytes_.size());
    if (!status_.ok()) bytes_.assign(bytes_.size(), '\0');
  }
  return absl::string_view(bytes_).substr(position - start_, size_bytes);
}

void FileWindow::ForEachPiece(int64_t position, int64_t end,
                              absl::FunctionRef<void(absl::string_view)> take) {
  for (; position < end; position += kPieceBytes) {
    take(At(position, std::min(kPieceBytes, end - position)));
  }
}

}  // namespace gyre::log_tool
