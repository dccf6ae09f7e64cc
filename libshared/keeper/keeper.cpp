#include "keeper/keeper.hpp"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "keeper/act.hpp"
#include "keeper/rules.hpp"
#include "keeper/write_off.hpp"
#include "policy/growth.hpp"

namespace ddb::keeper {

namespace {

using policy::Decision;

constexpr size_t actions_max = 16;                           // at a time
constexpr Duration grace = std::chrono::seconds{5};          // for what others would wait for, at the end
constexpr Duration repeat_after = std::chrono::minutes{10};  // what still stands is told again
constexpr Duration load_followed = std::chrono::minutes{1};  // a split resets the figures that show a load
constexpr Duration repair_followed = std::chrono::seconds{15};
constexpr Duration turn_pause = std::chrono::milliseconds{20};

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

/// What clients would wait for is brought to its end, copies are gone on with by the next one. Who looks once does all of it.
void Keeper::finish() {
  const Instant end = cluster_.now() + grace;
  const auto is_needed = [&] { return options_.once && !stopping_ ? busy_ > 0 : hurried_ > 0 && cluster_.now() < end; };
  while (is_needed() && cluster_.pause(turn_pause)) {
  }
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
  auto found = gather(cluster_, Extent::noteworthy);
  if (!found) return std::unexpected(found.error());
  auto rules = read_rules(cluster_);
  if (!rules) return std::unexpected(rules.error());
  upkeep_.rules = *std::move(rules);
  auto counts = read_replica_counts(cluster_);
  if (!counts) return std::unexpected(counts.error());
  upkeep_.counts = *std::move(counts);
  const auto gathered = std::make_shared<const Gathered>(*std::move(found));
  for (const auto& complaint : gathered->complaints) {
    if (complaints_.insert(complaint).second) shell_.note(complaint);
  }
  if (policy::has_fast_growth(gathered->figures, gathered->limits)) follows_until_ = cluster_.now() + load_followed;
  std::map<Told, Timestamp> standing;
  for (const Decision& decision : upkeep_.decide(gathered->figures, gathered->limits, gathered->now)) {
    const Told what{decision.job, decision.range, decision.acts()};
    const auto told = told_.find(what);
    const bool is_news = told == told_.end() || policy::time_since(told->second, gathered->now) >= repeat_after;
    standing[what] = is_news ? gathered->now : told->second;
    if (!decision.acts()) {
      if (is_news) shell_.tell(decision, {}, gathered->now);
    } else if (!options_.dry_run) {
      if (busy_ < actions_max) begin(decision, gathered);
    } else if (is_news) {
      const auto cuts = find_cuts(cluster_, decision, gathered->figures);
      shell_.tell(decision, cuts.value_or(std::vector<Bytes>{}), gathered->now);
    }
  }
  told_ = std::move(standing);
  if (options_.dry_run) return {};
  const auto forgotten = write_off_replaced(cluster_, *gathered, upkeep_.memory);
  if (!forgotten) return std::unexpected(forgotten.error());
  for (const auto& node : *forgotten)
    shell_.note(fmt::format("node {} is forgotten: another node has replaced it at {}", node.node.value, node.address));
  return {};
}

void Keeper::begin(const Decision& decision, const std::shared_ptr<const Gathered>& gathered) {
  upkeep_.begin(decision);
  // A round begins only two copies for each node, and more ranges may be waiting.
  if (decision.job == policy::Job::repair) follows_until_ = std::max(follows_until_, cluster_.now() + repair_followed);
  const bool copies = std::holds_alternative<policy::MoveAction>(decision.action) ||
                      std::holds_alternative<policy::PlaceAction>(decision.action) ||
                      std::holds_alternative<policy::ReadersAction>(decision.action);
  const bool hurried = !copies;
  ++busy_;
  hurried_ += hurried;
  shell_.spawn([this, decision, gathered, hurried] {
    carry_out(decision, *gathered);
    --busy_;
    hurried_ -= hurried;
  });
}

void Keeper::carry_out(const Decision& decision, const Gathered& gathered) {
  const auto cuts = find_cuts(cluster_, decision, gathered.figures);
  if (cuts) shell_.tell(decision, *cuts, gathered.now);
  Result<void> done = cuts ? prepare(*cuts, gathered.now) : std::unexpected(cuts.error());
  if (done) done = act(cluster_, decision, *cuts);
  if ((stopping_ || cluster_.ending()) && !done) return;
  if (done && !DDB_KEEPS("U8.known")) upkeep_.cut(*cuts, gathered.now);
  upkeep_.end(decision, gathered.now, done ? nullptr : &done.error());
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
  if (written) saved_ = now;
  return written;
}

}  // namespace ddb::keeper
