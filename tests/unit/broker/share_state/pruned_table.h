// A ShareStateTable on a log in memory whose start can be deleted.
#ifndef GYRE_TESTS_UNIT_BROKER_SHARE_STATE_PRUNED_TABLE_H_
#define GYRE_TESTS_UNIT_BROKER_SHARE_STATE_PRUNED_TABLE_H_

#include <cstdint>
#include <iterator>
#include <memory>
#include <set>

#include "engine/base/uuid.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/share/state/share_state_table.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/coordinator/fake_host.h"

namespace gyre {

struct PrunedTable final : FakeHost {
  PrunedTable() { Reload(); }

  Offset log_end_offset() const override { return Offset(log_start_offset) + std::ssize(entries); }
  void DeleteRecordsBefore(Offset offset) override {
    entries.erase(entries.begin(), entries.begin() + (offset.value() - log_start_offset));
    log_start_offset = offset.value();
  }
  bool lacks_replicas() const override { return is_under_min_isr; }

  // Replaces the table, as a change of leader does.
  void Reload() {
    ReleaseAnswers(ErrorCode::kNotCoordinator);
    DropSteps();
    table.reset();
    CHECK_EQ(memory.used_bytes(), 0);
    table = std::make_unique<ShareStateTable>(ShareStateContext{
        config, *this, memory, counts,
        [this](const Uuid& topic_id, int32_t) { return !deleted_topics.contains(topic_id); }});
    CHECK(TryReplayInto(*table));
    table->OnLoaded();
  }
  void AdvanceMs(int64_t ms) {
    time_ms += ms;
    if (table->next_deadline_ms() <= time_ms) table->OnDeadline();
    RunSteps();
  }

  ShareCoordinatorConfig config;
  CoordinatorMemory memory{{"test_memory", "group", "groups", "delete groups"}};
  ShareStateCounts counts;
  std::set<Uuid> deleted_topics;
  bool is_under_min_isr = false;
  int64_t log_start_offset = 0;
  std::unique_ptr<ShareStateTable> table;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_SHARE_STATE_PRUNED_TABLE_H_
