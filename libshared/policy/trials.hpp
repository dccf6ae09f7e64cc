// Checks whether a split for load was effective (GR2).
//
//   split --> pending --effective, or no figures in time--> forgotten
//                '--ineffective--> failed: its parts are merged, and the split is not repeated for a while
#pragma once

#include <string>

#include "policy/round.hpp"

namespace ddb::policy {

/// Records the cost of a range that is split now. `figures`: those of its leader.
Trial begin_trial(const Round& round, const proto::RangeFigures& figures, CutKind kind);

/// Judges the pending trials whose parts have enough figures.
void judge_trials(Round& round);

/// Why a trial forbids such a split of the range now; empty: none does.
std::string why_trial_forbids(const Round& round, const RangeView& range, CutKind kind);

/// Whether the split at this key belongs to a failed trial.
bool is_taken_back(const Memory& memory, const Bytes& key);

}  // namespace ddb::policy
