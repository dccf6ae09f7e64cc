#include "txn/reader.hpp"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "proto/changes.hpp"
#include "txn/current_reads.hpp"
#include "txn/obstacle.hpp"

namespace ddb::txn {

namespace {

constexpr Calls::CallId cached_call = UINT64_MAX;  // of a read that the cache answers

using proto::RangeReply;

/// P20: only a fresh timestamp will do.
bool is_unconfirmed(const RangeReply& reply) {
  const auto* error = std::get_if<Error>(&reply);
  const auto* rows = std::get_if<proto::ReadReply>(&reply);
  return error != nullptr ? error->code == Code::too_old : rows != nullptr && !rows->is_newest;
}

}  // namespace

Reader::Reader(Calls& calls, Recovery& recovery, const Ranges& ranges, const Options& options, Timeline& timeline,
               WantedTimestamp& wanted, LockHolder& locks, Dependencies& dependencies, Revalidator& revalidator)
    : calls_{calls},
      recovery_{recovery},
      ranges_{ranges},
      options_{options},
      timeline_{timeline},
      wanted_{wanted},
      locks_{locks},
      dependencies_{dependencies},
      revalidator_{revalidator},
      begun_{options.read_ts || options.goes_on} {}  // a given timestamp is of something larger, too

std::vector<ReadDone> Reader::take() {
  if (!cache_hits_.empty())
    for (auto& [id, reply] : std::exchange(cache_hits_, {})) read_answered(id, std::move(reply));
  return std::exchange(done_, {});
}

void Reader::timestamp(const Result<Timestamp>& ts) {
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

/// K2 or P22, for what was read without a timestamp.
void Reader::settle_now(Timestamp at) {
  moving_ = true;
  const auto passed = [this, statement = statement_](Timestamp valid) {
    if (statement != statement_) return;
    moving_ = false;
    if (!is_open_) return;
    timeline_.settle_at(valid);
    send_waiting_reads();
  };
  const auto failed = [this, statement = statement_](const Error& error) {
    if (statement != statement_) return;
    moving_ = false;
    while (is_open_ && !reads_.empty()) finish_read(reads_.begin()->first, std::unexpected(error));
  };
  const Timestamp since = *timeline_.now_since();
  const CurrentReads* current = timeline_.current();
  if (current == nullptr) return revalidator_.validate_reads(since, at, [passed, at] { passed(at); }, failed);
  current->find_bound(calls_, ranges_, since, at,
                      [passed, failed](Result<Timestamp> bound) { bound ? passed(*bound) : failed(bound.error()); });
}

void Reader::add_awaited_keys(LockedRows& locked) const {
  for (const auto& [id, read] : reads_)
    if (read.lock != env::LockMode::none && read.guess == Guess::no) locked.add(read.key);  // or has its place there
}

void Reader::give_up() {
  moving_ = false;
  while (!reads_.empty()) {
    const auto& [id, read] = *reads_.begin();
    finish_read(id, std::unexpected(read.obstacle ? read.obstacle->as_error() : unanswered(calls_.trouble(read.call).why)));
  }
}

Reader::ReadId Reader::read_speculatively(Bytes key, proto::ReadRequest request) {
  const ReadId id = read(std::move(key), std::move(request));
  reads_.at(id).speculative = true;
  return id;
}

Reader::ReadId Reader::read_now(Bytes key, bool asked) {
  proto::ReadRequest request;
  request.keys = {key};
  const bool is_near = !asked && (ranges_.reads_near(key) || (cache() != nullptr && cache()->knows(key)));
  if (is_near || !timeline_.begin_read_now()) return read(std::move(key), std::move(request));
  reads_[++last_read_] = {.key = std::move(key), .request = std::move(request), .validated = validates_};
  send_read(last_read_);
  return last_read_;
}

/// A given read_ts cannot move. Where every replica tells the present hardly anybody writes: a lock would be a far trip more, to
/// spare others a conflict that does not come (E1).
Reader::ReadId Reader::add_lock(std::vector<Bytes> keys, env::Lock mode, bool waits, Guess guess) {
  DDB_ASSERT(!keys.empty());
  const Bytes key = keys.front();
  const bool locks = mode.mode != env::LockMode::none && !timeline_.is_given() && !ranges_.reads_near(key);
  proto::ReadRequest request;
  request.keys = std::move(keys);
  request.waits = waits;
  // Above read committed, a row that appears where FOR UPDATE has found none would end the transaction.
  const bool guards_gap = mode.mode == env::LockMode::update && options_.isolation != env::Isolation::read_committed;
  if (locks) request.absent_lock = guards_gap ? env::LockMode::update : mode.absent;
  if (locks && guess == Guess::no) locks_.begin_wait();
  return add_read(key, std::move(request), locks ? mode.mode : env::LockMode::none, guess);
}

Reader::ReadId Reader::add_read(Bytes key, proto::ReadRequest&& request, env::LockMode lock, Guess guess) {
  DDB_ASSERT(is_open_);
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

void Reader::drop(ReadId id) {
  const auto read = reads_.extract(id);
  if (read) calls_.cancel(read.mapped().call);
  if (read && read.mapped().lock != env::LockMode::none) {
    const std::vector<Bytes>& keys = read.mapped().request.keys;
    keys.size() == 1 ? locks_.unlock(keys.front()) : locks_.note_locked(keys);  // it may have them
  }
  leave_choice(id);
}

void Reader::send_read(ReadId id) {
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
    read.request.sees_holders = options_.proves_locks && options_.isolation == env::Isolation::read_committed;
  }
  if (read.request.parts > 0) read.request.index = indexes_.find(*read.request.scan, timeline_.read_ts());
  // It has passed, or E1, or F15.
  read.request.anywhere =
      (timeline_.is_given() || ranges_.reads_near(read.key) || read.request.index) && !locks && timeline_.read_ts();
  if (read.request.anywhere && proto::asks_for_recent_changes(read.request.select, timeline_.read_ts()))
    read.request.anywhere = false;                                           // J4
  if (timeline_.is_given()) read.request.postponed = recovery_.postponed();  // J3
  if (read.guess != Guess::no) prefetched_.note_sent(read.request);
  else if (!prefetched_.empty() && answers_from_prefetched(id, read)) return;
  if (auto hit = cache() != nullptr ? cache()->find(read.key, read.request) : std::nullopt) {
    read.call = cached_call;
    cache_hits_.emplace_back(id, *std::move(hit));
    return;
  }
  read.call =
      calls_.call(read.key, read.request, [this, id](Answer&& answer) { read_answered(id, std::move(answer.reply)); }, errand());
}

/// PF3: a lock cannot be made weaker again, so no guess makes one stronger. A repetition keeps all locks of its last attempt
/// anyway (K13).
std::optional<env::Lock> Reader::lock_to_prefetch(const env::KeyGuess& guess) const {
  if (timeline_.is_given() || (cache() != nullptr && cache()->knows(guess.key))) return std::nullopt;
  const bool is_weakest = guess.lock.mode <= env::LockMode::key_share && guess.lock.absent == env::LockMode::none;
  const bool may_lock = is_weakest || locks_.has_taken_locks() || !locks_.rows().keys().contains(guess.key);
  const Timestamp at = timeline_.prefetch_ts();
  return may_lock ? prefetched_.lock_to_fetch(guess, at) : prefetched_.lock_to_fetch({guess.key}, at);
}

/// PF1, PF2. False: the read has to be sent.
bool Reader::answers_from_prefetched(ReadId id, PendingRead& read) {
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

void Reader::discard_prefetched() {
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

void Reader::send_waiting_reads() {
  for (const auto& [id, read] : reads_) {
    if (read.call == 0 && !moving_) send_read(id);
  }
}

/// P16, P20. With a fresh timestamp, a near replica or the cache would spare the trip to the leader.
bool Reader::leader_can_confirm(const PendingRead& read) const {
  const CurrentReads* current = timeline_.current();
  const bool fits = current ? read.lock == env::LockMode::none && current->admits(read.request)
                            : !read.request.scan && !read.request.keys.empty();
  if (!fits || ranges_.reads_near(read.key)) return false;
  return cache() == nullptr || !cache()->knows(read.key);
}

/// P16: all reads that are under way start again at a fresh timestamp, once K2 has validated the answered ones there.
void Reader::end_reuse() {
  if (!timeline_.end_reuse()) return;
  moving_ = !reads_.empty();
  if (moving_) wanted_.ask();
}

/// Reads change nothing that a repetition could double: they are repeated until someone answers.
void Reader::read_answered(ReadId id, RangeReply&& reply) {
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
  // From before read_ts moved, or amid that: it is read again.
  if (DDB_KEEPS("R6") && (moving_ || asked.read_ts != timeline_.read_ts())) {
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

/// K11. Its place there is kept meanwhile.
void Reader::must_wait(ReadId id, const proto::GiveWay& way) {
  calls_.got_on();
  if (way.blockers.empty()) {  // of an older node, which holds nothing for long
    discard_prefetched();
    locks_.leave({});
    return send_read(id);
  }
  std::optional<Error> found = locks_.must_wait(reads_.at(id).key, way);
  found ? finish_read(id, std::unexpected(*std::move(found))) : send_read(id);
}

/// X2: another one tells the time.
void Reader::leave_choice(ReadId id) {
  if (timeline_.leave_choice(id)) send_waiting_reads();
}

/// X2.
void Reader::choose(ReadId id, proto::ReadReply reply) {
  timeline_.choose(reply);
  take_read(id, std::move(reply));
  send_waiting_reads();
}

void Reader::take_read(ReadId id, proto::ReadReply&& reply) {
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
void Reader::move_reads(ReadId id, proto::ReadReply reply) {
  moving_ = true;
  const Timestamp at = reply.read_ts;
  const proto::ReadRequest& asked = reads_.at(id).request;
  // K16: another read may have come between.
  const bool validated = reply.validated && std::pair{asked.earlier, asked.earlier_cells} == dependencies_.few_keys_read();
  const auto passed = [this, id, at, statement = statement_, reply = std::move(reply)] {
    if (statement != statement_) return;
    moving_ = false;
    if (!is_open_) return;
    timeline_.move_to(at);
    if (reads_.contains(id)) take_read(id, proto::ReadReply{reply});
    send_waiting_reads();
  };
  const auto failed = [this, id, statement = statement_](Error error) {
    if (statement != statement_) return;
    moving_ = false;
    if (!is_open_) return;
    if (reads_.contains(id)) finish_read(id, std::unexpected(std::move(error)));
    send_waiting_reads();
  };
  validated ? passed() : revalidator_.validate_reads(timeline_.read_ts(), at, passed, failed);
}

void Reader::finish_read(ReadId id, Result<proto::ReadReply>&& reply) {
  reads_.erase(id);
  done_.emplace_back(id, std::move(reply));
  leave_choice(id);
}

void Reader::next_statement(bool again) {
  DDB_ASSERT(is_open_);
  DDB_ASSERT(reads_.empty());
  timeline_.reset_snapshot();
  if (options_.isolation != env::Isolation::read_committed || !timeline_.has_read() || timeline_.is_given()) return;
  if (again) discard_prefetched();
  ++statement_;  // a failed statement may leave a validation or a request for a timestamp behind
  moving_ = false;
  wanted_.mark_stale();
  dependencies_.end_statement(again, timeline_.end_statement());
}

void Reader::choose_snapshot(env::Snapshot source) {
  if (source == env::Snapshot::fresh) return timeline_.needs_confirmation() ? end_reuse() : void();
  if (!wanted_.is_wanted()) timeline_.borrow_snapshot(source);
}

void Reader::read_anew() {
  DDB_ASSERT(is_open_);
  DDB_ASSERT(reads_.empty());
  discard_prefetched();
  if (options_.isolation == env::Isolation::read_committed) return next_statement(false);
  timeline_.read_anew();
}

void Reader::stop_waiting(const Error& why) {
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

bool Reader::is_waiting() const {
  return std::ranges::any_of(
      reads_, [](const auto& read) { return read.second.lock != env::LockMode::none && read.second.request.waits; });
}

}  // namespace ddb::txn
