#include "txn/coordinator.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "proto/changes.hpp"
#include "txn/cell_reads.hpp"
#include "txn/large_attempt.hpp"
#include "txn/locked_rows.hpp"
#include "txn/read_times.hpp"
#include "txn/staged_attempt.hpp"
#include "txn/validation.hpp"

namespace ddb::txn {

namespace {

constexpr uint32_t refreshes_max = 8;  // K2: then the conflict is heard of
constexpr uint32_t failed_proofs_max = 8;  // of one commit

constexpr Calls::CallId cached_call = UINT64_MAX;  // of a read that the cache answers

using proto::RangeReply;

/// The range turned the request itself away: this copy of it did nothing and will do nothing.
bool certain(Code code) {
  return code == Code::too_long || code == Code::store_full || code == Code::too_old || code == Code::usage ||
         code == Code::refused || code == Code::try_again ||  // U11
         code == Code::busy || code == Code::deadlock;
}

/// P20: only a fresh timestamp will do.
bool is_unconfirmed(const RangeReply& reply) {
  const auto* error = std::get_if<Error>(&reply);
  const auto* rows = std::get_if<proto::ReadReply>(&reply);
  return error != nullptr ? error->code == Code::too_old : rows != nullptr && !rows->is_newest;
}

}  // namespace

Coordinator::Coordinator(const Options& options)
    : ranges_{options.ranges != nullptr ? *options.ranges : static_cast<const Ranges&>(one_range_)},
      options_{options},
      isolation_{options.isolation},
      begun_{options.read_ts || options.goes_on} {}  // a given timestamp is of something larger, too

Effects Coordinator::take() {
  if (!cache_hits_.empty())
    for (auto& [id, reply] : std::exchange(cache_hits_, {})) read_answered(id, std::move(reply));
  Effects out = std::exchange(effects_, {});
  const WantedTimestamp::Notice notice = wanted_.take_notice();
  out.want_timestamp = notice.want_timestamp;
  out.known_above = notice.known_above;
  out.spare_will_do = notice.spare_will_do;
  out.sends = calls_.take();
  return out;
}

bool Coordinator::has_effects() const {
  return wanted_.has_notice() || calls_.has_sends() || !effects_.reads.empty() || effects_.outcome || !cache_hits_.empty();
}

Timestamp Coordinator::highest_used() const {
  const Timestamp locks = attempt_ ? attempt_->min_commit_ts().prev() : Timestamp{};
  return std::max({timeline_.highest(), c0_, locks});
}

void Coordinator::timestamp(Result<Timestamp> ts, Timestamp latest) {
  if (!wanted_.end()) return;  // given up
  if (wanted_.take_stale() && phase_ == Phase::open) return reads_.empty() ? void() : wanted_.ask();
  latest_ = latest;
  switch (phase_) {
    case Phase::starting: return ts ? start_attempt(*ts) : finish(std::unexpected(std::move(ts.error())));
    case Phase::committing: return ts ? attempt_->timestamp(*ts) : settle(std::move(ts.error()));
    case Phase::refreshing: return ts ? refresh_at(*ts) : finish(std::unexpected(std::move(refusal_)));
    default: DDB_ASSERT(phase_ == Phase::open);
  }
  if (!ts) {
    moving_ = false;
    while (!reads_.empty()) finish_read(reads_.begin()->first, std::unexpected(ts.error()));
    return;
  }
  timeline_.offer_id(*ts);
  if (timeline_.now_since()) return settle_now(*ts);
  timeline_.move_to(*ts);
  send_waiting_reads();
}

void Coordinator::spare_timestamp(Timestamp spare, Timestamp latest) {
  if (!wanted_.is_wanted()) return;  // given up
  DDB_ASSERT(phase_ == Phase::starting && !timeline_.id());
  c0_is_spare_ = true;
  timestamp(spare, latest);
}

/// K2 or P22, for what was read without a timestamp.
void Coordinator::settle_now(Timestamp at) {
  moving_ = true;
  const auto passed = [this, statement = statement_](Timestamp valid) {
    if (statement != statement_) return;
    moving_ = false;
    if (phase_ != Phase::open) return;
    timeline_.settle_at(valid);
    send_waiting_reads();
  };
  const auto failed = [this, statement = statement_](const Error& error) {
    if (statement != statement_) return;
    moving_ = false;
    while (phase_ == Phase::open && !reads_.empty()) finish_read(reads_.begin()->first, std::unexpected(error));
  };
  const Timestamp since = *timeline_.now_since();
  const CurrentReads* current = timeline_.current();
  if (current == nullptr) return revalidator_.validate_reads(since, at, [passed, at] { passed(at); }, failed);
  current->find_bound(calls_, ranges_, since, at, [passed, failed](Result<Timestamp> bound) { bound ? passed(*bound) : failed(bound.error()); });
}

void Coordinator::reply(uint64_t token, RangeReply reply) {
  if (const auto* lock = std::get_if<proto::UnprovenLock>(&reply)) return calls_.reply(token, note_unproven(*lock));
  calls_.reply(token, std::move(reply));
}

void Coordinator::no_answer(uint64_t token, const Error& why) { calls_.no_answer(token, why); }

void Coordinator::give_up() {
  LockedRows locked = locks_.rows();
  for (const auto& [id, read] : reads_)
    if (read.lock != env::LockMode::none && read.guess == Guess::no) locked.add(read.key);  // or has its place there
  if (row_wait_.is_waiting()) locked.add(row_wait_.key());
  wanted_.end();
  moving_ = false;
  while (!reads_.empty()) {
    const auto& [id, read] = *reads_.begin();
    finish_read(id, std::unexpected(read.obstacle ? read.obstacle->as_error() : unanswered(calls_.trouble(read.call).why)));
  }
  const Calls::Trouble trouble = calls_.trouble(call_);
  const Phase phase = phase_;
  if (phase == Phase::starting) finish(std::unexpected(restarts_ > 0 ? refusal_ : unanswered({})));
  if (phase == Phase::refreshing) finish(std::unexpected(std::move(refusal_)));
  if (phase == Phase::settling) finish(std::unexpected(unsettled(trouble.why)));
  if (phase == Phase::committing && attempt_) finish(std::unexpected(uncertainty({}, attempt_->in_doubt())));
  if (phase == Phase::committing && !attempt_) {
    finish(std::unexpected(uncertainty(obstacle_ ? obstacle_->as_error() : trouble.why, in_doubt_ || trouble.in_doubt)));
  }
  wanted_.withdraw_notice();
  calls_.clear();
  locks_.restore(std::move(locked));  // for leave(), which is yet to come
}

uint64_t Coordinator::read(Bytes key, proto::ReadRequest request) { return add_read(std::move(key), std::move(request), env::LockMode::none); }

uint64_t Coordinator::read_speculatively(Bytes key, proto::ReadRequest request) {
  const ReadId id = read(std::move(key), std::move(request));
  reads_.at(id).speculative = true;
  return id;
}

uint64_t Coordinator::read_now(Bytes key, bool asked) {
  proto::ReadRequest request;
  request.keys = {key};
  const bool is_near = !asked && (ranges_.reads_near(key) || (cache() != nullptr && cache()->knows(key)));
  if (is_near || !timeline_.begin_read_now()) return read(std::move(key), std::move(request));
  reads_[++last_read_] = {.key = std::move(key), .request = std::move(request), .validated = validates_};
  send_read(last_read_);
  return last_read_;
}

Coordinator::ReadId Coordinator::add_read(Bytes key, proto::ReadRequest&& request, env::LockMode lock, Guess guess) {
  DDB_ASSERT(phase_ == Phase::open);
  timeline_.begin_read();
  const ReadId id = ++last_read_;
  PendingRead& added = reads_.try_emplace(id, std::move(key), std::move(request), lock).first->second;
  added.validated = validates_;
  added.cells = cells_;
  if (guess != Guess::no) reads_.at(id).guess = guess;
  if (moving_) return id;
  timeline_.read_ts() ? send_read(id) : wanted_.ask();
  return id;
}

void Coordinator::drop(ReadId id) {
  const auto read = reads_.extract(id);
  if (read) calls_.cancel(read.mapped().call);
  if (read && read.mapped().lock != env::LockMode::none) {
    const std::vector<Bytes>& keys = read.mapped().request.keys;
    keys.size() == 1 ? locks_.unlock(keys.front()) : locks_.note_locked(keys);  // it may have them
  }
  leave_choice(id);
}

void Coordinator::send_read(ReadId id) {
  PendingRead& read = reads_.at(id);
  if (timeline_.now_since()) return void(read.call = 0);  // settle_now() sends it
  if (!timeline_.takes_turn(id)) return;
  const bool lacks_id = read.lock != env::LockMode::none && !timeline_.id();  // its leader has taken its timestamp (P20)
  if (lacks_id || (timeline_.needs_confirmation() && !leader_can_confirm(read))) {
    read.call = 0;
    return moving_ ? void() : end_reuse();
  }
  timeline_.stamp(read.request);
  const bool locks = read.lock != env::LockMode::none;
  if (locks) {
    locks_.stamp(read.request);
    read.request.lock = read.lock;
    std::tie(read.request.earlier, read.request.earlier_cells) = dependencies_.few_keys_read();
    read.request.sees_holders = options_.proves_locks && isolation_ == env::Isolation::read_committed;
  }
  if (read.request.parts > 0) read.request.index = indexes_.find(*read.request.scan, timeline_.read_ts());
  // It has passed, or E1, or F15.
  read.request.anywhere = (timeline_.is_given() || ranges_.reads_near(read.key) || read.request.index) && !locks && timeline_.read_ts();
  if (read.request.anywhere && proto::asks_for_recent_changes(read.request.select, timeline_.read_ts())) read.request.anywhere = false;  // J4
  if (timeline_.is_given()) read.request.postponed = recovery_.postponed();  // J3
  if (read.guess != Guess::no) prefetched_.note_sent(read.request);
  else if (!prefetched_.empty() && answers_from_prefetched(id, read)) return;
  if (auto hit = cache() != nullptr ? cache()->find(read.key, read.request) : std::nullopt) {
    read.call = cached_call;
    cache_hits_.emplace_back(id, *std::move(hit));
    return;
  }
  read.call = calls_.call(read.key, read.request, [this, id](Answer&& answer) { read_answered(id, std::move(answer.reply)); }, errand());
}

uint64_t Coordinator::prefetch(std::vector<Bytes> keys, env::Lock mode, bool may_move) {
  return add_lock(std::move(keys), mode, false, may_move ? Guess::movable : Guess::fixed);
}

/// PF3: a lock cannot be made weaker again, so no guess makes one stronger. A repetition keeps all locks of its last attempt anyway (K13).
std::optional<env::Lock> Coordinator::lock_to_prefetch(const env::KeyGuess& guess) const {
  if (timeline_.is_given() || (cache() != nullptr && cache()->knows(guess.key))) return std::nullopt;
  const bool is_weakest = guess.lock.mode <= env::LockMode::key_share && guess.lock.absent == env::LockMode::none;
  const bool may_lock = is_weakest || locks_.has_taken_locks() || !locks_.rows().keys().contains(guess.key);
  const Timestamp at = timeline_.prefetch_ts();
  return may_lock ? prefetched_.lock_to_fetch(guess, at) : prefetched_.lock_to_fetch({guess.key}, at);
}

/// PF1, PF2. False: the read has to be sent.
bool Coordinator::answers_from_prefetched(ReadId id, PendingRead& read) {
  const bool locks = read.lock != env::LockMode::none;
  if (prefetched_.is_in_the_way(read.request) && DDB_KEEPS("PF2")) return discard_prefetched(), false;
  auto reply = prefetched_.answer(read.request);
  if (!reply) {
    if (locks && DDB_KEEPS("PF2")) read.waits_later |= std::exchange(read.request.waits, false);
    return false;
  }
  if (locks) locks_.note_locked(read.request.keys);  // now, because another read may discard the guesses before take()
  read.call = cached_call;
  cache_hits_.emplace_back(id, *std::move(reply));
  return true;
}

void Coordinator::discard_prefetched() {
  if (prefetched_.empty()) return;
  for (auto next = reads_.begin(); next != reads_.end();) {
    const auto& [id, read] = *next++;
    if (read.guess == Guess::no) continue;
    calls_.cancel(read.call);
    finish_read(id, proto::ReadReply{});
  }
  const PrefetchedRows discarded = std::exchange(prefetched_, {});
  locks_.release_unused(discarded.locked_keys(), discarded.last_request());
}

void Coordinator::send_waiting_reads() {
  for (const auto& [id, read] : reads_) {
    if (read.call == 0 && !moving_) send_read(id);
  }
}

/// P16, P20. With a fresh timestamp, a near replica or the cache would spare the trip to the leader.
bool Coordinator::leader_can_confirm(const PendingRead& read) const {
  const CurrentReads* current = timeline_.current();
  const bool fits = current ? read.lock == env::LockMode::none && current->admits(read.request) : !read.request.scan && !read.request.keys.empty();
  if (!fits || ranges_.reads_near(read.key)) return false;
  return cache() == nullptr || !cache()->knows(read.key);
}

/// P16: all reads that are under way start again at a fresh timestamp, once K2 has validated the answered ones there.
void Coordinator::end_reuse() {
  if (!timeline_.end_reuse()) return;
  moving_ = !reads_.empty();
  if (moving_) wanted_.ask();
}

void Coordinator::read_current(Timestamp known) {
  if (!wanted_.is_wanted()) timeline_.read_current(known);
}

/// Reads change nothing that a repetition could double: they are repeated until someone answers.
void Coordinator::read_answered(ReadId id, RangeReply&& reply) {
  const auto read = reads_.find(id);
  if (read == reads_.end()) return;
  read->second.obstacle.reset();
  const Guess guess = read->second.guess;
  if (!std::holds_alternative<proto::ReadReply>(reply)) {  // PF2
    if (guess != Guess::no) return finish_read(id, proto::ReadReply{});
    if (DDB_KEEPS("PF2")) discard_prefetched();
  }
  if (const auto* locked = std::get_if<proto::Locked>(&reply)) {
    read->second.obstacle.emplace(*locked);
    return recovery_.clear_away(*locked, [this, id] {
      if (reads_.contains(id)) send_read(id);
    });
  }
  if (const auto* way = std::get_if<proto::GiveWay>(&reply)) return must_wait(id, *way);
  if (read->second.request.wants_current && is_unconfirmed(reply)) {
    read->second.call = 0;
    if (!moving_) timeline_.current() ? end_reuse() : send_read(id);
    return;
  }
  if (auto* error = std::get_if<Error>(&reply)) return finish_read(id, std::unexpected(std::move(*error)));
  auto* done = std::get_if<proto::ReadReply>(&reply);
  const proto::ReadRequest& asked = read->second.request;
  if (done == nullptr || done->values.size() != asked.keys.size() || done->busy.size() > asked.keys.size())
    return finish_read(id, std::unexpected(bad_reply()));
  begun_ = true;
  if (cache() != nullptr && !done->from_cache) cache()->learn(read->second.key, asked, *done);
  if (timeline_.is_choosing()) return choose(id, std::move(*done));
  if (!done->busy.empty() && std::exchange(read->second.waits_later, false)) {  // PF2
    discard_prefetched();
    read->second.request.waits = true;
    read->second.call = 0;
    return moving_ ? void() : send_read(id);
  }
  if (read->second.lock != env::LockMode::none && guess == Guess::no) {
    locks_.end_wait();
    locks_.note_locked(std::span{asked.keys}.first(asked.keys.size() - done->busy.size()));
  }
  if (DDB_KEEPS("R6") && (moving_ || asked.read_ts != timeline_.read_ts())) {  // from before read_ts moved, or amid that: it is read again
    read->second.call = 0;
    if (!moving_) send_read(id);
    return;
  }
  if (asked.wants_newest && !done->is_newest) {  // UP4
    read->second.call = 0;
    return end_reuse();
  }
  if (!timeline_.read_ts()) timeline_.note_read_now(done->read_ts);
  const bool moves = timeline_.read_ts() && done->read_ts > timeline_.read_ts();
  if (moves && guess == Guess::fixed) return finish_read(id, proto::ReadReply{});
  if (moves && guess == Guess::no && DDB_KEEPS("PF1")) discard_prefetched();
  if (moves && read->second.lock != env::LockMode::none) contended_ = read->second.key;
  moves ? move_reads(id, std::move(*done)) : take_read(id, std::move(*done));
}

/// X2: another one tells the time.
void Coordinator::leave_choice(ReadId id) {
  if (timeline_.leave_choice(id)) send_waiting_reads();
}

/// X2.
void Coordinator::choose(ReadId id, proto::ReadReply reply) {
  timeline_.choose(reply);
  take_read(id, std::move(reply));
  send_waiting_reads();
}

void Coordinator::take_read(ReadId id, proto::ReadReply&& reply) {
  const PendingRead& read = reads_.at(id);
  timeline_.note_confirmed(read.request, reply);
  if (read.guess != Guess::no) {
    prefetched_.note_reply(read.request, std::move(reply), timeline_.read_ts());
    return finish_read(id, proto::ReadReply{});
  }
  dependencies_.note_reply(read, reply, timeline_.read_ts());
  if (reply.index && reply.rest) indexes_.add(*reply.rest, read.request.read_ts, *reply.index);
  finish_read(id, std::move(reply));
}

/// K2: what was read before has to be so at the read's own timestamp as well. Reads that are answered meanwhile wait.
void Coordinator::move_reads(ReadId id, proto::ReadReply reply) {
  moving_ = true;
  const Timestamp at = reply.read_ts;
  const proto::ReadRequest& asked = reads_.at(id).request;
  const bool validated = reply.validated && std::pair{asked.earlier, asked.earlier_cells} == dependencies_.few_keys_read();  // K16: another read may have come between
  const auto passed = [this, id, at, statement = statement_, reply = std::move(reply)] {
    if (statement != statement_) return;
    moving_ = false;
    if (phase_ != Phase::open) return;
    timeline_.move_to(at);
    if (reads_.contains(id)) take_read(id, proto::ReadReply{reply});
    send_waiting_reads();
  };
  const auto failed = [this, id, statement = statement_](Error error) {
    if (statement != statement_) return;
    moving_ = false;
    if (phase_ != Phase::open) return;
    if (reads_.contains(id)) finish_read(id, std::unexpected(std::move(error)));
    send_waiting_reads();
  };
  validated ? passed() : revalidator_.validate_reads(timeline_.read_ts(), at, passed, failed);
}

void Coordinator::next_statement(bool again) {
  DDB_ASSERT(phase_ == Phase::open);
  DDB_ASSERT(reads_.empty());
  timeline_.reset_snapshot();
  if (isolation_ != env::Isolation::read_committed || !timeline_.has_read() || timeline_.is_given()) return;
  if (again) discard_prefetched();
  ++statement_;  // a failed statement may leave a validation or a request for a timestamp behind
  moving_ = false;
  wanted_.mark_stale();
  dependencies_.end_statement(again, timeline_.end_statement());
}

void Coordinator::choose_snapshot(env::Snapshot source) {
  if (source == env::Snapshot::fresh) return timeline_.needs_confirmation() ? end_reuse() : void();
  if (!wanted_.is_wanted()) timeline_.borrow_snapshot(source);
}

void Coordinator::read_anew() {
  DDB_ASSERT(phase_ == Phase::open);
  DDB_ASSERT(reads_.empty());
  discard_prefetched();
  if (isolation_ == env::Isolation::read_committed) return next_statement(false);
  timeline_.read_anew();
}

void Coordinator::rest_on_statements() { timeline_.rest_on(writes_.oldest_read(dependencies_.rest_on_statements())); }

void Coordinator::finish_read(ReadId id, Result<proto::ReadReply>&& reply) {
  reads_.erase(id);
  effects_.reads.emplace_back(id, std::move(reply));
  leave_choice(id);
}

uint64_t Coordinator::lock(std::vector<Bytes> keys, env::Lock mode, bool waits) {
  return add_lock(std::move(keys), mode, waits, Guess::no);
}

/// A given read_ts cannot move. Where every replica tells the present hardly anybody writes: a lock would be a far trip more, to spare others
/// a conflict that does not come (E1).
Coordinator::ReadId Coordinator::add_lock(std::vector<Bytes> keys, env::Lock mode, bool waits, Guess guess) {
  DDB_ASSERT(!keys.empty());
  const Bytes key = keys.front();
  const bool locks = mode.mode != env::LockMode::none && !timeline_.is_given() && !ranges_.reads_near(key);
  proto::ReadRequest request;
  request.keys = std::move(keys);
  request.waits = waits;
  // Above read committed, a row that appears where FOR UPDATE has found none would end the transaction.
  const bool guards_gap = mode.mode == env::LockMode::update && isolation_ != env::Isolation::read_committed;
  if (locks) request.absent_lock = guards_gap ? env::LockMode::update : mode.absent;
  if (locks && guess == Guess::no) locks_.begin_wait();
  return add_read(key, std::move(request), locks ? mode.mode : env::LockMode::none, guess);
}

/// Returns the conflict with which the attempt ends.
Error Coordinator::note_unproven(const proto::UnprovenLock& lock) {
  if (!unproven_) unproven_ = lock;
  return {Code::conflict, "the lock on key " + to_hex(lock.key) + " was lost", "restart the transaction", lock.key};
}

bool Coordinator::is_unproven(const Error& refusal) const {
  return unproven_ && refusal.code == Code::conflict && refusal.detail == unproven_->key;
}

/// K22, K23, once the attempt is aborted.
void Coordinator::retry_unproven() {
  if (phase_ != Phase::settling) return;
  using Why = proto::UnprovenLock::Why;
  if (unproven_->why == Why::taken || ++failed_proofs_ > failed_proofs_max) return finish(std::unexpected(std::move(refusal_)));
  timeline_.raise_latest_read(unproven_->floor);  // RC6
  if (unproven_->why == Why::early) return ++restarts_, start_over();
  dependencies_.validate_guarded_reads();
  if (isolation_ == env::Isolation::read_committed) rest_on_statements();
  refresh();
}

/// K11. Its place there is kept meanwhile.
void Coordinator::must_wait(ReadId id, const proto::GiveWay& way) {
  calls_.got_on();
  if (way.blockers.empty()) {  // of an older node, which holds nothing for long
    leave(false);
    return send_read(id);
  }
  std::optional<Error> found = locks_.must_wait(reads_.at(id).key, way);
  found ? finish_read(id, std::unexpected(*std::move(found))) : send_read(id);
}

/// K7.
void Coordinator::leave(bool committed) {
  discard_prefetched();
  locks_.leave(committed ? std::span{*writes_.in_memory()} : std::span<const env::Write>{});
}

void Coordinator::unlock_since(env::LockMark mark) {
  DDB_ASSERT(phase_ == Phase::open);
  discard_prefetched();
  dependencies_.forget_after(mark);
  locks_.release_after(mark.locked);
}

env::HeldLocks Coordinator::pass_locks() {
  if (phase_ != Phase::open || locks_.rows().empty()) return {};
  discard_prefetched();
  return locks_.pass_locks();
}

void Coordinator::take_locks(const env::HeldLocks& locks) {
  timeline_.inherit_id(locks.id);
  locks_.take_locks(locks);
}

void Coordinator::stop_waiting(const Error& why) {
  if (row_wait_.is_waiting()) return row_refused(row_wait_.stop_waiting(why));
  std::vector<ReadId> waiting;
  for (const auto& [id, read] : reads_) {
    if (read.lock != env::LockMode::none && read.request.waits) waiting.push_back(id);
  }
  for (const ReadId id : waiting) {
    const PendingRead& read = reads_.at(id);
    calls_.cancel(read.call);
    finish_read(id, std::unexpected(locks_.stop_waiting(read.key, why)));
  }
}

bool Coordinator::is_waiting() const {
  return row_wait_.is_waiting() || std::ranges::any_of(reads_, [](const auto& read) {
           return read.second.lock != env::LockMode::none && read.second.request.waits;
         });
}

/// K8: the commit has stopped waiting for a row.
void Coordinator::row_refused(Error why) {
  phase_ == Phase::settling ? finish(std::unexpected(std::move(why))) : commit_refused(std::move(why));
}

void Coordinator::commit(std::vector<env::Write> writes) {
  DDB_ASSERT(phase_ == Phase::open);
  DDB_ASSERT(reads_.empty());
  timeline_.begin_commit();
  DDB_ASSERT(writes_.spilled() == nullptr || !writes.empty());
  discard_prefetched();
  writes_.judge_room(writes);
  if (isolation_ == env::Isolation::read_committed) {
    next_statement(false);
    dependencies_.statements().add_locks(writes);
  }
  if (DDB_KEEPS("P1") && writes.empty()) return finish(timeline_.latest_read());
  dependencies_.plan_commit(writes, writes_.spilled() != nullptr, timeline_.read_ts());
  writes_.assign(std::move(writes), dependencies_.has_read_much(), contended_);
  if (isolation_ == env::Isolation::read_committed) rest_on_statements();
  start_over(timeline_.id() || !DDB_KEEPS("P2.c0") ? std::max(timeline_.latest_read(), Timestamp{1}) : Timestamp{});
  wanted_.allow_spare(is_blind());
}

/// P14: nothing about it depends on a timestamp yet, and one request commits it.
bool Coordinator::is_blind() { return !timeline_.id() && !timeline_.has_read() && dependencies_.commit_spans().empty() && fits_one_request() && in_one_range({}); }

/// A new attempt, at a new C0 (P2). The first one may take a C0 that the gateway has already, above the timestamp that this
/// transaction has asked for itself and reads at: so it is above all that had ended before this one began. What others
/// have read or written there since tells the floors of their keys (P5), as it does while a fresh one is on its way. It is no
/// second one's: (id, C0) names an attempt.
void Coordinator::start_over(Timestamp known_above) {
  attempt_ = nullptr;
  c0_is_spare_ = false;
  phase_ = Phase::starting;
  wanted_.ask(known_above);
}

void Coordinator::start_attempt(Timestamp c0) {
  // What read nothing has no snapshot to defend: it reads at C0, and its id is C0 where no older one is known.
  const Timestamp read_ts = timeline_.has_read() ? timeline_.read_ts() : c0;
  if (read_ts > c0) return finish(fail(Code::refused, "the transaction reads at a timestamp that is yet to come"));
  timeline_.offer_id(c0);
  c0_ = c0;
  phase_ = Phase::committing;
  in_doubt_ = false;
  unproven_.reset();
  Validation reads{attempt_id(), read_ts, c0, dependencies_.commit_spans(), {}, cache()};
  several_ranges_ = !in_one_range(reads.spans);
  Timestamp latest = latest_;
  if (several_ranges_) {
    const env::KeySpan range = ranges_.range_of(anchor());
    const Timestamp leased = drop_leased_spans(reads, &range);
    several_ranges_ = !leased || !in_one_range(reads.spans);
    if (several_ranges_ && renews_leases(reads.spans, range)) return;
    if ((!latest || leased < latest) && DDB_KEEPS("E6.latest")) latest = leased;  // the leader may choose a C above C0
  }
  if (!several_ranges_ && fits_one_request()) {
    auto there = existence_reads_in(reads.spans);
    auto proofs = proofs_in(add_read_times(dependencies_.proofs(), read_ts), *writes_.in_memory(), reads.spans);
    request_ = writes_.put_into(
        proto::CommitRequest{.attempt = attempt_id(), .read_ts = c0_is_spare_ ? proto::never_read : read_ts, .writes = {},
                             .read_spans = std::move(reads.spans), .latest = latest, .there = std::move(there),
                             .minds_locks = true, .makes_room = writes_.makes_room(), .proofs = std::move(proofs)});
    return send_commit();
  }
  if (c0_is_spare_) return start_over();  // P14: locks would commit it at C0
  attempt_ = make_attempt(read_ts);
  attempt_->start();
}

/// E6: if only expired leases keep the commit from being one request, one read in each of their ranges renews them, and the attempt starts again.
/// Otherwise a slow transaction would need two phases, and a busy cluster would become busier.
bool Coordinator::renews_leases(const std::vector<env::KeySpan>& spans, const env::KeySpan& own) {
  if (has_renewed_ || cache() == nullptr || !fits_one_request() || !in_one_range({})) return false;
  std::map<Bytes, Bytes> keys;  // by the start of their range
  for (const env::KeySpan& span : spans) {
    if (env::contains(own, span)) continue;
    if (!cache()->unchanged_until(span, timeline_.read_ts())) return false;
    keys.try_emplace(ranges_.range_of(span.start).start, span.start);
  }
  has_renewed_ = !keys.empty();
  const auto pending = std::make_shared<size_t>(keys.size());
  for (const auto& [range, key] : keys) {
    proto::ReadRequest request;
    request.read_ts = c0_;
    request.keys = {key};
    calls_.call(key, request, [this, request, pending](Answer answer) {
      if (const auto* reply = std::get_if<proto::ReadReply>(&answer.reply)) cache()->learn(request.keys.front(), request, *reply);
      if (--*pending == 0 && phase_ == Phase::committing) start_attempt(c0_);
    });
  }
  return has_renewed_;
}

bool Coordinator::in_one_range(const std::vector<env::KeySpan>& spans) const {
  const env::KeySpan range = ranges_.range_of(anchor());
  return writes_.lies_in(range) && std::ranges::all_of(spans, [&](const env::KeySpan& span) { return env::contains(range, span); });
}

/// P2: above a set number of keys there is no STAGING, nor where validation takes its time.
std::shared_ptr<Attempt> Coordinator::make_attempt(Timestamp read_ts) {
  AttemptPlan plan{attempt_id(), read_ts, writes_.in_memory(), dependencies_.commit_spans(), dependencies_.steps(), writes_.makes_room(), cache(), writes_.spilled(), dependencies_.proofs()};
  plan.sends_riders = options_.sends_riders;
  writes_.add_steps(plan.steps);
  Attempt::Events events{.committed = [this](Timestamp ts) { finish(ts); },
                         .failed = [this](Error error) { commit_refused(std::move(error)); },
                         .want_timestamp = [this] { wanted_.ask(); }};
  if (writes_.in_memory()->size() <= options_.staging_keys_max && fits_one_request()) {
    plan.proofs = add_read_times(std::move(plan.proofs), read_ts);
    return std::make_shared<StagedAttempt>(calls_, recovery_, ranges_, std::move(plan), std::move(events));
  }
  return std::make_shared<LargeAttempt>(calls_, recovery_, ranges_, std::move(plan), options_.pieces, std::move(events));
}

/// P23.
ProofList Coordinator::add_read_times(ProofList proofs, Timestamp read_ts) {
  const bool has_later_reads = options_.proves_locks && timeline_.latest_read() > read_ts;
  if (!has_later_reads) return proofs;
  return with_read_times(std::move(proofs), *writes_.in_memory(), dependencies_.statements(), read_ts);
}

/// P8.
void Coordinator::send_commit() {
  call_ = calls_.call(anchor(), request_, [this](Answer answer) { commit_answered(std::move(answer)); }, errand());
}

void Coordinator::commit_answered(Answer answer) {
  if (phase_ != Phase::committing) return;
  in_doubt_ = in_doubt_ || answer.in_doubt;
  if (const auto* committed = std::get_if<proto::CommitReply>(&answer.reply)) return finish(committed->commit_ts);
  obstacle_.reset();
  if (const auto* locked = std::get_if<proto::Locked>(&answer.reply)) {
    obstacle_.emplace(*locked);
    return recovery_.clear_away(*locked, [this] {
      if (phase_ == Phase::committing) send_commit();
    });
  }
  if (const auto* way = std::get_if<proto::GiveWay>(&answer.reply)) {
    return row_wait_.await_row(way->key, [this](std::optional<Error> deadlock) {
      if (deadlock) return row_refused(*std::move(deadlock));
      if (phase_ == Phase::committing) send_commit();
    });
  }
  auto* error = std::get_if<Error>(&answer.reply);
  commit_refused(error != nullptr ? std::move(*error) : bad_reply());
}

void Coordinator::commit_refused(Error error) {
  if (error.code == Code::unknown_outcome) return finish(std::unexpected(std::move(error)));  // P9: the record is gone
  if (!DDB_KEEPS("P11")) return finish(std::unexpected(std::move(error)));
  // P13: a validation from the oldest timestamp also finds changes that the transaction has seen.
  const bool may_pass = error.code == Code::conflict && options_.proves_locks && isolation_ == env::Isolation::read_committed && timeline_.has_read();
  if (attempt_) return attempt_->has_prepared() || may_pass || is_unproven(error) ? settle(std::move(error)) : finish(std::unexpected(std::move(error)));
  if (in_doubt_) return settle(std::move(error));
  // Nothing of this attempt has been carried out, or ever will be.
  if (error.code == Code::wrong_range && ++reroutes_ <= reroutes_max) return start_attempt(c0_);
  if (error.code == Code::usage && c0_is_spare_) return start_over();  // UP4
  if (!certain(error.code) && error.code != Code::wrong_range) return settle(std::move(error));
  finish(std::unexpected(std::move(error)));
}

/// P11: before anyone hears of an abort, and before another attempt is sent, the attempt ends at its anchor.
void Coordinator::settle(Error reason) {
  if (attempt_) attempt_->abandon();
  phase_ = Phase::settling;
  refusal_ = std::move(reason);
  call_ = calls_.call(anchor(), proto::SettleRequest{.attempt = attempt_id(), .anchor = anchor()},
                      [this](Answer answer) { settle_answered(std::move(answer.reply)); });
}

void Coordinator::settle_answered(RangeReply reply) {
  if (phase_ != Phase::settling) return;
  if (const auto* verdict = std::get_if<proto::SettleReply>(&reply)) return settled(verdict->commit_ts);
  auto* error = std::get_if<Error>(&reply);
  finish(std::unexpected(unsettled(error != nullptr ? *error : bad_reply())));
}

/// Nobody has said what became of the attempt.
Error Coordinator::unsettled(const Error& trouble) const {
  if (attempt_ && !attempt_->in_doubt()) return refusal_;
  return uncertainty(trouble, true);
}

void Coordinator::settled(std::optional<Timestamp> commit_ts) {
  if (commit_ts) {
    finish(*commit_ts);
    if (attempt_) attempt_->resolve_locks(commit_ts, [](bool) {});
    return;
  }
  if (refusal_.code == Code::busy && !refusal_.detail.empty()) {  // K8: without its locks, so that nobody waits for these
    const auto wait = [this] {
      if (phase_ != Phase::settling) return;
      row_wait_.await_row(Bytes{refusal_.detail}, [this](std::optional<Error> deadlock) {
        deadlock ? row_refused(*std::move(deadlock)) : start_over();
      });
    };
    return attempt_ ? attempt_->resolve_locks(std::nullopt, [wait](bool) { wait(); }) : wait();
  }
  if (is_unproven(refusal_)) return attempt_ ? attempt_->resolve_locks(std::nullopt, [this](bool) { retry_unproven(); }) : retry_unproven();
  const bool cut_anew = refusal_.code == Code::wrong_range && ++reroutes_ <= reroutes_max;
  const bool unread = refusal_.code == Code::conflict && !timeline_.has_read();
  const bool again = cut_anew || unread || (refusal_.code == Code::usage && c0_is_spare_);
  if (!again && !may_be_repeatable()) {
    finish(std::unexpected(std::move(refusal_)));
    if (attempt_) attempt_->resolve_locks(std::nullopt, [](bool) {});
    return;
  }
  // Cut anew, or with nothing read that could be outdated: a new attempt at a new C0. Else K2 first, without the old locks.
  const auto go_on = [this, again] {
    if (phase_ != Phase::settling) return;
    if (!again) return refresh();
    ++restarts_;
    start_over();
  };
  attempt_ ? attempt_->resolve_locks(std::nullopt, [go_on](bool) { go_on(); }) : go_on();
}

/// A conflict at a key that was read has changed what it read; one elsewhere, or with nobody's write, may not have.
bool Coordinator::may_be_repeatable() const {
  if (refusal_.code != Code::conflict || timeline_.is_given() || refreshes_ >= refreshes_max) return false;
  return !dependencies_.covers(refusal_.detail);
}

/// K2.
void Coordinator::refresh() {
  ++refreshes_;
  phase_ = Phase::refreshing;
  wanted_.ask();
}

void Coordinator::refresh_at(Timestamp fresh) {
  const auto passed = [this, fresh] {
    if (phase_ != Phase::refreshing) return;
    if (isolation_ == env::Isolation::read_committed) dependencies_.statements().join(fresh);
    timeline_.move_to(fresh);
    ++restarts_;
    start_over();
  };
  const auto failed = [this](Error) {
    if (phase_ == Phase::refreshing) finish(std::unexpected(std::move(refusal_)));
  };
  if (isolation_ == env::Isolation::read_committed) {
    if (refreshes_ == 1) dependencies_.statements().add(*writes_.in_memory());
    dependencies_.add_write_steps(writes_);
    const auto then_spilled = [this, fresh, passed, failed] { revalidator_.validate_spilled(writes_, 0, fresh, passed, failed); };
    return revalidator_.validate_statements(dependencies_.statements(), {}, fresh, then_spilled, failed);
  }
  revalidator_.validate_reads(timeline_.read_ts(), fresh, passed, failed);
}

/// unknown_outcome only when it is true: not when no copy has left.
Error Coordinator::uncertainty(const Error& trouble, bool in_doubt) const {
  if (!in_doubt) return unanswered(trouble);
  const std::string why = trouble.message.empty() ? "no answer in time" : trouble.message;
  return {Code::unknown_outcome, "the transaction may or may not have committed: " + why, "read back what it wrote", {}};
}

void Coordinator::renew() {
  if (phase_ == Phase::committing && attempt_) attempt_->renew();
}

void Coordinator::postpone(Timestamp given) {
  if (phase_ == Phase::committing && attempt_) attempt_->postpone(given);
}

void Coordinator::finish(Result<Timestamp> outcome) {
  phase_ = Phase::over;
  wanted_.end();
  row_wait_.forget();
  leave(outcome.has_value() && !writes_.in_memory()->empty());
  effects_.outcome = std::move(outcome);
}

}  // namespace ddb::txn
