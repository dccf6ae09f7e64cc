#include "policy/upkeep.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "policy/round.hpp"
#include "policy/trials.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

/// Who has not looked for longer than this knows nothing of that time.
constexpr Duration looks_apart_max = std::chrono::seconds{150};
constexpr Duration seen_precision = std::chrono::seconds{60};
constexpr Duration first_pause = std::chrono::seconds{10};
constexpr Duration longest_pause = std::chrono::hours{1};
constexpr Duration untold_max = std::chrono::hours{1};
constexpr Duration day_of_cuts = std::chrono::hours{24};
// U22: how far a round plans ahead for one node.
constexpr uint32_t planned_copies_max = 1000;
constexpr uint64_t planned_seconds = 30;

Duration pause_after(const Failure& failure) {
  Duration pause = first_pause;
  for (uint32_t i = 1; i < failure.times && pause < longest_pause; ++i) pause *= 2;
  return std::min(pause, longest_pause);
}

/// U13. An upkeep that was stopped, or begins, has seen nobody silent meanwhile.
void notice_silence(Round& round) {
  auto& silent = round.memory.silent;
  for (auto& [id, node] : round.snapshot.nodes) {
    if (node.store.answers) {
      silent.erase(id);
      continue;
    }
    Silence& silence = silent.try_emplace(id, Silence{round.now, round.now}).first->second;
    const Duration unseen = time_since(silence.seen, round.now);
    if (unseen > looks_apart_max) silence = {round.now, round.now};
    if (unseen >= seen_precision) silence.seen = round.now;
    node.silent = std::max<Duration>(time_since(silence.since, round.now), std::chrono::milliseconds{1});
  }
  std::erase_if(silent, [&](const auto& entry) { return !round.snapshot.nodes.contains(entry.first); });
}

/// A range that nobody has told of this time may only have been worth no word.
void notice_spans(Round& round) {
  auto& spans = round.history.spans;
  for (const RangeView& view : round.snapshot.ranges) {
    History::Span& span = spans[view.range.id];
    if (!span.since || span.split != view.range.epoch.split) span = {view.range.epoch.split, round.now};
    span.told = round.now;
  }
  const Duration patience = round.snapshot.whole ? Duration{} : untold_max;
  std::erase_if(spans, [&](const auto& entry) {
    return entry.second.told != round.now && time_since(entry.second.told, round.now) >= patience;
  });
  std::erase_if(round.history.loads, [&](const auto& entry) { return !spans.contains(entry.first); });
}

/// GR3: other jobs leave the parts alone until they have moved. Repairs cannot wait for that.
void notice_scattering(Round& round, const SplitAction& split) {
  if (split.parts.empty()) return;
  round.splits_under_way.push_back(&split);
  for (RangeView& range : round.snapshot.ranges) {
    if (env::contains(split.span, range.range.span)) range.busy = range.scattering = true;
  }
}

Copy copy_of(const ClusterSnapshot& snapshot, Job job, const RangeView& range, const Action& action) {
  Copy copy{.bytes = range.bytes(),
            .rank = job == Job::repair ? snapshot.count_living(range.range) : replicas_max + static_cast<uint64_t>(job)};
  const auto add = [&](const Place& to) { copy.nodes.insert(copy.nodes.end(), {range.led_by(), to.node}); };
  const auto add_new = [&](const Place& to) {
    if (!range.has(to.node)) add(to);
  };
  if (const auto* move = std::get_if<MoveAction>(&action)) add(move->to);
  if (const auto* readers = std::get_if<ReadersAction>(&action)) std::ranges::for_each(readers->places, add_new);
  if (const auto* place = std::get_if<PlaceAction>(&action)) {
    std::ranges::for_each(place->goal.present, add_new);
    std::ranges::for_each(place->goal.readers, add_new);
  }
  return copy;
}

/// U24.
Backlog count_backlog(const Round& round, const std::map<RangeId, Decision>& under_way) {
  Backlog backlog = round.later_balance;
  for (const auto& [id, decision] : under_way) {
    if (decision.copy.nodes.empty()) continue;
    backlog.add(decision.copy.bytes);
    ++backlog.running;
  }
  for (const Decision& decision : round.decisions) {
    if (!decision.copy.nodes.empty()) backlog.add(decision.copy.bytes);
  }
  for (const RangeView& range : round.snapshot.ranges) {
    if (range.postponed && !range.busy && DDB_KEEPS("U24")) backlog.add(range.bytes());
  }
  return backlog;
}

