#include "keeper/keeper.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "keeper/act.hpp"
#include "keeper/driver.hpp"
#include "keeper/rules.hpp"
#include "keeper/write_off.hpp"
#include "policy/growth.hpp"

namespace ddb::keeper {

namespace {

using policy::Decision;

constexpr Duration grace = std::chrono::seconds{5};          // for what others would wait for, at the end
constexpr Duration repeat_after = std::chrono::minutes{10};  // what still stands is told again
constexpr Duration load_followed = std::chrono::minutes{1};  // a split resets the figures that show a load
constexpr Duration copies_followed = std::chrono::seconds{15};
// So few copies, of so many seconds' bytes, may be made long before the next usual round.
constexpr size_t few_copies = 500;
constexpr uint64_t few_copies_seconds = 10;
constexpr uint64_t quick_copy_bytes = 1 << 20;
constexpr Duration turn_pause = std::chrono::milliseconds{20};

bool is_left_to_command(const Decision& decision, const env::MetaRange& drains) {
  const auto* move = std::get_if<policy::MoveAction>(&decision.action);
  return move != nullptr &&
         std::ranges::count(drains.entries, drain_claim_prefix + proto::meta_id(move->from.node.value), &env::MetaEntry::key) > 0;
}

}  // namespace

/// Whatever keeps one round from being done, the next one may do.
void Keeper::note(const std::string& line) {
  if (std::exchange(noted_, line) != line) shell_.note(line);
}

Result<void> Keeper::watch() {
  for (;;) {
    auto known = recall(cluster_);
    if (!known) return std::unexpected(known.error());
    known->uneven.merge(upkeep_.memory.uneven);
    known->silent.merge(upkeep_.memory.silent);
    upkeep_.memory = *std::move(known);
    if (auto looked = look(); !looked) return looked;
    if (options_.once || stopping_) return {};
    shell_.rest();
    if (stopping_) return {};
  }
}

Result<void> Keeper::serve() {
  shell_.spawn([this] { keep_office(); });
  Result<void> last;
  while (!stopping_ && !cluster_.ending()) {
    last = round();
    if (options_.once) break;
    if (!last) note(to_string(last.error()));
    if (!stopping_) shell_.rest();
  }
  finish();
  if (election_.held()) (void)remember();
  election_.leave();
  return options_.once ? last : Result<void>{};
}

/// Whoever looks seldom, or copies for long, holds it all the same.
void Keeper::keep_office() {
  while (cluster_.pause(LeaderElection::term / 3)) {
    if (election_.held()) (void)election_.confirm();
  }
}

/// What clients would wait for is brought to its end, and so are small copies, which would leave many learners behind. The next keeper
/// goes on with large ones. Who looks once does all of it.
void Keeper::finish() {
  while (options_.once && !stopping_ && !(copies_.idle() && changes_.idle()) && cluster_.pause(turn_pause)) {
  }
  drop_queued();
  for (const Instant end = cluster_.now() + grace; hurried_ > 0 && cluster_.now() < end && cluster_.pause(turn_pause);) {
  }
  record_copies();
  upkeep_.memory.backlog = {};
}

void Keeper::drop_queued() {
  copies_.clear();
  changes_.clear();
}

/// A copy counts as under way until the next round begins: figures that were asked for before its end would have it planned again.
void Keeper::record_copies() {
  for (const auto& [decision, decided, done] : std::exchange(copied_, {}))
    upkeep_.end(decision, decided, done ? nullptr : &done.error());
}

Result<void> Keeper::round() {
  const Revision before = election_.since();
  const auto ours = election_.take();
  if (!ours) return std::unexpected(ours.error());
  if (!*ours) {
    if (options_.once)
      return fail(Code::try_again, "the ranges are looked after by " + election_.holder(), "nothing has to be done");
    note("standing by: the ranges are looked after by " + election_.holder());
    return {};
  }
  if (election_.since() != before) {
    if (auto taken = take_over(); !taken) return taken;
  }
  auto looked = look();
  if (looked) noted_.clear();
  (void)remember();  // or with the next round's
  return looked;
}

/// What was thought out under an earlier term is over, and so is what was remembered then. Nothing is written meanwhile: it would be
/// missing from what is read.
Result<void> Keeper::take_over() {
  drop_queued();
  copied_.clear();
  if (auto waited = wait_for_turn(); !waited) return waited;
  saving_ = true;
  auto known = recall(cluster_);
  saving_ = false;
  if (!known) {
    election_.leave();
    return std::unexpected(known.error());
  }
  upkeep_ = policy::Upkeep{*known};
  saved_ = *std::move(known);
  return {};
}

Result<void> Keeper::look() {
  record_copies();
  auto found = gather(cluster_, Extent::noteworthy);
  if (!found) return std::unexpected(found.error());
  auto rules = read_rules(cluster_);
  if (!rules) return std::unexpected(rules.error());
  upkeep_.rules = *std::move(rules);
  auto counts = read_replica_counts(cluster_);
  if (!counts) return std::unexpected(counts.error());
  upkeep_.counts = *std::move(counts);
  const auto drains = cluster_.meta().range(drain_claim_prefix, prefix_end(drain_claim_prefix));
  if (!drains) return std::unexpected(drains.error());
  const auto gathered = std::make_shared<const Gathered>(*std::move(found));
  for (const auto& complaint : gathered->complaints) {
    if (complaints_.insert(complaint).second) shell_.note(complaint);
  }
  if (policy::has_fast_growth(gathered->figures, gathered->limits)) follows_until_ = cluster_.now() + load_followed;
  for (const auto& node : gathered->figures.nodes)
    survey_.expect(node.node, std::ranges::count(gathered->figures.said, node.store, &proto::FiguresReply::store) > 0);
  auto decisions = upkeep_.decide(gathered->figures, gathered->limits, gathered->now);
  report(decisions, *gathered);
  if (options_.dry_run) return {};
  enqueue(std::move(decisions), gathered, *drains);
  const auto forgotten = write_off_replaced(cluster_, *gathered, upkeep_.memory);
  if (!forgotten) return std::unexpected(forgotten.error());
  for (const auto& node : *forgotten)
    shell_.note(fmt::format("node {} is forgotten: another node has replaced it at {}", node.node.value, node.address));
  return {};
}

/// Tells the decisions that will not be carried out, if they are news.
void Keeper::report(const std::vector<Decision>& decisions, const Gathered& gathered) {
  std::map<Told, Timestamp> standing;
  for (const Decision& decision : decisions) {
    if (decision.acts() && !options_.dry_run) continue;
    const Told what{decision.job, decision.range, decision.acts()};
    const auto told = told_.find(what);
    const bool is_news = told == told_.end() || policy::time_since(told->second, gathered.now) >= repeat_after;
    standing[what] = is_news ? gathered.now : told->second;
    if (is_news)
      shell_.tell(decision, find_cuts(cluster_, decision, gathered.figures).value_or(std::vector<Bytes>{}), gathered.now);
  }
  told_ = std::move(standing);
}

/// U22. Nothing may wait between the decisions and this call, or the old queue could begin one of their ranges.
void Keeper::enqueue(std::vector<Decision> decisions, const std::shared_ptr<const Gathered>& gathered,
                     const env::MetaRange& drains) {
  std::list<ActionQueue::Action> copies, changes;
  uint64_t bytes = 0;
  for (Decision& planned : decisions) {
    if (!planned.acts() || is_left_to_command(planned, drains)) continue;
    const auto decision = std::make_shared<const Decision>(std::move(planned));
    const bool is_copy = !decision->copy.nodes.empty(), hurried = !is_copy || decision->copy.bytes <= quick_copy_bytes;
    const auto taken = [this, decision, hurried] {
      upkeep_.begin(*decision);
      hurried_ += hurried;
    };
    const auto run_one = [this, decision, gathered, hurried] {
      carry_out(*decision, *gathered);
      hurried_ -= hurried;
    };
    (is_copy ? copies : changes).push_back({decision->copy, run_one, taken});
    if (is_copy) bytes += decision->copy.bytes;
  }
  const uint64_t rate = gathered->limits.copy_rate;
  // Stores with many ranges report only some of them (U2), so more may be due.
  if (!copies.empty() && copies.size() < few_copies && bytes < few_copies_seconds * rate)
    follows_until_ = std::max(follows_until_, cluster_.now() + copies_followed);
  copies_.replace(std::move(copies), rate);
  changes_.replace(std::move(changes), rate);
}

void Keeper::carry_out(const Decision& decision, const Gathered& gathered) {
  const auto cuts = find_cuts(cluster_, decision, gathered.figures);
  if (cuts) shell_.tell(decision, *cuts, gathered.now);
  const bool is_optional_move = decision.job >= policy::Job::balance && !decision.copy.nodes.empty();
  const auto* border = std::get_if<policy::BorderAction>(&decision.action);
  Result<void> done;
  if (!cuts) done = std::unexpected(cuts.error());
  else if (is_optional_move) done = prepare_move(decision.range, gathered.now);
  else done = prepare(border != nullptr ? border->keys : *cuts, gathered.now);
  if (!election_.held()) drop_queued();
  if (done) done = act(cluster_, survey_, decision, *cuts);
  if ((stopping_ || cluster_.ending()) && !done) return;
  if (done && !DDB_KEEPS("U8.known")) upkeep_.cut(*cuts, gathered.now);
  if (decision.copy.nodes.empty()) upkeep_.end(decision, gathered.now, done ? nullptr : &done.error());
  else copied_.push_back({decision, gathered.now, done});
  if (!done)
    shell_.note(fmt::format("{} of range {}: {}", policy::name_of(decision.job), decision.range.value, to_string(done.error())));
}

/// U8: cuts are known before they are made. However this ends, whoever looks after the ranges by then would merge them again.
Result<void> Keeper::prepare(const std::vector<Bytes>& cuts, Timestamp now) {
  if (cuts.empty() || !DDB_KEEPS("U8.known")) return election_.confirm();
  if (auto waited = wait_for_turn(); !waited) return waited;
  upkeep_.cut(cuts, now);
  return remember();
}

/// U26. It writes only its own key, because remember() compares all that is known of all ranges.
Result<void> Keeper::prepare_move(RangeId range, Timestamp now) {
  policy::Memory mark;
  mark.moving[range] = saved_.moving[range] = upkeep_.memory.moving[range] = now;
  return election_.write(policy::changes_of({}, mark));
}

Result<void> Keeper::wait_for_turn() {
  while (saving_) {
    if (auto waited = cluster_.pause(turn_pause); !waited) return waited;
  }
  return {};
}

/// What could not be written is written with the next round's.
Result<void> Keeper::remember() {
  if (auto waited = wait_for_turn(); !waited) return waited;
  const auto changes = policy::changes_of(saved_, upkeep_.memory);
  if (changes.empty()) return {};
  const policy::Memory now = upkeep_.memory;
  saving_ = true;
  auto written = election_.write(changes);
  saving_ = false;
  if (!written) return written;
  saved_ = now;
  saved_.moving = upkeep_.memory.moving;  // prepare_move() may have stored more meanwhile
  saved_.moving.insert(now.moving.begin(), now.moving.end());
  return {};
}

}  // namespace ddb::keeper
