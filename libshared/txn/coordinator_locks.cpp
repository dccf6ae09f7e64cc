// Row locks, at the coordinator (K5 to K11, K21, K23): which rows the transaction has locked, for whom it waits, how it proves its
// locks, and when it gives them back.
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "txn/coordinator.hpp"

namespace ddb::txn {

namespace {

constexpr size_t locked_max = 110'000;           // keys that are remembered; beyond, one of each range
constexpr size_t unlocked_together_max = 1'024;  // keys of one request
constexpr size_t looked_for_max = 4'096;         // writes that are looked through for the ranges that they unlock
constexpr uint32_t failed_proofs_max = 8;        // of one commit

/// `others`: the keys that the other transactions of the circle wait for.
Error deadlock(const Bytes& key, const std::vector<Bytes>& others) {
  std::string message = "deadlock detected: key " + to_hex(key);
  for (size_t i = 0; i < others.size(); ++i) {
    message += i == 0 ? " is locked by a transaction that waits for " : " whose holder waits for ";
    message += others[i].empty() ? "a row" : "key " + to_hex(others[i]);
  }
  return {Code::deadlock, message + " which this one has locked", "run it again", key};
}

/// The first key after those of the range that holds `key`.
std::set<Bytes>::const_iterator range_end(const std::set<Bytes>& keys, const Bytes& key, const Ranges& ranges) {
  const env::KeySpan range = ranges.range_of(key);
  return range.end.empty() ? keys.end() : keys.lower_bound(std::max(range.end, key + '\0'));
}

Error about(const Error& why, const Bytes& key) { return why.code == Code::busy ? busy(key) : why; }

}  // namespace

Error busy(const Bytes& key) {
  return {Code::busy, "key " + to_hex(key) + " is locked by another transaction", "run the statement again later", key};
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
  if (locks && guess == Guess::no) circle_.begin();
  return add_read(key, std::move(request), locks ? mode.mode : env::LockMode::none, guess);
}

void Coordinator::note_locked(std::span<const Bytes> keys) {
  for (const Bytes& key : keys) {
    if (locked_.size() >= locked_max) {
      const env::KeySpan range = ranges_.range_of(key);
      const auto known = locked_.keys().lower_bound(range.start);
      if (known != locked_.keys().end() && (range.end.empty() || *known < range.end)) continue;
    }
    locked_.add(key);
  }
}

/// K21. A key without a row needs no proof: P3 decides who inserts it. Above read committed, a lock does not promise that the
/// transaction sees its earlier holders.
void Coordinator::note_proofs(const Read& read, const proto::ReadReply& reply) {
  if (read.lock == env::LockMode::none || reply.from_cache || !options_.proves_locks) return;
  const Timestamp since = read.request.sees_holders ? timeline_.read_ts() : std::max(timeline_.read_ts(), reply.lock_floor);
  for (size_t i = 0; i + reply.busy.size() < read.request.keys.size(); ++i) {
    if (reply.values[i]) proofs_.note_lock(read.request.keys[i], read.lock, timeline_.read_ts(), since, next_step());
  }
}

/// K21: a proof travels with the write or the validation of its row.
void Coordinator::plan_proofs(const std::vector<env::Write>& writes) {
  if (!proofs_.has_locks() && !has_unprovable_lock_) return;
  if (isolation_ == env::Isolation::snapshot) proofs_.note_reads(spans_.spans(), timeline_.read_ts());
  proofs_.note_writes(writes, spilled_ != nullptr);
  if (!proofs_.guards_reads()) return;
  for (const auto& [key, mode, read_ts] : proofs_.unwritten())
    if (mode != env::LockMode::key_share || !checks_.add_existing(key, step_)) depend_on(span_of(key), read_ts);
  if (has_unprovable_lock_ || proofs_.is_full()) validate_guarded_reads();
}

/// K23.
void Coordinator::validate_guarded_reads() {
  for (env::KeySpan& span : proofs_.take_guarded_reads()) {
    if (DDB_KEEPS("K23")) depend_on(std::move(span), proofs_.reads_since());
  }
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
  validate_guarded_reads();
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
  const Bytes key = reads_.at(id).key;
  if (!circle_.told(timeline_.id(), way)) {
    keep_locks();
    return send_read(id);
  }
  const Error found = deadlock(key, circle_.others_keys());
  unlock(key);
  finish_read(id, std::unexpected(found));
}

/// K10, K11. Where the last word has yet to be answered, the next one has to wait.
void Coordinator::keep_locks() {
  if (locked_.empty() || !DDB_KEEPS("K10.keep")) return;
  const std::set<Bytes>& keys = locked_.keys();
  for (auto key = keys.begin(); key != keys.end(); key = range_end(keys, *key, ranges_)) {
    const Bytes range = ranges_.range_of(*key).start;
    if (!keeping_.insert(range).second) continue;
    calls_.call(*key, proto::KeepRequest{timeline_.id(), *key, circle_.waits()}, [this, range](Answer) { keeping_.erase(range); });
  }
}

void Coordinator::unlock(const Bytes& key) {
  circle_.end();
  if (!locked_.keys().contains(key)) give_back({key}, false, lock_requests_);
}

/// `all`: and whatever else it has locked in their ranges. Otherwise locks of requests after `number` stay (K10). If a range turns out to have
/// been split, the other half is told next.
void Coordinator::give_back(std::set<Bytes> keys, bool all, uint32_t number) {
  while (!keys.empty()) {
    std::set<Bytes> some;
    const auto end = range_end(keys, *keys.begin(), ranges_);
    while (keys.begin() != end && (all || some.size() < unlocked_together_max))
      some.insert(some.end(), keys.extract(keys.begin()));
    proto::LeaveRequest request{.update_id = timeline_.id(), .key = *some.begin(), .number = number, .all = all};
    if (!all) request.more.assign(std::next(some.begin()), some.end());
    const Bytes first = request.key;
    calls_.call(first, std::move(request), [this, all, number, some = std::move(some)](Answer) {
      give_back({range_end(some, *some.begin(), ranges_), some.end()}, all, number);
    });
  }
}

/// K7. A commit has said so itself in the ranges that it has written in.
void Coordinator::leave(bool committed) {
  discard_prefetched();
  circle_.end();
  if (locked_.empty() || !DDB_KEEPS("K7")) return;
  std::set<Bytes> keys = locked_.take_after(0);
  for (size_t i = 0; committed && i < std::min(writes_->size(), looked_for_max) && !keys.empty(); ++i) {
    const Bytes& written = (*writes_)[i].key;
    keys.erase(keys.lower_bound(ranges_.range_of(written).start), range_end(keys, written, ranges_));
  }
  give_back(std::move(keys), true, 0);
}

void Coordinator::unlock_since(env::LockMark mark) {
  DDB_ASSERT(phase_ == Phase::open);
  discard_prefetched();
  statements_.forget_after(mark.step);
  proofs_.forget_after(mark.step);
  if (mark.undoes_reads && isolation_ != env::Isolation::serializable) checks_.forget_after(mark.step);
  give_back(locked_.take_after(mark.locked), false, lock_requests_);
}

env::HeldLocks Coordinator::pass_locks() {
  if (phase_ != Phase::open || locked_.empty()) return {};
  discard_prefetched();
  const std::set<Bytes> keys = locked_.take_after(0);
  return {.id = timeline_.id(), .keys = {keys.begin(), keys.end()}, .requests = lock_requests_};
}

void Coordinator::take_locks(const env::HeldLocks& locks) {
  timeline_.inherit_id(locks.id);
  has_taken_locks_ = true;
  lock_requests_ = locks.requests;
  circle_ = DeadlockProbe{locks.requests};
  note_locked(locks.keys);
}

void Coordinator::stop_waiting(const Error& why) {
  if (row_call_ != 0) {
    calls_.cancel(std::exchange(row_call_, 0));
    unlock(row_awaited_);
    const Error told = about(why, row_awaited_);
    return phase_ == Phase::settling ? finish(std::unexpected(told)) : commit_refused(told);
  }
  std::vector<ReadId> waiting;
  for (const auto& [id, read] : reads_) {
    if (read.lock != env::LockMode::none && read.request.waits) waiting.push_back(id);
  }
  for (const ReadId id : waiting) {
    const Read& read = reads_.at(id);
    calls_.cancel(read.call);
    unlock(read.key);
    finish_read(id, std::unexpected(about(why, read.key)));
  }
}

bool Coordinator::is_waiting() const {
  return row_call_ != 0 || std::ranges::any_of(reads_, [](const auto& read) {
           return read.second.lock != env::LockMode::none && read.second.request.waits;
         });
}

/// K8: `then` goes on with the commit, once it has locked the row itself.
void Coordinator::await_row(const Bytes& key, std::function<void()> then) {
  circle_.begin();
  row_awaited_ = key;
  ask_row(std::move(then));
}

void Coordinator::ask_row(std::function<void()> then) {
  calls_.got_on();
  proto::ReadRequest request;
  request.keys = {row_awaited_};
  request.read_ts = timeline_.has_read() ? timeline_.read_ts() : timeline_.id();
  request.update_id = timeline_.id();
  request.holds_turns = !locked_.empty();
  request.lock = env::LockMode::update;
  request.number = ++lock_requests_;
  request.session = options_.session;
  request.is_leased = options_.leases_locks;
  row_call_ = calls_.call(row_awaited_, std::move(request),
                          [this, then = std::move(then)](Answer answer) { row_answered(std::move(answer.reply), then); });
}

void Coordinator::row_answered(proto::RangeReply reply, const std::function<void()>& then) {
  row_call_ = 0;
  if (const auto* locked = std::get_if<proto::Locked>(&reply))
    return recovery_.clear_away(*locked, [this, then] { ask_row(then); });
  if (const auto* way = std::get_if<proto::GiveWay>(&reply)) {
    if (!circle_.told(timeline_.id(), *way)) {
      keep_locks();
      return ask_row(then);
    }
    const Error found = deadlock(row_awaited_, circle_.others_keys());
    unlock(row_awaited_);
    return phase_ == Phase::settling ? finish(std::unexpected(found)) : commit_refused(found);
  }
  if (std::holds_alternative<proto::ReadReply>(reply)) note_locked({&row_awaited_, 1});
  circle_.end();
  then();  // an error is the commit's to meet
}

}  // namespace ddb::txn
