#include "txn/coordinator.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "txn/cell_reads.hpp"
#include "txn/large_attempt.hpp"
#include "txn/locked_rows.hpp"
#include "txn/obstacle.hpp"
#include "txn/read_times.hpp"
#include "txn/staged_attempt.hpp"
#include "txn/validation.hpp"

namespace ddb::txn {

namespace {

using proto::RangeReply;

/// The range turned the request itself away: this copy of it did nothing and will do nothing.
bool certain(Code code) {
  return code == Code::too_long || code == Code::store_full || code == Code::too_old || code == Code::usage ||
         code == Code::refused || code == Code::try_again ||  // U11
         code == Code::busy || code == Code::deadlock;
}

}  // namespace

Coordinator::Coordinator(const Options& options)
    : ranges_{options.ranges != nullptr ? *options.ranges : static_cast<const Ranges&>(one_range_)},
      options_{options} {}

Effects Coordinator::take() {
  std::vector<ReadDone> reads = reader_.take();  // first, because it may ask for a timestamp or send
  const WantedTimestamp::Notice notice = wanted_.take_notice();
  return {.want_timestamp = notice.want_timestamp, .known_above = notice.known_above, .spare_will_do = notice.spare_will_do,
          .sends = calls_.take(), .reads = std::move(reads), .outcome = std::exchange(outcome_, {})};
}

bool Coordinator::has_effects() const {
  return wanted_.has_notice() || calls_.has_sends() || reader_.has_answers() || outcome_;
}

Timestamp Coordinator::highest_used() const {
  const Timestamp locks = attempt_ ? attempt_->min_commit_ts().prev() : Timestamp{};
  return std::max({timeline_.highest(), c0_, locks});
}

void Coordinator::timestamp(Result<Timestamp> ts, Timestamp latest) {
  if (!wanted_.end()) return;  // given up
  if (wanted_.take_stale() && phase_ == Phase::open) return reader_.idle() ? void() : wanted_.ask();
  latest_ = latest;
  switch (phase_) {
    case Phase::starting: return ts ? start_attempt(*ts) : finish(std::unexpected(std::move(ts.error())));
    case Phase::committing: return ts ? attempt_->timestamp(*ts) : settle(std::move(ts.error()));
    case Phase::refreshing: return ts ? refresh_at(*ts) : finish(std::unexpected(std::move(refusal_)));
    default: DDB_ASSERT(phase_ == Phase::open);
  }
  reader_.timestamp(ts);
}

void Coordinator::spare_timestamp(Timestamp spare, Timestamp latest) {
  if (!wanted_.is_wanted()) return;  // given up
  DDB_ASSERT(phase_ == Phase::starting && !timeline_.id());
  c0_is_spare_ = true;
  timestamp(spare, latest);
}

void Coordinator::reply(uint64_t token, RangeReply reply) {
  if (const auto* lock = std::get_if<proto::UnprovenLock>(&reply)) return calls_.reply(token, note_unproven(*lock));
  calls_.reply(token, std::move(reply));
}

void Coordinator::no_answer(uint64_t token, const Error& why) { calls_.no_answer(token, why); }

void Coordinator::give_up() {
  LockedRows locked = locks_.rows();
  reader_.add_awaited_keys(locked);
  if (row_wait_.is_waiting()) locked.add(row_wait_.key());
  wanted_.end();
  reader_.give_up();
  const Phase phase = phase_;
  if (phase == Phase::starting) finish(std::unexpected(retries_.restarts() > 0 ? refusal_ : unanswered({})));
  if (phase == Phase::refreshing) finish(std::unexpected(std::move(refusal_)));
  if (phase == Phase::settling) finish(std::unexpected(unsettled(calls_.trouble(settle_call_).why)));
  if (phase == Phase::committing && attempt_) finish(std::unexpected(uncertainty({}, attempt_->in_doubt())));
  if (phase == Phase::committing && !attempt_) {
    const Calls::Trouble trouble = one_range_commit_.trouble();
    finish(std::unexpected(uncertainty(trouble.why, trouble.in_doubt)));
  }
  wanted_.withdraw_notice();
  calls_.clear();
  locks_.restore(std::move(locked));  // for leave(), which is yet to come
}

uint64_t Coordinator::prefetch(std::vector<Bytes> keys, env::Lock mode, bool may_move) {
  return reader_.add_lock(std::move(keys), mode, false, may_move ? Guess::movable : Guess::fixed);
}

void Coordinator::read_current(Timestamp known) {
  if (!wanted_.is_wanted()) timeline_.read_current(known);
}

/// P13: the commit checks from the oldest timestamp at which it has read what it depends on or writes.
void Coordinator::rest_on_statements() { timeline_.rest_on(writes_.oldest_read(dependencies_.rest_on_statements())); }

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
  if (unproven_->why == Why::taken || !retries_.try_proof_again()) return finish(std::unexpected(std::move(refusal_)));
  timeline_.raise_latest_read(unproven_->floor);  // RC6
  if (unproven_->why == Why::early) return retries_.note_restart(), start_over();
  dependencies_.validate_guarded_reads();
  if (is_read_committed()) rest_on_statements();
  refresh();
}

