#include "replicas.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <functional>

#include "cli/progress.hpp"
#include "keeper/driver.hpp"
#include "keeper/rules.hpp"
#include "nodes.hpp"
#include "places.hpp"
#include "proto/replicas.hpp"

namespace ddb::split {

namespace {

using keeper::Driver;
using keeper::Survey;

void begin_rows(Session& session) { session.context.out().columns({"id", "replicas", "leader", "epoch"}); }

void print(Session& session, const policy::RangeState& state) {
  session.context.out().row(state.range.id, nodes_of(state.range), node_of(state.range, state.leader),
                            fmt::format("{}.{}", state.range.epoch.conf, state.range.epoch.split));
}

/// One range, from what it is to what `choose` says.
Result<void> drive_one(Session& session, const ReplicasOptions& options, const Driver::Choose& choose) {
  Survey survey{session.hands};
  const auto state = Driver{session.hands, survey, options.wait}.drive(RangeId{options.range}, choose);
  if (!state) return std::unexpected(state.error());
  begin_rows(session);
  print(session, *state);
  return {};
}

/// Of what takes its time people hear which range it is, and why.
class WaitNotes {
 public:
  WaitNotes(Session& session, cli::Progress& progress) : session_{session}, progress_{progress} {}

  void operator()(RangeId range, const std::string& what_for) {
    const std::string line = fmt::format("range {} waits {}", range.value, what_for);
    if (line != line_) {
      line_ = line;
      since_ = net::Loop::now();
      told_ = false;
    }
    if (told_ || net::Loop::now() - since_ < patience) return;
    told_ = true;
    progress_.clear();
    session_.context.note(line);
  }

 private:
  static constexpr Duration patience = std::chrono::seconds{5};

  Session& session_;
  cli::Progress& progress_;
  std::string line_;
  Instant since_{};
  bool told_ = false;
};

/// U14: before anything is begun.
Result<void> check_places(const Survey& survey, const policy::Place& node, const std::vector<RangeId>& ranges, const policy::Places& rules) {
  std::vector<policy::RangeState> states;
  for (const RangeId range : ranges) {
    if (auto state = survey.range(range)) states.push_back(*std::move(state));  // where nobody leads, that is waited for
  }
  auto places = policy::check_drain(states, node, survey.stores(), rules);
  if (!places) places.error().hint += fmt::format("; or move the others with ddb-split drain --partly {}", node.node.value);
  return places;
}

Bytes mark_of(uint64_t node) { return policy::drained_prefix + proto::meta_id(node); }

Result<void> mark(Session& session, uint64_t node, std::optional<Bytes> value) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto done = meta.txn({}, {{mark_of(node), std::move(value), {}, {}}});
  if (!done) return std::unexpected(done.error());
  return {};
}

/// U21: stores the number before any replica changes, or upkeep would undo the change. A number that is refused is not stored.
Result<policy::ReplicaGoal> choose_count(Session& session, const ReplicasOptions& options, const policy::RangeState& state, const Survey& survey) {
  const auto limits = options.by_default ? read_limits(session) : policy::Thresholds{};
  if (!limits) return std::unexpected(limits.error());
  auto goal = policy::spread(state, options.by_default ? std::min<size_t>(limits->replicas, policy::replicas_max) : options.count, survey.stores());
  if (!goal) return goal;
  const auto stored = keeper::choose_replica_count(session.hands, state.range.span, static_cast<uint32_t>(options.count));
  return stored ? goal : std::unexpected(stored.error());
}

}  // namespace

