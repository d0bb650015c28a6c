// Reads a fuzzer's input as a series of well-formed records that refer to each other. Changes of
// single bytes would hardly ever find one such record.
#ifndef GYRE_TESTS_FUZZ_DRAWN_RECORDS_H_
#define GYRE_TESTS_FUZZ_DRAWN_RECORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/descriptor.h"

namespace gyre {

struct DrawnRecord {
  int16_t type = 0;
  int16_t version = 0;
  std::string key;    // without the type
  std::string value;  // without the version
  bool is_tombstone = false;
};

class RecordDrawer {
 public:
  // Takes the records whose names end in `suffix`. NameValue has the key NameKey.
  // A few of them belong to other logs, and so serve as malformed records.
  explicit RecordDrawer(absl::string_view suffix);

  std::vector<DrawnRecord> Draw(absl::string_view input) const;

 private:
  struct Schemas {
    const proto::MessageDescriptor* key;  // may be null
    const proto::MessageDescriptor* value;
  };

  std::vector<Schemas> schemas_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_DRAWN_RECORDS_H_