/// K7.
void Coordinator::leave(bool committed) {
  reader_.discard_prefetched();
  locks_.leave(committed ? std::span{*writes_.in_memory()} : std::span<const env::Write>{});
}

void Coordinator::unlock_since(env::LockMark mark) {
  DDB_ASSERT(phase_ == Phase::open);
  reader_.discard_prefetched();
  dependencies_.forget_after(mark);
  locks_.release_after(mark.locked);
}

env::HeldLocks Coordinator::pass_locks() {
  if (phase_ != Phase::open || locks_.rows().empty()) return {};
  reader_.discard_prefetched();
  return locks_.pass_locks();
}

void Coordinator::take_locks(const env::HeldLocks& locks) {
  timeline_.inherit_id(locks.id);
  locks_.take_locks(locks);
}

void Coordinator::stop_waiting(const Error& why) {
  row_wait_.is_waiting() ? row_refused(row_wait_.stop_waiting(why)) : reader_.stop_waiting(why);
}

/// K8: the commit has stopped waiting for a row.
void Coordinator::row_refused(Error why) {
  phase_ == Phase::settling ? finish(std::unexpected(std::move(why))) : commit_refused(std::move(why));
}

void Coordinator::commit(std::vector<env::Write> writes) {
  DDB_ASSERT(phase_ == Phase::open);
  DDB_ASSERT(reader_.idle());
  timeline_.begin_commit();
  DDB_ASSERT(writes_.spilled() == nullptr || !writes.empty());
  reader_.discard_prefetched();
  writes_.judge_room(writes);
  if (is_read_committed()) {
    reader_.next_statement(false);
    dependencies_.statements().add_locks(writes);
  }
  reader_.close();  // only now: next_statement() needs an open reader
  if (DDB_KEEPS("P1") && writes.empty()) return finish(timeline_.latest_read());
  dependencies_.plan_commit(writes, writes_.spilled() != nullptr, timeline_.read_ts());
  writes_.assign(std::move(writes), dependencies_.has_read_much(), reader_.contended());
  if (is_read_committed()) rest_on_statements();
  start_over(timeline_.id() || !DDB_KEEPS("P2.c0") ? std::max(timeline_.latest_read(), Timestamp{1}) : Timestamp{});
  wanted_.allow_spare(is_blind());
}

/// P14: nothing about it depends on a timestamp yet, and one request commits it.
bool Coordinator::is_blind() {
  return !timeline_.id() && !timeline_.has_read() && dependencies_.commit_spans().empty() && fits_one_request() && in_one_range({});
}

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
  one_range_commit_.begin_attempt();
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
    one_range_commit_.set_request(writes_.put_into(
        proto::CommitRequest{.attempt = attempt_id(), .read_ts = c0_is_spare_ ? proto::never_read : read_ts, .writes = {},
                             .read_spans = std::move(reads.spans), .latest = latest, .there = std::move(there),
                             .minds_locks = true, .makes_room = writes_.makes_room(), .proofs = std::move(proofs)}));
    return send_commit();
  }
  if (c0_is_spare_) return start_over();  // P14: locks would commit it at C0
  attempt_ = make_attempt(read_ts);
  attempt_->start();
}

/// E6: if only expired leases keep the commit from being one request, one read in each of their ranges renews them, and the attempt starts again.
/// Otherwise a slow transaction would need two phases, and a busy cluster would become busier.
bool Coordinator::renews_leases(const std::vector<env::KeySpan>& spans, const env::KeySpan& own) {
  if (retries_.has_renewed() || cache() == nullptr || !fits_one_request() || !in_one_range({})) return false;
  std::map<Bytes, Bytes> keys;  // by the start of their range
  for (const env::KeySpan& span : spans) {
    if (env::contains(own, span)) continue;
    if (!cache()->unchanged_until(span, timeline_.read_ts())) return false;
    keys.try_emplace(ranges_.range_of(span.start).start, span.start);
  }
  if (!keys.empty()) retries_.note_renewal();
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
  return retries_.has_renewed();
}