/// U12: jobs that have nothing to do with the range say so, too.
void answer_all(Round& round, const RangeView& range) {
  for (const Job job : jobs) {
    const auto says = [&](const Decision& decision) { return decision.job == job && decision.range == range.range.id; };
    if (std::ranges::any_of(round.decisions, says)) continue;
    const char* reason = job == Job::room    ? "no: its nodes have room"
                         : job == Job::drain ? "no: none of its nodes is drained"
                                             : "no: see the other lines";
    round.tell(job, range, reason);
  }
  std::ranges::stable_sort(round.decisions, {}, &Decision::job);
}

}  // namespace

const char* name_of(Job job) {
  switch (job) {
    case Job::repair: return "repair";
    case Job::place: return "place";
    case Job::room: return "room";
    case Job::drain: return "drain";
    case Job::size: return "size";
    case Job::load: return "load";
    case Job::readers: return "readers";
    case Job::apart: return "apart";
    case Job::balance: return "balance";
    case Job::merge: return "merge";
  }
  return "";
}

std::vector<Decision> Upkeep::decide(const Figures& figures, const Thresholds& limits, Timestamp now, RangeId asked) {
  forget_old(memory, now);
  Round round{figures, limits, now, asked, history_, memory, rules, counts};
  notice_silence(round);
  notice_spans(round);
  for (const auto& [id, decision] : under_way_) {
    RangeView* range = round.snapshot.find(id);
    if (range == nullptr) continue;
    if (id == asked) round.tell(decision.job, *range, "under way: " + decision.reason);
    round.foresee(*range, decision);
  }
  // U3: the order.
  repair_ranges(round);
  for (const auto& [id, decision] : under_way_) {
    if (const auto* split = std::get_if<SplitAction>(&decision.action)) notice_scattering(round, *split);
  }
  follow_rules(round);
  make_room(round);
  drain_nodes(round);
  split_by_size(round);
  judge_trials(round);
  split_by_load(round);
  change_readers(round);
  part_replicas(round);
  balance_nodes(round);
  merge_ranges(round);
  memory.backlog = count_backlog(round, under_way_);
  memory.backlog.seconds = history_.forecast.update(memory.backlog, now);
  if (const RangeView* range = round.snapshot.find(asked)) answer_all(round, *range);
  return std::move(round.decisions);
}

void Upkeep::begin(const Decision& decision) {
  under_way_[decision.range] = decision;
  const auto* split = std::get_if<SplitAction>(&decision.action);
  if (split != nullptr && split->trial) memory.trials[decision.range] = *split->trial;
}

void Upkeep::end(const Decision& decision, Timestamp now, const Error* error) {
  under_way_.erase(decision.range);
  if (error != nullptr) {
    Failure& failure = memory.failed[decision.range];
    failure = {now, failure.last ? failure.times + 1 : 1, error->message};
    return;
  }
  memory.failed.erase(decision.range);
  memory.moving.erase(decision.range);
  if (const auto* readers = std::get_if<ReadersAction>(&decision.action)) {
    if (readers->places.empty()) memory.readers.erase(decision.range);
    else memory.readers[decision.range] = {now};
  }
  if (const auto* borders = std::get_if<BorderAction>(&decision.action))
    cut(borders->keys, now);  // merged when the rule has gone
  if (decision.job == Job::balance) {
    Moves& moves = (std::holds_alternative<LeadAction>(decision.action) ? memory.leads : memory.moves)[decision.range];
    moves = {now, moves.last ? moves.times + 1 : 1};
  }
  const auto* merge = std::get_if<MergeAction>(&decision.action);
  const auto cut = merge == nullptr ? memory.cuts.end() : memory.cuts.find(merge->key);
  if (cut != memory.cuts.end()) cut->second.merged = now;
}

void Upkeep::cut(const std::vector<Bytes>& keys, Timestamp now) {
  for (const Bytes& key : keys) {
    Cut& cut = memory.cuts[key];
    // One that is there already was to be made before, and was not.
    const bool again = cut.merged && time_since(cut.merged, now) < day_of_cuts;
    cut = {now, cut.merged ? 1 + (again ? cut.times : 0) : cut.times, {}};
  }
}

