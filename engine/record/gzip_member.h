// The outer form of a gzip payload. Consumers read gzip with zlib. libdeflate is faster, but also
// takes some damaged blocks that zlib refuses, and those must not get into a log (decision 0084).
#ifndef GYRE_ENGINE_RECORD_GZIP_MEMBER_H_
#define GYRE_ENGINE_RECORD_GZIP_MEMBER_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

bool StartsWithGzipMember(absl::string_view bytes);

// The content size with which a payload ends; 0 if the payload begins with no member. The size is
// only a hint, since it may be wrong or belong to a later member.
uint32_t AnnouncedGzipBytes(absl::string_view payload);

// A simple member has no optional header field, and one block. The block has its own Huffman codes,
// which are complete and have no reserved symbol. Every string of bits then has one meaning, so
// both libraries read the block alike. The block's data is not opened.
bool StartsWithSimpleGzipMember(absl::string_view bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_GZIP_MEMBER_H_
