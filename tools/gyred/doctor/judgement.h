// Compares the facts of a machine with the needs of a broker. Reads nothing from the machine.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_JUDGEMENT_H_
#define GYRE_TOOLS_GYRED_DOCTOR_JUDGEMENT_H_

#include "tools/gyred/doctor/facts.h"
#include "tools/gyred/doctor/finding.h"

namespace gyre::doctor {

// Each subject gets all its complaints, or else one finding that says what was seen.
Findings Judge(const Facts& facts, const Needs& needs);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_JUDGEMENT_H_