bool Coordinator::in_one_range(const std::vector<env::KeySpan>& spans) const {
  const env::KeySpan range = ranges_.range_of(anchor());
  return writes_.lies_in(range) && std::ranges::all_of(spans, [&](const env::KeySpan& span) { return env::contains(range, span); });
}

/// P2: above a set number of keys there is no STAGING, nor where validation takes its time.
std::shared_ptr<Attempt> Coordinator::make_attempt(Timestamp read_ts) {
  AttemptPlan plan{attempt_id(), read_ts, writes_.in_memory(), dependencies_.commit_spans(), dependencies_.steps(),
                   writes_.makes_room(), cache(), writes_.spilled(), dependencies_.proofs()};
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

/// P23: tells the proofs of the reads that were later than read_ts.
ProofList Coordinator::add_read_times(ProofList proofs, Timestamp read_ts) {
  const bool has_later_reads = options_.proves_locks && timeline_.latest_read() > read_ts;
  if (!has_later_reads) return proofs;
  return with_read_times(std::move(proofs), *writes_.in_memory(), dependencies_.statements(), read_ts);
}

/// P8.
void Coordinator::send_commit() {
  one_range_commit_.send(anchor(), [this](Answer answer) { commit_answered(std::move(answer)); }, errand());
}

void Coordinator::commit_answered(Answer answer) {
  if (phase_ != Phase::committing) return;
  one_range_commit_.note_answer(answer);
  if (const auto* committed = std::get_if<proto::CommitReply>(&answer.reply)) return finish(committed->commit_ts);
  if (const auto* locked = std::get_if<proto::Locked>(&answer.reply)) {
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
  const bool may_pass = error.code == Code::conflict && options_.proves_locks && is_read_committed() && timeline_.has_read();
  if (attempt_) return attempt_->has_prepared() || may_pass || is_unproven(error) ? settle(std::move(error)) : finish(std::unexpected(std::move(error)));
  if (one_range_commit_.in_doubt()) return settle(std::move(error));
  // Nothing of this attempt has been carried out, or ever will be.
  if (error.code == Code::wrong_range && retries_.try_reroute()) return start_attempt(c0_);
  if (error.code == Code::usage && c0_is_spare_) return start_over();  // UP4
  if (!certain(error.code) && error.code != Code::wrong_range) return settle(std::move(error));
  finish(std::unexpected(std::move(error)));
}

/// P11: before anyone hears of an abort, and before another attempt is sent, the attempt ends at its anchor.
void Coordinator::settle(Error reason) {
  if (attempt_) attempt_->abandon();
  phase_ = Phase::settling;
  refusal_ = std::move(reason);
  settle_call_ = calls_.call(anchor(), proto::SettleRequest{.attempt = attempt_id(), .anchor = anchor()},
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
  const bool cut_anew = refusal_.code == Code::wrong_range && retries_.try_reroute();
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
    retries_.note_restart();
    start_over();
  };
  attempt_ ? attempt_->resolve_locks(std::nullopt, [go_on](bool) { go_on(); }) : go_on();
}

/// A conflict at a key that was read has changed what it read; one elsewhere, or with nobody's write, may not have.
bool Coordinator::may_be_repeatable() const {
  if (refusal_.code != Code::conflict || timeline_.is_given() || !retries_.may_refresh()) return false;
  return !dependencies_.covers(refusal_.detail);
}

/// K2.
void Coordinator::refresh() {
  retries_.note_refresh();
  phase_ = Phase::refreshing;
  wanted_.ask();
}

void Coordinator::refresh_at(Timestamp fresh) {
  const auto passed = [this, fresh] {
    if (phase_ != Phase::refreshing) return;
    if (is_read_committed()) dependencies_.statements().join(fresh);
    timeline_.move_to(fresh);
    retries_.note_restart();
    start_over();
  };
  const auto failed = [this](Error) {
    if (phase_ == Phase::refreshing) finish(std::unexpected(std::move(refusal_)));
  };
  if (is_read_committed()) {
    if (retries_.is_first_refresh()) dependencies_.statements().add(*writes_.in_memory());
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
  outcome_ = std::move(outcome);
}

}  // namespace ddb::txn
