#include "policy/trials.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::policy {

namespace {

constexpr size_t trial_steps = 4;       // the newest of a minute; older ones may include the copying of replicas
constexpr double cost_ratio_max = 0.9;  // of the CPU time per row, at most
constexpr double more_requests = 1.1;   // per row: prepares, validations and scans that the split has added
constexpr uint32_t ban_doublings = 3;   // of U8's ten minutes
constexpr Duration trial_patience = std::chrono::minutes{10};

proto::LoadStep sum_of_trial(const std::vector<proto::LoadStep>& steps) {
  proto::LoadStep sum;
  for (size_t i = 0; i < std::min(steps.size(), trial_steps); ++i) {
    sum.requests += steps[i].requests;
    sum.rows += steps[i].rows;
    sum.core_us += steps[i].core_us;
  }
  return sum;
}

double per_row(uint64_t amount, uint64_t rows) {
  return static_cast<double>(amount) / static_cast<double>(std::max<uint64_t>(rows, 1));
}

/// The CPU time of the node that spends most on the span, as a leader and as a follower.
uint64_t busiest_core_us(const Figures& figures, const env::KeySpan& span) {
  uint64_t most = 0;
  for (const auto& node : figures.said) {
    uint64_t sum = 0;
    for (const auto& replica : node.ranges) {
      if (env::contains(span, replica.descriptor.span)) sum += sum_of_trial(replica.steps).core_us;
    }
    most = std::max(most, sum);
  }
  return most;
}

/// Compares costs per row: a saturated node stays saturated after a good split, but serves more.
bool has_failed(const Round& round, const Trial& trial, const std::vector<const RangeView*>& parts) {
  uint64_t rows = 0, requests = 0;
  bool tied = false;
  for (const RangeView* part : parts) {
    const proto::LoadStep sum = sum_of_trial(part->figures->steps);
    rows += sum.rows;
    requests += sum.requests;
    for (const RangeView* other : parts) tied = tied || tying_prepares(*part, *other) > 0;
  }
  // If no request spans parts, a higher cost comes from a change of the load, and a merge would not lower it.
  const bool adds_requests = per_row(requests, rows) > more_requests * per_row(trial.requests, trial.rows);
  if (rows == 0 || !(tied || (adds_requests && !trial.between_tenants))) return false;
  const uint64_t rows_now = DDB_KEEPS("GR2.per-row") ? rows : trial.rows;
  return per_row(busiest_core_us(round.figures, trial.span()), rows_now) > cost_ratio_max * per_row(trial.core_us, trial.rows);
}

/// False: the trial is over, and can be forgotten.
bool judge_trial(const Round& round, Trial& trial) {
  const env::KeySpan span = trial.span();
  std::vector<const RangeView*> parts;
  bool measured = true;
  for (const RangeView& range : round.snapshot.ranges) {
    if (!env::contains(span, range.range.span)) continue;
    if (range.scattering) return true;
    parts.push_back(&range);
    measured = measured && range.figures != nullptr && range.figures->steps.size() >= steps_to_split;
  }
  if (!measured) return time_since(trial.made, round.now) < trial_patience;
  if (parts.size() < 2 || !DDB_KEEPS("GR2") || !has_failed(round, trial, parts)) return false;
  trial.failed = round.now;
  return true;
}

}  // namespace

Trial begin_trial(const Round& round, const proto::RangeFigures& figures, CutKind kind) {
  const proto::LoadStep sum = sum_of_trial(figures.steps);
  const auto earlier = round.memory.trials.find(figures.descriptor.id);
  return {.start = figures.descriptor.span.start,
          .end = figures.descriptor.span.end,
          .made = round.now,
          .between_tenants = kind == CutKind::tenants,
          .requests = sum.requests,
          .rows = sum.rows,
          .core_us = sum.core_us,
          .times = earlier == round.memory.trials.end() ? 1 : earlier->second.times + 1};
}

void judge_trials(Round& round) {
  auto& trials = round.memory.trials;
  for (auto at = trials.begin(); at != trials.end();)
    at = at->second.failed || judge_trial(round, at->second) ? std::next(at) : trials.erase(at);
}

std::string why_trial_forbids(const Round& round, const RangeView& range, CutKind kind) {
  for (const auto& [id, trial] : round.memory.trials) {
    if (kind == CutKind::hot_key || !env::overlap(trial.span(), range.range.span)) continue;
    if (kind == CutKind::tenants && !trial.between_tenants) continue;  // tables have joined a group meanwhile
    if (!trial.failed) return "not now: the effect of its last split is being measured";
    const Duration left = hold_of(trial.times + ban_doublings) - time_since(trial.failed, round.now);
    if (left > Duration{} && DDB_KEEPS("GR2.ban"))
      return fmt::format("a split brought no relief, because transactions span it; the next try is in {}; see ddb-split advise",
                         text_of(left));
  }
  return {};
}

bool is_taken_back(const Memory& memory, const Bytes& key) {
  const auto cut = memory.cuts.find(key);
  return cut != memory.cuts.end() && std::ranges::any_of(memory.trials, [&](const auto& entry) {
           const Trial& trial = entry.second;
           return trial.failed && trial.made == cut->second.made && codec::contains(trial.span(), key);
         });
}

}  // namespace ddb::policy
