// Says in plain words what keeps a topic from having all its copies.
//
// Threads: any; pure.
#ifndef GYRE_TOOLS_GYRED_PAGE_TOPIC_DIAGNOSIS_H_
#define GYRE_TOOLS_GYRED_PAGE_TOPIC_DIAGNOSIS_H_

#include <vector>

#include "tools/gyred/page/finding.h"
#include "tools/gyred/page/topic_facts.h"

namespace gyre {

// Returns at least one finding, problems first. The text's length is bounded for any topic.
std::vector<WhyFinding> DiagnoseTopic(const TopicFacts& topic);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_TOPIC_DIAGNOSIS_H_