Result<void> move(Session& session, const ReplicasOptions& options) {
  const auto places = read_places(session);
  if (!places) return std::unexpected(places.error());
  return drive_one(session, options, [&](const policy::RangeState& state, const Survey& survey) -> Result<policy::ReplicaGoal> {
    const auto from = survey.node(options.node), to = survey.node(options.to);
    if (!from) return std::unexpected(from.error());
    if (!to) return std::unexpected(to.error());
    const auto* source = proto::find_replica(state.range, from->store);
    const auto* target = proto::find_replica(state.range, to->store);
    const bool broken_off = target != nullptr && (source == nullptr || target->role == proto::ReplicaRole::learner);
    if (source != nullptr && target != nullptr && target->role == proto::ReplicaRole::voter) {
      return fail(Code::refused, fmt::format("node {} has a replica of range {} already", options.to, options.range), "name another node");
    }
    if (source == nullptr && !broken_off) return fail(Code::refused, fmt::format("node {} has no replica of range {}", options.node, options.range), "see ddb-split list");
    const auto stores = survey.stores();
    const auto there = std::ranges::find(stores, *to, &policy::StoreState::place);
    if (target == nullptr && !policy::takes_replicas(*there)) return std::unexpected(policy::refusal(*there));
    if (policy::joins_sibling(state, from->store, to->store, stores))
      return fail(Code::refused, fmt::format("node {} is in one process with another replica of range {}", options.to, options.range), "name another node");
    const auto allowed = policy::bar_others(stores, places->at(state.range.span.start).rule, from->store);
    if (std::ranges::find(allowed, *to, &policy::StoreState::place)->barred)
      return fail(Code::refused, fmt::format("node {} stands where the rule of range {} wants no replica", options.to, options.range), "name another node, or change the rule: see ddb-split place");
    return policy::ReplicaGoal{{*to}, {from->store}};
  });
}

Result<void> set_count(Session& session, const ReplicasOptions& options) {
  if (options.by_default == (options.count != 0)) return fail(Code::usage, "give either a count or --default", "see ddb-split replicas --help");
  const auto places = read_places(session);
  if (!places) return std::unexpected(places.error());
  return drive_one(session, options, [&](const policy::RangeState& state, const Survey& survey) -> Result<policy::ReplicaGoal> {
    const auto& rule = places->at(state.range.span.start).rule;
    if (!rule) return choose_count(session, options, state, survey);
    if (rule->replicas == options.count) return policy::arrange(state, *rule, survey.stores());
    return fail(Code::refused, fmt::format("range {} has a rule, which wants {} replicas", options.range, rule->replicas), "change the rule: see ddb-split place");
  });
}

Result<void> set_readers(Session& session, const ReplicasOptions& options) {
  return drive_one(session, options, [&](const policy::RangeState& state, const Survey& survey) -> Result<policy::ReplicaGoal> {
    policy::ReplicaGoal goal;
    const auto stores = survey.stores();
    for (const std::string& text : options.nodes) {
      uint64_t id = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
      if (error != std::errc{} || end != text.data() + text.size()) return fail(Code::usage, "not a node's id: " + text, "see ddb-split list");
      const auto node = survey.node(id);
      if (!node) return std::unexpected(node.error());
      const auto* there = proto::find_replica(state.range, node->store);
      if (there != nullptr && there->role != proto::ReplicaRole::learner)
        return fail(Code::refused, fmt::format("node {} has a replica of range {} that votes, and can be read", id, options.range), "name another node");
      const auto store = std::ranges::find(stores, *node, &policy::StoreState::place);
      if (there == nullptr && !policy::takes_replicas(*store)) return std::unexpected(policy::refusal(*store));
      goal.readers.push_back(*node);
    }
    return goal;
  });
}

Result<void> lead(Session& session, const ReplicasOptions& options) {
  Survey survey{session.hands};
  if (auto looked = survey.look({RangeId{options.range}}); !looked) return looked;
  const auto state = survey.range(RangeId{options.range});
  if (!state) return std::unexpected(state.error());
  const auto node = survey.node(options.node);
  if (!node) return std::unexpected(node.error());
  const auto* replica = proto::find_replica(state->range, node->store);
  if (replica == nullptr || replica->role != proto::ReplicaRole::voter) {
    return fail(Code::refused, fmt::format("node {} has no replica of range {} that votes", options.node, options.range), "move one there first");
  }
  const auto led = Driver{session.hands, survey, options.wait}.lead(RangeId{options.range}, replica->id);
  if (!led) return std::unexpected(led.error());
  begin_rows(session);
  print(session, *led);
  return {};
}

