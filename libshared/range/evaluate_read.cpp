#include "range/evaluate_read.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"
#include "batch/scan_program.hpp"
#include "env/span.hpp"
#include "mvcc/cuts.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/reader.hpp"
#include "proto/changes.hpp"
#include "range/changes.hpp"
#include "range/program_scan.hpp"
#include "range/riders.hpp"
#include "range/unblocked_span.hpp"

namespace ddb::range {

namespace {

constexpr size_t locks_met_max = 1'024;  // named in one answer: a scan's page meets as many of a large transaction

/// Each key has an answer, so that of keys it may say no more than which cells are wanted.
Result<std::optional<batch::Selector>> selector_of(const proto::ReadRequest& request) {
  if (request.select.empty()) return std::nullopt;
  auto opened = batch::Selector::open(request.select);
  if (!opened) return fail(Code::usage, opened.error().message);
  if (!request.keys.empty() && !opened->only_projects()) return fail(Code::usage, "a selection of keys may name cells alone");
  return *std::move(opened);
}

Result<void> read_keys(mvcc::Reader& reader, const proto::ReadRequest& request, const ReadLimits& limits, batch::Selector* selector,
                       proto::ReadReply& reply) {
  size_t bytes = 0;
  reply.values.reserve(request.keys.size());
  for (const Bytes& key : request.keys) {
    const auto version = reader.at(key, DDB_KEEPS("R4") ? request.read_ts : Timestamp{UINT64_MAX});
    if (!version) return std::unexpected(version.error());
    if (!*version || (*version)->tombstone) {
      reply.values.emplace_back();
      continue;
    }
    auto wanted = selector != nullptr ? selector->take(key, (*version)->row) : Result<std::optional<BytesView>>{(*version)->row};
    if (!wanted) return std::unexpected(wanted.error());
    reply.values.emplace_back(wanted->value());
    bytes += (*wanted)->size();
    if (bytes > limits.bytes_max && reply.values.size() > 1) {  // one value is answered whatever its size
      return fail(Code::too_long, fmt::format("the values of {} keys are over the limit", request.keys.size()),
                  fmt::format("read up to {} bytes at a time", limits.bytes_max));
    }
  }
  return {};
}

mvcc::ScanBounds bounds_of(const proto::ReadRequest& request, const ReadLimits& limits) {
  return {.rows_max = std::min(request.rows_max, limits.rows_max),
          .bytes_max = std::min(request.bytes_max, limits.bytes_max),
          .versions_max = request.select.empty() ? limits.versions_max : std::min(limits.versions_max, limits.selected_max)};
}

Result<void> take_page(Result<mvcc::Page> page, const proto::ReadRequest& request, mvcc::TimestampCache* floor, proto::ReadReply& reply) {
  if (!page) return std::unexpected(page.error());
  // Gaps included.
  if (floor != nullptr && DDB_KEEPS("R3")) floor->raise(covered(*request.scan, request.reverse, page->rest), request.read_ts);
  reply.skipped = page->examined - std::min(page->examined, static_cast<uint32_t>(page->rows.size()));
  reply.rows = std::move(page->rows);
  reply.rest = std::move(page->rest);
  return {};
}

/// P18: replaces the values of keys whose locks count as versions. They are whole rows.
void read_riders(env::State& state, const Riders& riders, const proto::ReadRequest& request, proto::ReadReply& reply) {
  for (size_t i = 0; i < reply.values.size(); ++i) {
    auto update = riders.update_of(state, request.keys[i]);
    if (update && update->ts <= request.read_ts) reply.values[i] = std::move(update->row);
  }
}

bool any_newer_rider(env::State& state, const Riders* riders, const proto::ReadRequest& request) {
  return riders != nullptr && std::ranges::any_of(request.keys, [&](const Bytes& key) {
    const auto update = riders->update_of(state, key);
    return update && update->ts > request.read_ts;
  });
}

bool rides(const Riders* riders, const Bytes& key, const mvcc::Lock& lock) { return riders != nullptr && riders->commit_of(key, lock); }

/// K6. Of a reference it is enough that the row is there, at the commit.
bool reads_newest(const proto::ReadRequest& request) {
  return request.update_id && (request.lock != env::LockMode::key_share || request.absent_lock == env::LockMode::update);
}

/// R2: the locks in the way of what was read, those of the first one's attempt.
Result<std::optional<proto::Locked>> locked_below(mvcc::LockReader reader, const proto::ReadRequest& request,
                                                  const std::optional<env::KeySpan>& rest, std::span<const mvcc::Writer> passed, const Riders* riders) {
  const Timestamp highest = reads_newest(request) ? Timestamp{UINT64_MAX} : request.read_ts;
  std::optional<proto::Locked> locked;
  const auto meet = [&](const Bytes& key, const mvcc::Lock& lock) {
    const proto::Attempt attempt{lock.attempt.id, lock.attempt.c0};
    if (!locked) locked = proto::Locked{attempt, lock.anchor, {}};
    if (locked->attempt == attempt) locked->keys.push_back(key);
  };
  for (const Bytes& key : request.keys) {
    const auto lock = reader.at(key);
    if (!lock) return std::unexpected(lock.error());
    if (*lock && (*lock)->min_commit_ts <= highest && !rides(riders, key, **lock)) meet(key, **lock);
  }
  if (!request.scan) return locked;
  const auto found = reader.in_the_way(covered(*request.scan, request.reverse, rest), request.read_ts, {}, locks_met_max, passed);
  if (!found) return std::unexpected(found.error());
  for (const auto& at : *found) meet(at.key, at.lock);
  return locked;
}

/// One of the keys has a version above read_ts, or somebody has kept it since (P13).
Result<bool> changed_since(mvcc::Reader& reader, mvcc::RecentWrites* recent, const proto::ReadRequest& request) {
  const bool is_known = recent != nullptr && recent->knows_since(request.read_ts);
  for (const Bytes& key : request.keys) {
    if (is_known && !recent->newer_in({key, env::shared_lock_of(key) + '\0'}, request.read_ts)) continue;
    for (const Bytes& looked_at : {key, env::lock_of(key), env::shared_lock_of(key)}) {
      const auto newest = reader.at(looked_at, Timestamp{UINT64_MAX});
      if (!newest) return std::unexpected(newest.error());
      if (*newest && (*newest)->ts > request.read_ts) return true;
    }
  }
  return false;
}

/// P16: an acknowledged commit has a version or a lock at each of its keys. Such a lock may be of any timestamp.
Result<bool> any_locked(mvcc::LockReader reader, const std::vector<Bytes>& keys, const Riders* riders) {
  for (const Bytes& key : keys) {
    const auto lock = reader.at(key);
    if (!lock) return std::unexpected(lock.error());
    if (*lock && !rides(riders, key, **lock)) return true;
  }
  return false;
}

Result<void> read_rows(mvcc::Reader reader, const proto::ReadRequest& request, const ReadLimits& limits, mvcc::TimestampCache* floor,
                       proto::ReadReply& reply) {
  auto opened = selector_of(request);
  if (!opened) return std::unexpected(opened.error());
  batch::Selector* const selector = *opened ? &**opened : nullptr;
  if (floor != nullptr && DDB_KEEPS("R3")) {
    for (const Bytes& key : request.keys) floor->raise(key, request.read_ts);
  }
  if (auto done = read_keys(reader, request, limits, selector, reply); !done) return done;
  if (!request.scan) return {};
  return take_page(reader.scan(*request.scan, request.reverse, request.read_ts, bounds_of(request, limits), selector), request, floor, reply);
}

/// J1.
Result<void> read_changes(std::unique_ptr<env::Cursor> versions, const proto::ReadRequest& request, Timestamp since, const ReadLimits& limits,
                          mvcc::TimestampCache* floor, mvcc::RecentWrites* recent, proto::ReadReply& reply) {
  if (!request.scan || request.reverse || !request.keys.empty()) return fail(Code::usage, "changes are read by an ascending scan");
  return take_page(scan_changes(std::move(versions), recent, *request.scan, since, request.read_ts, bounds_of(request, limits)), request, floor, reply);
}

/// X6: other replicas get parts of the rest only if this one cannot cache it. Otherwise each would decode and keep the same rows.
Result<void> read_columns(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record, const ReadLimits& limits,
                          mvcc::TimestampCache* floor, const ReadAids& aids, proto::ReadReply& reply) {
  auto read = scan_by_program(state, record.tentatives, aids.columns, request, bounds_of(request, limits), aids.passed);
  if (!read) return std::unexpected(std::move(read.error()));
  if (read->page.rest && !read->is_cached) reply.cuts = mvcc::estimate_cuts(state, *read->page.rest, request.parts);
  return take_page(std::move(read->page), request, floor, reply);
}

/// `floor`: null where it is closed.
proto::RangeReply read_at(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record, const ReadLimits& limits,
                          mvcc::TimestampCache* floor, const ReadAids& aids) {
  proto::ReadReply reply;
  const bool has_program = batch::is_scan_program(request.select);
  const auto changes = proto::changes_wanted(request.select);
  std::optional<proto::ReadRequest> part;  // J3: up to where table `lock` has nothing in its way
  const auto later = later_attempts(request);
  if (record.locks > 0 && !later.empty()) {
    const auto clear = unblocked_span(state, request);
    if (!clear) return clear.error();
    if (*clear) part.emplace(request).scan = *clear;
  }
  const proto::ReadRequest& what = part ? *part : request;
  mvcc::TombstoneRuns* const tombstones = aids.recent != nullptr ? aids.recent->tombstones() : nullptr;
  const auto done = changes ? read_changes(record.tentatives.cursor(state, std::min(changes->since, what.read_ts)), what, changes->since, limits, floor, aids.recent, reply)
              : has_program ? read_columns(state, what, record, limits, floor, aids, reply)
                            : read_rows(reader_of(state, record, what.read_ts, what.select.empty() ? nullptr : aids.passed).skipping(tombstones), what, limits, floor, reply);
  if (!done) return done.error();
  if (record.may_have_locks() && DDB_KEEPS("R2")) {
    auto locked = locked_below({state, record.locks > 0 && !part, record.tentatives}, what, reply.rest, later, aids.riders);
    if (!locked) return locked.error();
    if (*locked) return **std::move(locked);
    if (aids.riders != nullptr) read_riders(state, *aids.riders, what, reply);
  }
  if (what.scan != request.scan) reply.rest = env::KeySpan{reply.rest ? reply.rest->start : what.scan->end, request.scan->end};
  if (reply.rest && !request.reverse && !has_program) reply.cuts = mvcc::estimate_cuts(state, *reply.rest, request.parts);
  return reply;
}

/// One key as it is now: as a read at the highest timestamp that the oracle has given by this moment, without asking which that
/// is (call it t). It is a read at t because
///
///   - every version here was given its timestamp before, so the newest is the newest at t (R4), and none at t is collected (R5);
///   - of a lock nobody knows whether it commits at or below t, so one sends the read to the oracle (R2);
///   - who writes the key from here on takes a timestamp asked for later, which is above t (R3, P5).
///
/// The last is needed for other transactions' sake: one with an older C0 could else commit below others that had ended before
/// this read began, though it saw these and not that one. Of one key only: a read may wait for latches (R1), and between one
/// key's and another's there is no telling which t.
Verdict read_now(env::State& state, const Bytes& key, const replica::DataRecord& record, mvcc::TimestampCache& floor, const Riders* riders) {
  if (DDB_KEEPS("R3.now")) floor.raise_to_now(key);
  const auto lock = locks_of(state, record).at(key);
  if (!lock) return lock.error();
  if (*lock && rides(riders, key, **lock))
    return proto::ReadReply{.values = {(*lock)->row}, .rows = {}, .rest = {}, .read_ts = std::max(record.threshold, riders->commit_of(key, **lock))};
  if (DDB_KEEPS("R2.now") && *lock) return NeedsTimestamp{};
  mvcc::Reader reader = reader_of(state, record, {});
  const auto newest = reader.at(key, Timestamp{UINT64_MAX});
  if (!newest) return newest.error();
  proto::ReadReply reply;
  const bool live = *newest && !(*newest)->tombstone;
  reply.values.push_back(live ? std::optional<Bytes>{(*newest)->row} : std::nullopt);
  reply.read_ts = std::max(record.threshold, *newest ? (*newest)->ts : Timestamp{});
  return reply;
}

}  // namespace

std::optional<Error> too_old(const proto::ReadRequest& request, const replica::DataRecord& record) {
  const auto changes = proto::changes_wanted(request.select);
  const Timestamp oldest = changes && DDB_KEEPS("J5") ? std::min(changes->since, request.read_ts) : request.read_ts;
  if (oldest >= record.threshold || !DDB_KEEPS("R5")) return std::nullopt;
  Timestamp threshold = request.scan ? record.highest_threshold(*request.scan) : Timestamp{};
  for (const Bytes& key : request.keys) threshold = std::max(threshold, record.threshold_at(key));
  for (const env::KeySpan& span : request.spans) threshold = std::max(threshold, record.highest_threshold(span));
  if (oldest >= threshold) return std::nullopt;
  return Error{Code::too_old, "the versions of that time are no longer kept",
               fmt::format("read at {} or later", threshold.value), {}};
}

Verdict evaluate_read(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record, const ReadLimits& limits,
                      Timestamp fresh, mvcc::TimestampCache& floor, const ReadAids& aids) {
  if (!request.read_ts) return read_now(state, request.keys.front(), record, floor, aids.riders);
  const bool may_be_stale = request.wants_newest && !fresh && DDB_KEEPS("P16");
  if (auto error = too_old(request, record)) return may_be_stale ? Verdict{NeedsTimestamp{}} : Verdict{*std::move(error)};
  proto::RangeReply reply = read_at(state, request, record, limits, &floor, aids);
  auto* read = std::get_if<proto::ReadReply>(&reply);
  if (read != nullptr) read->read_ts = request.newest ? request.read_ts : fresh;
  if ((!reads_newest(request) && !may_be_stale) || read == nullptr) return reply;
  if (!fresh && any_newer_rider(state, aids.riders, request)) return NeedsTimestamp{};
  mvcc::Reader reader = reader_of(state, record, request.read_ts);
  auto changed = fresh ? Result<bool>{false} : changed_since(reader, aids.recent, request);
  if (may_be_stale && changed == false && record.may_have_locks() && DDB_KEEPS("P16.lock"))
    changed = any_locked(locks_of(state, record), request.keys, aids.riders);
  if (!changed) return changed.error();
  if (*changed) return NeedsTimestamp{};
  return reply;
}

proto::RangeReply evaluate_closed_read(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record,
                                       const ReadLimits& limits, const ReadAids& aids) {
  if (auto error = too_old(request, record)) return *std::move(error);
  return read_at(state, request, record, limits, nullptr, aids);
}

}  // namespace ddb::range
