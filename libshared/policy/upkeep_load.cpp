// Ranges that are asked for more than one node should bear (U6, U7, GR1 to GR3).
#include <fmt/format.h>

#include <algorithm>

#include "policy/round.hpp"
#include "policy/scatter.hpp"
#include "policy/trials.hpp"

namespace ddb::policy {

namespace {

bool is_old(const Round& round, const RangeView& range) {
  return time_since(round.history.spans.at(range.range.id).since, round.now) >= std::chrono::minutes{30};
}

/// Where the range was cut, and merged since.
std::vector<Bytes> cuts_before(const Memory& memory, const env::KeySpan& span) {
  std::vector<Bytes> keys;
  for (auto cut = memory.cuts.upper_bound(span.start); cut != memory.cuts.end() && (span.end.empty() || cut->first < span.end);
       ++cut) {
    if (cut->second.merged) keys.push_back(cut->first);
  }
  return keys;
}

/// Ascending keys get two parts at most: that can separate two tables, but all other parts would be idle at once.
LoadCut cut_for(const proto::RangeFigures& figures, bool by_requests, const std::vector<Bytes>& known, double load) {
  LoadCut cut = find_cut(figures.sample, figures.descriptor.span, by_requests, known, load);
  if (cut.kind != CutKind::rows || !is_ascending(figures)) return cut;
  return find_cut(figures.sample, figures.descriptor.span, by_requests, known);
}

/// U11: its node cannot bear what is asked of it; help may be under way.
std::string refusals_of(const RangeView& range) {
  if (range.figures == nullptr || range.figures->refused_percent == 0) return {};
  return fmt::format("; node {} has too much to do, and refuses {} % of what is new here", range.led_by().value,
                     range.figures->refused_percent);
}

void explain_load(Round& round, const RangeView& range) {
  if (!round.is_asked(range)) return;
  if (range.figures == nullptr) return round.tell(Job::load, range, "its leader does not report its load");
  const auto& steps = range.figures->steps;
  if (steps.size() < steps_to_split)
    return round.tell(Job::load, range, fmt::format("its figures go back {} s, a minute is needed", steps.size() * 10));
  const double share = load_of(steps.front(), round.limits).most();
  round.tell(Job::load, range,
             fmt::format("no: {:.0f} % of what one range is to have{}{}", 100 * share,
                         share < 1 ? "" : ", but not for long enough", refusals_of(range)));
}

}  // namespace

/// The leader, or a follower that more is read from.
std::optional<Hot> find_hot(const Round& round, const RangeView& range) {
  for (const auto* figures : {range.figures, range.busiest}) {
    auto excess = figures == nullptr ? std::nullopt : find_excess(figures->steps, round.limits, is_old(round, range));
    if (!excess) continue;
    const auto known = cuts_before(round.memory, range.range.span);
    const Load load = load_of_minute(figures->steps, round.limits);
    auto cut = cut_for(*figures, excess->by_requests, known, load.most());
    // A cut that adds requests is still better than a node that has no time left.
    if (auto work = find_excess_work(figures->steps, round.limits); work && excess->by_requests && cut.keys.empty())
      return Hot{figures, *std::move(work), cut_for(*figures, false, known, std::max(load.core, load.network))};
    return Hot{figures, *std::move(excess), std::move(cut)};
  }
  return std::nullopt;
}

void split_by_load(Round& round) {
  std::optional<Scatter> scatter;
  for (RangeView& range : round.snapshot.ranges) {
    if (range.busy && !round.is_asked(range)) continue;
    auto hot = find_hot(round, range);
    if (!hot) {
      explain_load(round, range);
      continue;
    }
    LoadCut& cut = hot->cut;
    const std::string reason = hot->excess.text + ": " + cut.reason + refusals_of(range);
    if (cut.keys.empty()) {
      round.tell(Job::load, range, reason);
    } else if (const std::string why = why_trial_forbids(round, range, cut.kind); !why.empty()) {
      round.tell(Job::load, range, hot->excess.text + ": " + why + refusals_of(range));
    } else if (round.is_free(Job::load, range)) {
      if (!scatter) scatter.emplace(round);
      SplitAction split{.keys = std::move(cut.keys), .span = range.range.span, .parts = scatter->plan(range, cut)};
      if (cut.kind != CutKind::hot_key && hot->figures == range.figures)
        split.trial = begin_trial(round, *range.figures, cut.kind);
      round.act(Job::load, range, reason, std::move(split));
    }
  }
}

}  // namespace ddb::policy