Result<void> drain(Session& session, const ReplicasOptions& options) {
  const auto places = read_places(session);
  if (!places) return std::unexpected(places.error());
  Survey survey{session.hands};
  if (auto looked = survey.look(); !looked) return looked;
  const auto node = survey.node(options.node);
  if (!node) return std::unexpected(node.error());
  const auto others = survey.stores();
  if (std::ranges::none_of(others, [&](const auto& store) { return store.place != *node && policy::takes_replicas(store); })) {
    return fail(Code::refused, fmt::format("node {} is the last one that can hold anything", options.node), "start another one first");
  }
  const auto ranges = survey.ranges_on(node->node);
  if (!options.partly) {
    if (auto checked = check_places(survey, *node, ranges, *places); !checked) return checked;
  }
  if (auto marked = mark(session, options.node, std::to_string(ranges.size())); !marked) return marked;

  cli::Progress progress{session.context.tool_name(), "ranges"};
  WaitNotes notes{session, progress};
  Driver driver{session.hands, survey, options.wait, std::ref(notes)};
  begin_rows(session);
  std::optional<Error> trouble;
  uint64_t done = 0, left = 0;
  for (const RangeId range : ranges) {
    const auto moved = driver.drive(range, [&](const policy::RangeState& state, const Survey& seen) -> Result<policy::ReplicaGoal> {
      if (std::ranges::any_of(seen.stores(), [&](const auto& store) { return store.place == *node && !store.draining; }))
        return fail(Code::refused, "it was undrained meanwhile", "drain it again, if that was a mistake");
      return policy::evacuate(state, node->store, policy::bar_others(seen.stores(), places->at(state.range.span.start).rule, node->store));
    });
    if (moved) {
      progress.update(++done, ranges.size());
      print(session, *moved);
      continue;
    }
    ++left;
    if (!trouble) trouble = moved.error();
  }
  if (!trouble) {
    if (::isatty(STDERR_FILENO) != 0)
      session.context.note(fmt::format("node {} holds nothing now: once it is stopped, ddb-split forget {} removes it from the cluster", options.node, options.node));
    return {};
  }
  trouble->message = fmt::format("node {} keeps {} of its {} replicas: {}", options.node, left, ranges.size(), trouble->message);
  return std::unexpected(std::move(*trouble));
}

Result<void> undrain(Session& session, const ReplicasOptions& options) {
  Survey survey{session.hands};
  if (auto looked = survey.look(); !looked) return looked;
  if (const auto node = survey.node(options.node); !node) return std::unexpected(node.error());
  return mark(session, options.node, std::nullopt);
}

Result<void> forget(Session& session, const ReplicasOptions& options) {
  Survey survey{session.hands};
  if (auto looked = survey.look(); !looked) return looked;
  const auto node = survey.info(options.node);
  if (!node) return std::unexpected(node.error());
  const std::string name = fmt::format("node {} at {}", options.node, node->address);
  const auto retired = status::read_retired_nodes(session.hands.meta());
  if (!retired) return std::unexpected(retired.error());
  const bool drained = retired->contains(node->node) && survey.ranges_on(node->node).empty();
  if (survey.answers(options.node))
    return fail(Code::refused, name + " is up", drained ? "it holds nothing: stop it first" : fmt::format("drain it first, by ddb-split drain {}, and stop it", options.node));
  if (!drained) return fail(Code::refused, name + " is still counted on", fmt::format("run ddb-split drain {} first", options.node));
  if (auto written = write_off(session, *node); !written) return written;
  session.context.note(name + " is forgotten");
  return {};
}

}  // namespace ddb::split
