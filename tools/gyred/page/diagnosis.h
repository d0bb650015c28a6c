// Says in plain words what holds a consumer group back.
//
// Threads: any; pure.
#ifndef GYRE_TOOLS_GYRED_PAGE_DIAGNOSIS_H_
#define GYRE_TOOLS_GYRED_PAGE_DIAGNOSIS_H_

#include <cstdint>
#include <vector>

#include "tools/gyred/page/finding.h"
#include "tools/gyred/page/group_facts.h"

namespace gyre {

// Clients commit every five seconds by default.
inline constexpr int64_t kStaleCommitMs = 60'000;
// Streams commits a transaction every 100 ms.
inline constexpr int64_t kLongTransactionMs = 10'000;

// Returns at least one finding, problems first. The text's length is bounded for any group.
std::vector<WhyFinding> DiagnoseGroup(const GroupFacts& group);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_DIAGNOSIS_H_
