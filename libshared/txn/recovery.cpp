#include "txn/recovery.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::txn {

namespace {

using proto::RecoverReply;

/// So many locks in one answer, and there are probably more behind them.
constexpr size_t many = 64;

}  // namespace

void Recovery::clear_away(proto::Locked locked, std::function<void()> done) {
  auto& found = cases_[locked.attempt];
  const bool first = found == nullptr;
  if (first) found = std::make_shared<Case>();
  const CasePtr it = found;
  // Who meets one of very many locks need not wait for all of them.
  if (it->verdict) {
    return resolve(calls_, ranges_, locked.attempt, *it->verdict, locked.keys, [done = std::move(done)](bool) { done(); });
  }
  it->waiters.push_back(std::move(done));
  if (!first) return;  // it meets what is left of the locks again, if it has to
  it->locked = std::move(locked);
  ++recovered_;
  it->locked.attempt.id ? ask_anchor(it) : unfreeze(it);
}

/// M3. Whatever else the answers are, the range will say so again if it is still frozen then.
void Recovery::unfreeze(const CasePtr& it) {
  const Bytes& left_key = it->locked.anchor;
  calls_.call(left_key, proto::MergeRequest{left_key, {}, proto::Fence{}}, [this, it](Answer answer) {
    const auto* left = std::get_if<proto::SplitReply>(&answer.reply);
    const Bytes& key = it->locked.keys.front();
    if (left == nullptr || codec::contains(left->range.span, key)) return close(it);
    calls_.call(key, proto::MergeRequest{key, {}, proto::Unfreeze{left->range}}, [this, it](const Answer&) { close(it); });
  });
}

void Recovery::ask_anchor(const CasePtr& it) {
  calls_.call(it->locked.anchor, proto::RecoverRequest{it->locked.attempt, it->locked.anchor},
              [this, it](Answer answer) { anchor_answered(it, answer.reply); });
}

void Recovery::anchor_answered(const CasePtr& it, const proto::RangeReply& reply) {
  const auto* found = std::get_if<RecoverReply>(&reply);
  if (found == nullptr) return close(it);
  // Not of an aborted one: the answer is the same for a committed attempt that is forgotten, whose locks a follower may still have.
  postponed_.note(it->locked.attempt, found->state == RecoverReply::State::committed ? found->commit_ts : found->min_commit_ts);
  switch (found->state) {
    case RecoverReply::State::aborted: return finish_aborted(it);
    case RecoverReply::State::committed: return finish_committed(it, *found);
    case RecoverReply::State::staging: return ask_locks(it, found->keys);
    case RecoverReply::State::pending: return close(it);
  }
}

/// V3: committed if every listed key has its lock at C0.
void Recovery::ask_locks(const CasePtr& it, const std::vector<Bytes>& keys) {
  auto groups = cut(ranges_, keys);
  struct Tally {
    bool all = true;
    bool outdated = false;  // a range was split meanwhile
    bool refused = false;   // a range has not said, so the client may have been told of a commit
  };
  const auto tally = std::make_shared<Tally>();
  const auto latch = std::make_shared<Countdown>(groups.size(), [this, it, keys, tally](bool) {
    if (tally->outdated) return ask_locks(it, keys);
    if (tally->all && tally->refused) return close(it);
    decide(it, keys, tally->all || !DDB_KEEPS("V3.all"));
  });
  for (auto& group : groups) {
    const Bytes first = group.front();
    calls_.call(first, proto::QueryLocksRequest{it->locked.attempt, std::move(group)}, [tally, latch](Answer answer) {
      const auto* found = std::get_if<proto::QueryLocksReply>(&answer.reply);
      tally->outdated = tally->outdated || is_wrong_range(answer.reply);
      tally->refused = tally->refused || found == nullptr;
      tally->all = tally->all && (found == nullptr || found->all);
      latch->count_down();
    });
  }
}

/// Compare-and-set from STAGING: the answer is what the record says, whoever wrote it.
void Recovery::decide(const CasePtr& it, const std::vector<Bytes>& keys, bool committed) {
  const proto::Attempt& attempt = it->locked.attempt;
  proto::RangeRequestBody request = proto::SettleRequest{attempt, it->locked.anchor};
  if (committed) request = proto::DecideRequest{attempt, it->locked.anchor, attempt.c0, {}};
  calls_.call(it->locked.anchor, std::move(request), [this, it, keys](Answer answer) {
    const auto* verdict = std::get_if<proto::SettleReply>(&answer.reply);
    if (verdict == nullptr) return close(it);
    it->locked.keys = keys;
    finish(it, verdict->commit_ts, {}, {}, false);
  });
}

/// Its coordinator is slow or gone: all of it at once, lest whoever goes on meets, and waits for, one lock after the other.
void Recovery::finish_committed(const CasePtr& it, const RecoverReply& verdict) {
  const std::set<Bytes> met{it->locked.keys.begin(), it->locked.keys.end()};
  std::vector<Bytes> others;
  std::ranges::copy_if(verdict.keys, std::back_inserter(others), [&](const Bytes& key) { return !met.contains(key); });
  // Of a transaction of too many keys to list (P2). Whoever met some is on its way upwards, most likely.
  LockSearch elsewhere{it->locked.attempt, verdict.commit_ts, {}};
  const Bytes& here = it->locked.keys.front();
  for (const env::KeySpan& span : verdict.spans) {
    if (!codec::contains(span, here) || span.start == here) {
      elsewhere.spans.push_back(span);
      continue;
    }
    elsewhere.spans.push_front({here, span.end});
    elsewhere.spans.push_back({span.start, here});
  }
  // P9: neither keys nor spans: where locks may be left is not known.
  const bool known = !verdict.keys.empty() || !verdict.spans.empty();
  finish(it, verdict.commit_ts, others, std::move(elsewhere), known);
}

/// Nobody knows where else it has locks. Where there are many, more are next to them.
void Recovery::finish_aborted(const CasePtr& it) {
  LockSearch search{it->locked.attempt, std::nullopt, {}, true};
  if (it->locked.keys.size() >= many) {
    const Bytes& last = it->locked.keys.back();
    search.spans.push_back({last, ranges_.range_of(last).end});
  }
  finish(it, std::nullopt, {}, std::move(search), false);
}

/// V1. Who waits goes on as soon as the locks that were met are gone.
void Recovery::finish(const CasePtr& it, std::optional<Timestamp> commit_ts, const std::vector<Bytes>& keys, LockSearch elsewhere,
                      bool forgets) {
  it->verdict = commit_ts;
  const auto parts = std::make_shared<Countdown>(3, [this, it, forgets](bool all) {
    if (forgets && all) forget(it);
    close(it);
  });
  const auto count_down = [parts](bool all) { parts->count_down(all); };
  resolve(calls_, ranges_, it->locked.attempt, commit_ts, keys, count_down);
  resolve(calls_, ranges_, it->locked.attempt, commit_ts, it->locked.keys, [this, it, parts](bool all) {
    wake(it);
    parts->count_down(all);
  });
  resolve(calls_, ranges_, std::move(elsewhere), count_down);
}

/// P9: every lock is resolved; for the coordinator that will not say so.
void Recovery::forget(const CasePtr& it) {
  calls_.call(it->locked.anchor, proto::ForgetRequest{it->locked.attempt, it->locked.anchor}, [](Answer) {});
}

void Recovery::wake(const CasePtr& it) {
  for (auto& waiter : std::exchange(it->waiters, {})) waiter();
}

void Recovery::close(const CasePtr& it) {
  cases_.erase(it->locked.attempt);
  wake(it);
}

}  // namespace ddb::txn
