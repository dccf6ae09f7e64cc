#include "txn/staged_attempt.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "txn/read_times.hpp"

namespace ddb::txn {

namespace {

constexpr size_t riding_keys_max = 64;  // beyond, the receipts cost more than the entries that they save

std::vector<Bytes> keys_of(const std::vector<env::Write>& writes) {
  std::vector<Bytes> keys;
  keys.reserve(writes.size());
  for (const env::Write& write : writes) keys.push_back(write.key);
  return keys;
}

std::shared_ptr<const Part> share(Part part) { return std::make_shared<const Part>(std::move(part)); }

}  // namespace

void StagedAttempt::start() {
  rides_ = plan_.sends_riders && writes().size() <= riding_keys_max;
  place(cut(ranges_, writes(), plan_.read_spans), true);
}

bool StagedAttempt::is_anchors(const Part& part) const {
  return std::ranges::find(part.writes, anchor(), &env::Write::key) != part.writes.end();
}

/// P2: what is only read passes before the request that could complete the commit leaves: the anchor's at first, and every
/// one that a new routing has cut spans from.
void StagedAttempt::place(std::vector<Part> parts, bool first) {
  std::vector<std::shared_ptr<const Part>> writers;
  std::vector<env::KeySpan> merely_read;
  for (Part& part : parts) {
    if (part.writes.empty()) std::ranges::move(part.read_spans, std::back_inserter(merely_read));
    else writers.push_back(share(std::move(part)));
  }
  unprepared_ += writers.size();

  std::vector<std::shared_ptr<const Part>> later;
  for (const auto& part : writers) {
    const bool waits = !first || is_anchors(*part);
    if (DDB_KEEPS("P2") && !merely_read.empty() && waits) later.push_back(part);
    else prepare(part);
  }
  if (merely_read.empty()) return;
  validate(std::move(merely_read), plan_.attempt.c0, [this, later] {
    for (const auto& waiting : later) prepare(waiting);
  });
}

void StagedAttempt::prepare(std::shared_ptr<const Part> part) {
  proto::PrepareRequest request = prepare_request(part->writes, part->read_spans);
  request.there = existence_reads_in(request.read_spans);
  request.minds_locks = true;
  const bool is_anchor = is_anchors(*part);
  if (is_anchor) {
    request.record = proto::RecordKind::staging;
    request.keys = keys_of(writes());
  }
  prepared_ = true;
  const Bytes key = is_anchor ? anchor() : part->writes.front().key;
  calls_.call(key, std::move(request), [this, self = shared_from_this(), part](Answer answer) {
    if (!over_) prepare_answered(part, std::move(answer.reply));
  });
}

void StagedAttempt::prepare_answered(const std::shared_ptr<const Part>& part, proto::RangeReply reply) {
  if (const auto* lock = std::get_if<proto::PrepareReply>(&reply)) {
    min_commit_ts_ = std::max(min_commit_ts_, lock->min_commit_ts);
    recorded_ = recorded_ || is_anchors(*part);
    rides_ = rides_ && lock->takes_riders;
    is_contended_ = is_contended_ || lock->is_contended;
    if (--unprepared_ == 0) all_prepared();
    return;
  }
  if (const auto* verdict = std::get_if<proto::SettleReply>(&reply); verdict && verdict->commit_ts) {
    commit(*verdict->commit_ts);  // somebody has finished it (V3)
    return tidy_up(*verdict->commit_ts);
  }
  if (const auto* locked = std::get_if<proto::Locked>(&reply)) {
    return meet(*locked, [this, part] { prepare(part); });
  }
  if (const auto* way = std::get_if<proto::GiveWay>(&reply))
    return fail({Code::busy, {}, {}, way->key});  // K8: the coordinator waits for it
  Error error = error_of(reply);
  if (error.code != Code::wrong_range || !reroute()) return fail(std::move(error));
  --unprepared_;
  place(cut(ranges_, part->writes, part->read_spans), false);
}

/// P7.
void StagedAttempt::all_prepared() {
  const Timestamp c0 = plan_.attempt.c0;
  if (DDB_KEEPS("P7") && min_commit_ts_ > c0) return events_.want_timestamp();
  commit(c0);
  if (rides_ && !is_contended_ && !has_lock_proofs(plan_.proofs))
    calls_.relax();  // proven row locks last until the outcome is known (K7)
  decide(c0);
  if (rides_) resolve_early();
}

/// P19.
void StagedAttempt::resolve_early() {
  const env::KeySpan anchors = ranges_.range_of(anchor());
  for (const env::Write& write : writes())
    if (!codec::contains(anchors, write.key)) receipts_.push_back(write.key);
  awaits_both_ = true;
  resolve(calls_, ranges_, proto::ResolveRequest{plan_.attempt, plan_.attempt.c0, receipts_, true, anchor()},
          [this, self = shared_from_this()](bool all) {
            has_all_receipts_ = all;
            tidy_up(plan_.attempt.c0);
          });
}

void StagedAttempt::tidy_up(Timestamp commit_ts) {
  if (std::exchange(awaits_both_, false)) return;
  if (has_all_receipts_) resolved_.insert(resolved_.end(), receipts_.begin(), receipts_.end());
  Attempt::tidy_up(commit_ts);
  for (const std::vector<Bytes>& keys : cut(ranges_, receipts_))
    calls_.call(keys.front(), proto::ForgetRequest{plan_.attempt, keys.front(), {keys.begin() + 1, keys.end()}},
                [](const Answer&) {});
}

/// The locks of the anchor's own range are resolved in the same step.
proto::DecideRequest StagedAttempt::decision(Timestamp commit_ts) const {
  const auto groups = cut(ranges_, keys_of(writes()));
  const auto local =
      std::ranges::find_if(groups, [&](const auto& group) { return std::ranges::find(group, anchor()) != group.end(); });
  return {.attempt = plan_.attempt, .anchor = anchor(), .commit_ts = commit_ts, .keys = *local, .may_ride = rides_};
}

void StagedAttempt::resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) {
  std::vector<Bytes> keys = keys_of(writes());
  std::ranges::sort(resolved_);
  std::erase_if(keys, [&](const Bytes& key) { return std::ranges::binary_search(resolved_, key); });
  resolve(calls_, ranges_, proto::ResolveRequest{plan_.attempt, commit_ts, std::move(keys), rides_ && commit_ts},
          std::move(done));
}

}  // namespace ddb::txn
