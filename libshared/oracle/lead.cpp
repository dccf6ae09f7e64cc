// What an oracle's leader takes up, looks after, and lets go.
#include <algorithm>

#include "base/assert.hpp"
#include "oracle/machine.hpp"
#include "oracle/staging.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::oracle {

namespace {

using replica::RequestToken;
using std::chrono::milliseconds;

/// A leader that was not called for so long stood still (SIGSTOP, a suspended machine).
constexpr Duration pause_min = std::chrono::seconds{1};
constexpr Duration mark_interval = std::chrono::seconds{10};  // while no timestamps are asked for
constexpr Duration home_interval = std::chrono::seconds{3};
constexpr uint64_t compaction_revisions_max = 1000;  // of one command

}  // namespace

void Machine::became_leader() {
  const Instant now = host_.now();
  last_tick_ = leads_since_ = now;
  home_due_ = now + home_interval;  // whoever is elected while others start lets them
  wall_.begin();
  clocks_note_ = 0;
  read_clock_settings();
  grants_.begin(is_clocks_noted_, record_.mark, now);
  // The last leader may have renewed any lease a moment ago.
  each_row<LeaseRow>(host_.state(), lease_rows,
                     [&](uint64_t id, const LeaseRow& row) { leases_.set(LeaseId{id}, milliseconds{row.ttl_ms}, now); });
  each_row<StoreRow>(host_.state(), store_rows,
                     [&](uint64_t id, const StoreRow&) { stores_.set(StoreId{id}, store_lease, now); });
  wall_.tick(!beyond_mark_.empty());
}

void Machine::lost_leadership() {
  DDB_ASSERT(pending_.empty());  // dropped() came first
  clock_.stop();
  leases_.clear();
  stores_.clear();
  told_level_.clear();
  history_.clear();
  watches_.clear([&](RequestToken to) { reply(to, redirect()); });
  // Nothing was done for these: they may ask elsewhere.
  for (auto* waiters : {&gathered_, &confirming_, &beyond_mark_}) {
    for (const auto& waiting : std::exchange(*waiters, {})) reply(waiting.from, redirect());
  }
  confirmation_ = extension_ = compaction_ = page_ = 0;
  raising_ = 0;
}

void Machine::dropped(uint64_t cookie) {
  if (const auto found = pending_.extract(cookie)) {
    reply(found.mapped(),
          Error{Code::unknown_outcome, "the oracle's leader changed while the request was under way", {}, {}});
  }
  if (cookie == confirmation_) {
    confirmation_ = 0;
    for (const auto& waiting : std::exchange(confirming_, {})) reply(waiting.from, redirect());
  }
}

void Machine::tick() {
  if (!host_.leads()) return;
  const Instant now = host_.now();
  const Duration pause = now - std::exchange(last_tick_, now);
  if (pause >= pause_min) leases_.forgive(pause);
  wall_.tick(!beyond_mark_.empty());
  // While nobody asks for timestamps the mark only has to tell the log how time goes by, until nothing is left to be
  // forgotten. An idle oracle writes nothing, and the next to ask waits for one commit.
  const bool remembers = record_.first_remembered < record_.next_remembered;
  const bool wanted = drawn_ || (remembers && now >= mark_proposed_ + mark_interval);
  if ((wanted && clock_.low(now, wall_.trusted())) || !beyond_mark_.empty()) extend_mark();
  end_leases();
  compact();
  apply_pages();
  change_members();
  go_home();
  note_levels();
  tend_clocks();
}

/// One change at a time (N1), and none before it is known who is wanted: what is on its way may keep a member that leaves.
void Machine::change_members() {
  if (!host_.config_settled() || pending_.contains(addition_)) return;
  const auto step = next_step(host_.descriptor(), members_, host_.followers(), host_.id());
  if (step.next) (void)host_.propose_members(*step.next);  // what is refused now is due again with the next tick
  if (step.transfer) host_.transfer_away();
}

/// Whoever commits waits for the leader, so an operator may say where most of them are (Y1).
void Machine::go_home() {
  if (host_.now() < home_due_ || !host_.config_settled()) return;
  home_due_ = host_.now() + home_interval;
  const auto place = read_entries(host_.state(), proto::config_oracle_place, {});
  if (!place || place->empty()) return;
  const auto heir = heir_at(place->front().value, host_.descriptor(), members_, host_.followers(), host_.id());
  if (heir) (void)host_.hand_over(*heir);  // else a little later
}

void Machine::extend_mark() {
  if (extension_ != 0 || !wall_.has_started()) return;
  const Timestamp mark = clock_.next_mark(host_.now(), wall_.trusted());
  if (mark <= record_.mark) return;
  if (!host_.propose(codec::encode(Command{RaiseMark{mark}}), ++last_cookie_)) return;
  extension_ = last_cookie_;
  drawn_ = false;
  mark_proposed_ = host_.now();
}

void Machine::end_leases() {
  for (const LeaseId lease : leases_.end(host_.now())) {
    if (!host_.propose(codec::encode(Command{EndLease{lease}}), ++last_cookie_)) leases_.reprieve(lease);
  }
}

/// O4. One page at a time, so that heartbeats, timestamps and leases are served in between.
void Machine::apply_pages() {
  if (page_ != 0 || !is_applying_pages(host_.state())) return;
  if (host_.propose(codec::encode(Command{ApplyPage{}}), ++last_cookie_)) page_ = last_cookie_;
}

void Machine::compact() {
  const uint64_t revision = record_.revision.value;
  history_.note(record_.revision, host_.now());
  if (compaction_ != 0) return;
  uint64_t target = history_.outweighed().value;
  if (revision > options_.history_revisions)
    target = std::max(target, std::min(history_.old(host_.now()).value, revision - options_.history_revisions));
  if (revision > options_.history_revisions_max) target = std::max(target, revision - options_.history_revisions_max);
  if (target <= record_.compacted.value) return;
  target = std::min(target, record_.compacted.value + compaction_revisions_max);
  if (host_.propose(codec::encode(Command{Compact{Revision{target}}}), ++last_cookie_)) compaction_ = last_cookie_;
}

}  // namespace ddb::oracle