void Round::act(Job job, RangeView& range, std::string reason, Action action) {
  Copy copy = copy_of(snapshot, job, range, action);
  decisions.push_back({job, range.range.id, range.range.epoch, std::move(reason), std::move(action), std::move(copy)});
  foresee(range, decisions.back());
}

void Round::foresee(RangeView& range, const Decision& decision) {
  range.busy = true;
  for (const NodeId id : decision.copy.nodes) {
    const auto node = snapshot.nodes.find(id);
    if (node == snapshot.nodes.end()) continue;
    ++node->second.copies;
    node->second.copy_bytes += decision.copy.bytes;
  }
  const auto receive = [&](const std::vector<Place>& heirs) {
    for (const Place& place : heirs) {
      const auto node = snapshot.nodes.find(place.node);
      if (node == snapshot.nodes.end() || range.has(place.node)) continue;
      ++node->second.store.replicas;
      node->second.weight += range.weight;
    }
  };
  const auto hand_over = [&](NodeId from, NodeId to) {
    const auto old = snapshot.nodes.find(from), heir = snapshot.nodes.find(to);
    if (old == snapshot.nodes.end() || heir == snapshot.nodes.end() || from == to) return;
    --old->second.leaders;
    ++heir->second.leaders;
    if (!range.load) return;
    old->second.load -= *range.load;
    heir->second.load += *range.load;
  };
  std::visit(Overloaded{[](const std::monostate&) {},
                        [&](const SplitAction& split) {
                          if (const auto heir = snapshot.nodes.find(split.last_led_by.node); heir != snapshot.nodes.end())
                            ++heir->second.leaders;
                        },
                        [&](const LeadAction& lead) { hand_over(range.led_by(), lead.node); },
                        [&](const MoveAction& move) {
                          receive({move.to});
                          const auto old = snapshot.nodes.find(move.from.node);
                          if (old != snapshot.nodes.end() && range.has(move.from.node)) old->second.weight -= range.weight;
                        },
                        [&](const ReadersAction& readers) { receive(readers.places); },
                        [&](const PlaceAction& place) {
                          receive(place.goal.present);
                          receive(place.goal.readers);
                        },
                        [](const BorderAction&) {},
                        [&](const MergeAction& merge) {
                          if (RangeView* right = snapshot.find(merge.right)) right->busy = true;
                        }},
             decision.action);
}

bool Round::is_free(Job job, const RangeView& range, bool urgent) {
  const auto not_now = [&](const std::string& why) {
    if (urgent || is_asked(range)) tell(job, range, why);
    return false;
  };
  if (range.busy) return is_asked(range) ? not_now("not now: something else is being done for it") : false;
  if (!range.leader) return not_now("it has no leader among the nodes that answer");
  if (!proto::is_settled(range.range)) return not_now("not now: its replicas are being changed");
  const auto failure = memory.failed.find(range.range.id);
  if (failure == memory.failed.end()) return true;
  const Duration left = pause_after(failure->second) - time_since(failure->second.last, now);
  if (left <= Duration::zero()) return true;
  return not_now(fmt::format("again in {}: {}", text_of(left), failure->second.why));
}

bool Round::can_copy(const RangeView& range, NodeId to) {
  const auto is_calm = [&](NodeId id) {
    const auto node = snapshot.nodes.find(id);
    if (node == snapshot.nodes.end()) return false;
    const NodeView& view = node->second;
    return view.copies < large_copies_max ||
           (view.copies < planned_copies_max && view.copy_bytes < planned_seconds * limits.copy_rate);
  };
  return is_calm(range.led_by()) && is_calm(to);
}

const NodeView* find_doubtful(const Round& round) {
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.answers && node.silent < round.limits.repair_after) return &node;
  }
  return nullptr;
}

std::string text_of(Duration time) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(time).count();
  if (seconds < 120) return fmt::format("{} s", seconds);
  return seconds < 7200 ? fmt::format("{} min", seconds / 60) : fmt::format("{} h", seconds / 3600);
}

std::string text_of_bytes(uint64_t bytes) {
  if (bytes < 1'000'000) return fmt::format("{} kB", (bytes + 999) / 1000);
  return fmt::format("{} MB", bytes / 1'000'000);
}

}  // namespace ddb::policy
