#include "replicas.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <functional>

#include "cli/progress.hpp"
#include "client/fiber.hpp"
#include "keeper/action_queue.hpp"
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

/// Moves the replicas off a node, from a queue as upkeep does (U22, U23).
class Drain {
 public:
  Drain(Session& session, const ReplicasOptions& options, const policy::Places& places, policy::Place node)
      : options_{options}, places_{places}, node_{node}, fibers_{session.cluster.loop()}, session_{session, fibers_} {}

  /// `seen` has looked at these ranges.
  Result<void> run(const Survey& seen, const std::vector<RangeId>& ranges) {
    total_ = ranges.size();
    open_.insert(ranges.begin(), ranges.end());
    session_.cluster.loop().on_signal({SIGINT, SIGTERM}, [this](int signal) { interrupt(signal); });
    Result<void> result;
    fibers_.spawn([&] { result = work_off(plan(seen, ranges)); });
    session_.cluster.loop().run_until([this] { return fibers_.count() == 0; });
    if (!result) return result;
    progress_.clear();
    if (trouble_) {
      trouble_->message = fmt::format("node {} keeps {} of its {} replicas: {}", options_.node, total_ - done_, total_, trouble_->message);
      return std::unexpected(*trouble_);
    }
    if (::isatty(STDERR_FILENO) != 0)
      session_.context.note(fmt::format("node {0} holds nothing now: once it is stopped, ddb-split forget {0} removes it from the cluster", options_.node));
    return {};
  }

 private:
  using Stores = std::vector<policy::StoreState>;
  using Actions = std::list<keeper::ActionQueue::Action>;

  Result<policy::ReplicaGoal> goal_of(const policy::RangeState& state, const Stores& stores) const {
    return policy::evacuate(state, node_.store, policy::bar_others(stores, places_.at(state.range.span.start).rule, node_.store));
  }

  Actions plan(const Survey& seen, const std::vector<RangeId>& ranges) {
    Stores stores = seen.stores();
    for (const auto& store : stores) survey_.expect(store.place.node, store.answers);
    Actions actions;
    for (const RangeId range : ranges) {
      policy::Copy copy{.nodes = {node_.node}, .rank = UINT64_MAX};  // without a leader or a place, it goes last
      policy::Place to;
      const auto state = seen.range(range);
      if (const auto goal = state ? goal_of(*state, stores) : policy::ReplicaGoal{}; goal && !goal->present.empty()) {
        to = goal->present.front();
        ++std::ranges::find(stores, to, &policy::StoreState::place)->replicas;
        const auto* leader = proto::find_replica(state->range, state->leader);
        copy = {{leader != nullptr ? leader->node : node_.node, to.node}, state->bytes, state->applied.size()};
      }
      actions.push_back({std::move(copy), [this, range, to] { move_one(range, to); }});
    }
    return actions;
  }

  Result<void> work_off(Actions actions) {
    const auto limits = read_limits(session_);
    if (!limits) return std::unexpected(limits.error());
    auto claim = keeper::Claim::take_drain(session_.hands, node_.node);
    if (!claim) return std::unexpected(claim.error());
    if (auto marked = mark(session_, options_.node, std::to_string(total_)); !marked) return marked;
    begin_rows(session_);
    queue_.replace(std::move(actions), limits->copy_rate);
    for (; !queue_.idle(); session_.pause(std::chrono::milliseconds{20})) (void)claim->keep();  // without it, upkeep joins in
    return {};
  }

  void move_one(RangeId range, const policy::Place& planned) {
    Driver driver{session_.hands, survey_, options_.wait, WaitNotes{session_, progress_}};
    const auto moved = driver.drive(range, [&](const policy::RangeState& state, const Survey& seen) -> Result<policy::ReplicaGoal> {
      Stores stores = seen.stores();
      for (auto& store : stores) {
        if (store.place == node_ && !store.draining) return fail(Code::refused, "it was undrained meanwhile", "drain it again, if that was a mistake");
        store.replicas = store.place == planned ? 0 : store.replicas + 1;  // it is chosen again, if it still suits
      }
      return goal_of(state, stores);
    });
    if (moved) {
      progress_.update(++done_, total_);
      unprinted_.emplace(range, *moved);
    } else if (!trouble_) {
      trouble_ = moved.error();
    }
    open_.erase(range);
    print_finished();
  }

  /// Rows come by id, so each waits for the ranges before it.
  void print_finished() {
    while (!unprinted_.empty() && (open_.empty() || unprinted_.begin()->first < *open_.begin()))
      print(session_, unprinted_.extract(unprinted_.begin()).mapped());
  }

  void interrupt(int signal) {
    progress_.clear();
    open_.clear();
    print_finished();
    session_.context.out().flush();
    (void)std::signal(signal, SIG_DFL);
    (void)std::raise(signal);
  }

  const ReplicasOptions& options_;
  const policy::Places& places_;
  const policy::Place node_;
  client::Fibers fibers_;
  Session session_;
  Survey survey_{session_.hands};
  keeper::ActionQueue queue_{session_.hands, [this](std::function<void()> task) { fibers_.spawn(std::move(task)); }, keeper::ActionQueue::copies_max};
  cli::Progress progress_{session_.context.tool_name(), "ranges"};
  std::set<RangeId> open_;  // neither moved nor given up
  std::map<RangeId, policy::RangeState> unprinted_;
  uint64_t total_ = 0;
  uint64_t done_ = 0;
  std::optional<Error> trouble_;  // the first
};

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
  return Drain{session, options, *places, *node}.run(survey, ranges);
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
