// A GroupTable without a broker: the log is a vector, and every record is settled at once.
#ifndef GYRE_TESTS_UNIT_BROKER_GROUPS_TABLE_HOST_H_
#define GYRE_TESTS_UNIT_BROKER_GROUPS_TABLE_HOST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/broker/groups/group_table.h"
#include "proto/wire/error_code.h"

namespace gyre {

class TableHost final : public StateMachineHost {
 public:
  using Log = std::vector<std::pair<std::string, std::optional<std::string>>>;

  int64_t now_ms() const override { return time_ms; }
  int64_t wall_time_ms() const override { return time_ms; }
  size_t max_record_bytes() const override { return 1 << 20; }
  void Write(absl::string_view key, std::optional<absl::string_view> value) override {
    log.emplace_back(std::string(key), std::optional<std::string>(value));
  }
  void WhenCommitted(Done done) override { done(ErrorCode::kNone); }

  void AdvanceMs(int64_t ms) {
    time_ms += ms;
    if (table.next_deadline_ms() <= time_ms) table.OnDeadline();
  }

  int64_t time_ms = 0;
  Log log;
  GroupContext::Topic topic{{1, 1}, 10'000};  // under every name
  GroupConfig config;
  GroupCounts counts;
  GroupTable table{
      GroupContext{config, *this, counts, [this](absl::string_view) { return topic; }, Random(1)}};
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_GROUPS_TABLE_HOST_H_
