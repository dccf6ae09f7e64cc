#include "range/evaluate_commit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <span>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "range/cell_check.hpp"
#include "range/evaluate_record.hpp"
#include "range/riders.hpp"

namespace ddb::range {

namespace {

/// An answer instead of a value: an Error, or Locked.
template <class T = void>
using Checked = std::expected<T, proto::RangeReply>;

constexpr size_t keys_ahead_max = 512;  // written ones beyond the first miss: the next attempt looks them up again (OV7)

Error conflict(std::string what, Bytes key) {
  return {Code::conflict, std::move(what), "restart the transaction", std::move(key)};
}

/// K2: names the key, and the other transaction.
Error conflict_at(Bytes key, Timestamp commit_ts) {
  return conflict(fmt::format("key {} was written by the transaction that committed at {}", to_hex(key), commit_ts.value), key);
}

Error settled_before(const Bytes& anchor) { return conflict("the attempt was settled as aborted", anchor); }

proto::Locked locked_by(const mvcc::Lock& lock, std::vector<Bytes> keys) {
  return {{lock.attempt.id, lock.attempt.c0}, lock.anchor, std::move(keys)};
}

Result<NewestVersion> newest_of(mvcc::Reader& reader, BytesView key) {
  const auto version = reader.at(key, Timestamp{UINT64_MAX});
  if (!version) return std::unexpected(version.error());
  if (!*version) return NewestVersion{};
  return NewestVersion{(*version)->ts, !(*version)->tombstone};
}

/// What the record of an attempt says, if there is one (P8): C is not below C0, so it is seldom looked for.
Result<std::optional<Timestamp>> committed_at(mvcc::Reader& reader, BytesView anchor, const NewestVersion& newest,
                                              const proto::Attempt& attempt) {
  if (newest.ts < attempt.c0) return std::nullopt;
  const auto record = reader.record(anchor, {attempt.id, attempt.c0});
  if (!record) return std::unexpected(record.error());
  if (!*record) return std::nullopt;
  return (*record)->ts;
}

/// What one written key says.
struct Written {
  Timestamp min_commit_ts;
  Timestamp newest;  // of its versions; zero: none
  int8_t rows = 0;  // live ones more, or less
  bool exists = false;  // it must not, but does
};

/// Whether the table has nothing from the first key to the last: so it is where rows are loaded or added at the end of a table.
bool are_on_new_ground(env::State& state, env::Table table, const std::vector<env::Write>& writes) {
  const size_t worth_a_look = table == env::Table::data ? 128 : 16;  // a seek reads each layer of runs, a lookup only filters
  if (writes.size() < worth_a_look || !std::ranges::is_sorted(writes, {}, &env::Write::key)) return false;
  const env::KeySpan stored = mvcc::stored_span({writes.front().key, writes.back().key + '\0'});
  return !state.cursor(table, stored.end)->seek(stored.start) && state.misses() == 0;
}

/// T1: the pieces of a large transaction come in order, so each is mostly beyond the versions of those before it.
bool are_beside_pending(const mvcc::Tentatives& tentatives, const std::vector<env::Write>& writes) {
  if (writes.empty() || !tentatives.any(mvcc::Tentative::State::pending)) return true;
  const auto [first, last] = std::ranges::minmax_element(writes, {}, &env::Write::key);
  const env::KeySpan stored = mvcc::stored_span({first->key, last->key + '\0'});
  return std::ranges::none_of(tentatives.all(), [&](const mvcc::Tentative& entry) {
    return entry.state == mvcc::Tentative::State::pending && env::overlap(entry.span, stored);
  });
}

/// One look may spare one for each key.
mvcc::LockReader locks_among(const CommitContext& context, const std::vector<env::Write>& writes) {
  static const mvcc::Tentatives none;
  const bool is_pending = !are_beside_pending(context.record.tentatives, writes) && !are_on_new_ground(context.state, env::Table::data, writes);
  return {context.state, context.record.locks > 0 && !are_on_new_ground(context.state, env::Table::lock, writes),
          is_pending ? context.record.tentatives : none};
}

/// OV7: notes the newest versions of further written keys, up to the first lock or miss. Returns false after a miss.
bool look_up_written(const CommitContext& context, Timestamp since, const std::vector<env::Write>& writes) {
  constexpr uint32_t misses_max = 256;
  if (context.progress == nullptr) return true;
  mvcc::Reader reader = context.reader(since);
  mvcc::LockReader locks = context.locks();
  for (size_t i = context.progress->unlocked.size(); i < writes.size() && context.state.misses() < misses_max; ++i) {
    if (i > context.progress->unlocked.size() + keys_ahead_max && DDB_KEEPS("OV7.ahead")) break;
    const auto lock = locks.at(writes[i].key);
    const auto newest = newest_of(reader, writes[i].key);
    if (!lock || *lock || !newest) break;
    if (context.state.misses() > 0 && DDB_KEEPS("OV7")) continue;
    context.progress->unlocked.push_back(*newest);
    context.progress->has_advanced = true;
  }
  return context.state.misses() == 0;
}

std::span<const NewestVersion> known_unlocked(const CommitContext& context) {
  return context.progress != nullptr ? std::span{context.progress->unlocked} : std::span<NewestVersion>{};
}

/// The result of an attempt that has missed. Nobody receives it.
Error missed() { return {Code::try_again, "rows are being read from the disk", {}, {}}; }

/// Since when the rows of a request have to be unchanged (P23).
struct ReadSince {
  Timestamp oldest;
  const std::vector<proto::LockProof>& proofs;

  Timestamp of(const Bytes& key) const {
    for (const proto::LockProof& proof : std::ranges::equal_range(proofs, key, {}, &proto::LockProof::key))
      if (proof.mode == env::LockMode::none) return std::max(oldest, proof.since);
    return oldest;
  }
  /// Only a whole row and its marks can have a time of their own.
  Timestamp of(const env::KeySpan& span) const {
    if (proofs.empty() || span.cells != env::all_cells || span.end.empty()) return oldest;
    return span.end <= env::shared_lock_of(span.start) + '\0' ? of(span.start) : oldest;
  }
};

/// P3 and P5 for one key. `is_new`: it has no version. `known`: its newest version, and it has no lock; may be null.
Checked<Written> check_key(mvcc::Reader& reader, mvcc::LockReader& locks, mvcc::TimestampCache::Lookups& floors, const env::Write& write,
                           Timestamp read_ts, bool is_new, const NewestVersion* known, const Riders* riders) {
  const auto lock = known != nullptr ? Result<std::optional<mvcc::Lock>>{} : locks.at(write.key);
  if (!lock) return std::unexpected(lock.error());
  const Timestamp riding = *lock && riders != nullptr ? riders->commit_of(write.key, **lock) : Timestamp{};
  if (DDB_KEEPS("P3.lock") && *lock && !riding) return std::unexpected(locked_by(**lock, {write.key}));
  auto newest = known != nullptr ? *known : is_new ? NewestVersion{} : newest_of(reader, write.key);
  if (!newest) return std::unexpected(newest.error());
  if (riding && DDB_KEEPS("P18")) newest->ts = riding;
  if (DDB_KEEPS("P3") && newest->ts > read_ts) return std::unexpected(conflict_at(write.key, newest->ts));
  const int live_after = write.kind == env::WriteKind::erase ? 0 : 1;
  const Timestamp floor = DDB_KEEPS("P5") ? floors.at(write.key) : Timestamp{};
  return Written{.min_commit_ts = std::max(newest->ts.next(), floor.next()),
                 .newest = newest->ts,
                 .rows = static_cast<int8_t>(live_after - (newest->live ? 1 : 0)),
                 .exists = newest->live && write.kind == env::WriteKind::insert};
}

/// P3 and P5 for all written keys, then the keys that must not exist. `each` gets what each key says.
Checked<Timestamp> check_written(const CommitContext& context, mvcc::Reader& reader, const std::vector<env::Write>& writes,
                                 const ReadSince& since, Timestamp c0, const auto& each) {
  Timestamp min_commit_ts = c0;
  const Bytes* exists = nullptr;
  const auto known = known_unlocked(context);
  const bool are_new = known.empty() && are_on_new_ground(context.state, env::Table::data, writes);
  auto locks = locks_among(context, writes);
  mvcc::TimestampCache::Lookups floors{context.floor, context.fresh};
  for (size_t i = 0, ahead = 0; i < writes.size() && ahead < keys_ahead_max; ++i) {
    const env::Write& write = writes[i];
    ahead += context.state.misses() > 0 ? 1 : 0;
    const auto written = check_key(reader, locks, floors, write, since.of(write.key), are_new, i < known.size() ? &known[i] : nullptr, context.riders);
    if (!written) return std::unexpected(written.error());
    if (written->exists && exists == nullptr) exists = &write.key;
    min_commit_ts = std::max(min_commit_ts, written->min_commit_ts);
    each(write, *written);
  }
  if (context.state.misses() > 0) return std::unexpected(missed());  // before the request raises floors against itself
  if (exists == nullptr) return min_commit_ts;
  // P3 has passed: what is live now is live at read_ts. The answer is a read of that (R3).
  context.floor.raise(*exists, since.of(*exists));
  return std::unexpected(Error{Code::exists, fmt::format("key {} exists", to_hex(*exists)), {}, *exists});
}

void raise_floor(mvcc::TimestampCache& floor, const env::KeySpan& span, Timestamp ts) {
  env::is_point(span) ? floor.raise(span.start, ts) : floor.raise(span, ts);
}

Result<std::optional<Bytes>> newer_in(const CommitContext& context, mvcc::Reader& reader, const env::KeySpan& span,
                                      Timestamp ts, Bytes* reached) {
  return context.recent.knows_since(ts) ? context.recent.newer_in(span, ts) : reader.newer_in(span, ts, reached);
}

/// CV1: as newer_in(), but it passes the rows in which the span's cells are unchanged. It stops at a miss, and returns no key then.
Result<std::optional<Bytes>> changed_in(const CommitContext& context, mvcc::Reader& reader, CellCheck& cells, env::KeySpan span,
                                        Timestamp ts, Bytes* reached) {
  const bool is_listed = context.recent.knows_since(ts);
  const std::vector<Bytes> listed = is_listed ? context.recent.all_newer_in(span, ts) : std::vector<Bytes>{};
  for (size_t i = 0; !is_listed || i < listed.size(); ++i) {
    auto newer = is_listed ? Result<std::optional<Bytes>>{listed[i]} : reader.newer_in(span, ts, reached);
    if (!newer || !*newer) return newer;
    const auto is_kept = cells.versions_keep(**newer, span.cells);
    if (context.state.misses() > 0) {
      if (reached != nullptr) *reached = mvcc::encode_key(**newer);
      break;
    }
    if (!is_kept) return std::unexpected(is_kept.error());
    if (!*is_kept) return newer;
    span.start = **newer + '\0';
  }
  return std::nullopt;
}

/// CV2: the locks that may change what was read of the span, at or below `at`. None is passed unless all of them are known.
Result<std::vector<mvcc::LockAt>> changing_locks(const CommitContext& context, CellCheck& cells, const env::KeySpan& span,
                                                 const proto::Attempt& own, Timestamp at) {
  auto locks = context.locks().in_the_way(span, at, {own.id, own.c0}, locks_named_max);
  if (!locks || span.cells == env::all_cells || locks->size() >= locks_named_max) return locks;
  if (!env::is_point(span) && context.record.tentatives.any(mvcc::Tentative::State::pending)) return locks;
  std::erase_if(*locks, [&](const mvcc::LockAt& lock) { return cells.lock_keeps(lock, span.cells).value_or(false); });
  return locks;
}

/// The first of the locks, and those of the same attempt.
proto::Locked locked_by(const std::vector<mvcc::LockAt>& locks) {
  std::vector<Bytes> keys;
  for (const auto& at : locks) {
    if (at.lock.attempt == locks.front().lock.attempt) keys.push_back(at.key);
  }
  return locked_by(locks.front().lock, std::move(keys));
}

/// P12: a row is there at `at`, whatever becomes of others' changes of it.
Checked<> check_there(const CommitContext& context, mvcc::Reader& reader, const Bytes& key, const proto::Attempt& own, Timestamp at) {
  const auto version = reader.at(key, at);
  if (!version) return std::unexpected(version.error());
  if (!*version || (*version)->tombstone) return std::unexpected(conflict("the row at key " + to_hex(key) + " is gone", key));
  const auto lock = context.locks().at(key);
  if (!lock) return std::unexpected(lock.error());
  const bool goes = *lock && !(*lock)->row && (*lock)->min_commit_ts <= at && (*lock)->attempt != mvcc::Writer{own.id, own.c0};
  if (goes) return std::unexpected(locked_by(**lock, {key}));
  return {};
}

/// P4 for one span. `reached`: as of mvcc::Reader::newer_in().
Checked<> check_unchanged(const CommitContext& context, mvcc::Reader& reader, CellCheck& cells, const env::KeySpan& span,
                          const proto::Attempt& own, Timestamp read_ts, Timestamp at, Bytes* reached = nullptr) {
  const auto newer = span.cells == env::all_cells ? newer_in(context, reader, span, read_ts, reached)
                                                  : changed_in(context, reader, cells, span, read_ts, reached);
  if (!newer) return std::unexpected(newer.error());
  if (DDB_KEEPS("P4") && *newer) {
    const auto newest = newest_of(reader, **newer);
    if (!newest) return std::unexpected(newest.error());
    return std::unexpected(conflict_at(**newer, newest->ts));
  }
  const auto locks = changing_locks(context, cells, span, own, at);
  if (!locks) return std::unexpected(locks.error());
  if (locks->size() == 1 && env::is_point(span) && is_visible(context.riders, locks->front(), read_ts)) return {};
  if (DDB_KEEPS("P4.lock") && !locks->empty()) return std::unexpected(locked_by(*locks));
  return {};
}

/// OV7: records that `part` of the next span is valid, unless a lock there may commit at or below `at`. `is_rest`: it ends the span.
void note_valid(const CommitContext& context, const env::KeySpan& part, bool is_rest, const proto::Attempt& own, Timestamp at) {
  const uint32_t misses = context.state.misses();
  const auto locks = context.locks().in_the_way(part, at, {own.id, own.c0}, 1);
  if (!locks || !locks->empty() || context.state.misses() > misses) return;
  context.progress->valid_spans += is_rest ? 1 : 0;
  context.progress->valid_below = is_rest ? Bytes{} : part.end;
  context.progress->has_advanced = true;
}

/// OV7: as check_unchanged() for the first span that is not known to be valid, from where the last attempt has missed.
Checked<> resume_unchanged(const CommitContext& context, mvcc::Reader& reader, CellCheck& cells, const env::KeySpan& span,
                           const proto::Attempt& own, Timestamp read_ts, Timestamp at, Timestamp at_max) {
  const env::KeySpan rest{std::max(span.start, context.progress->valid_below), span.end, span.member, span.cells};
  Bytes reached;
  if (auto ok = check_unchanged(context, reader, cells, rest, own, read_ts, at, &reached); !ok) return ok;
  if (context.state.misses() == 0 || !DDB_KEEPS("OV7.spans")) {
    note_valid(context, rest, true, own, at_max);
  } else if (const Bytes end = mvcc::decode_key(reached).value_or(Bytes{}); end > rest.start) {
    note_valid(context, {rest.start, end, span.member}, false, own, at_max);
  }
  return {};
}

/// P4: the spans are read at `at`. `there`: of those of one key. `may_rise`: a later attempt may have a higher `at`.
Checked<> validate_spans(const CommitContext& context, mvcc::Reader& reader, const std::vector<env::KeySpan>& spans, std::vector<Bytes> there,
                         const proto::Attempt& own, const ReadSince& since, Timestamp at, bool may_rise = false) {
  std::ranges::sort(there);
  CellCheck cells{reader, since.oldest};
  CommitProgress* const progress = context.progress;
  for (size_t i = 0; i < spans.size(); ++i) {
    const env::KeySpan& span = spans[i];
    const Timestamp read_ts = since.of(span);
    if (DDB_KEEPS("P4.floor")) raise_floor(context.floor, span, at);
    const bool is_next = progress != nullptr && i == progress->valid_spans && context.state.misses() == 0;
    if (!there.empty() && env::is_point(span) && std::ranges::binary_search(there, span.start)) {
      if (auto ok = check_there(context, reader, span.start, own, at); !ok && context.state.misses() == 0 && DDB_KEEPS("P12.there")) return ok;
      if (is_next) ++progress->valid_spans;  // each attempt looks at such a row anyway
    } else if (is_next) {
      if (auto ok = resume_unchanged(context, reader, cells, span, own, read_ts, at, may_rise ? Timestamp{UINT64_MAX} : at); !ok) return ok;
    } else if (progress == nullptr || i >= progress->valid_spans) {
      if (auto ok = check_unchanged(context, reader, cells, span, own, read_ts, at); !ok) return ok;
    }
  }
  if (context.state.misses() > 0) return std::unexpected(missed());
  return {};
}

/// P3, P4: what is below the threshold can be checked no more.
Checked<> check_age(const CommitContext& context, Timestamp read_ts, const Bytes& key, const std::vector<env::KeySpan>& reads,
                    const std::vector<env::Write>& writes = {}) {
  if (read_ts >= context.record.threshold) return {};
  const auto is_read_kept = [&](const env::KeySpan& span) { return read_ts >= context.record.highest_threshold(span); };
  const auto is_write_kept = [&](const env::Write& write) { return read_ts >= context.record.threshold_at(write.key); };
  if (std::ranges::all_of(reads, is_read_kept) && std::ranges::all_of(writes, is_write_kept)) return {};
  return std::unexpected(conflict("the versions that the transaction read are no longer kept", key));
}

std::optional<BytesView> row_of(const env::Write& write) {
  return write.kind == env::WriteKind::erase ? std::nullopt : std::optional<BytesView>{write.value};
}

/// P6: the answer to a repeated prepare; nullopt: it holds no lock on these keys yet.
Checked<std::optional<Timestamp>> prepared_before(const CommitContext& context, const proto::PrepareRequest& request) {
  Timestamp min_commit_ts;
  size_t held = 0;
  auto locks = locks_among(context, request.writes);
  for (const env::Write& write : std::span{request.writes}.subspan(known_unlocked(context).size())) {
    const auto lock = locks.at(write.key);
    if (!lock) return std::unexpected(lock.error());
    if (!*lock || (*lock)->attempt != mvcc::Writer{request.attempt.id, request.attempt.c0}) continue;
    min_commit_ts = std::max(min_commit_ts, (*lock)->min_commit_ts);
    ++held;
  }
  if (held == 0) return std::nullopt;
  // Some are resolved already: the attempt is decided, and this a copy that comes late (V5).
  if (DDB_KEEPS("V5") && held < request.writes.size()) return std::unexpected(settled_before(request.anchor));
  return min_commit_ts;
}

/// V2, P9: whether the anchor's range takes a record of this attempt; else the answer.
Checked<> check_record(const CommitContext& context, const proto::PrepareRequest& request) {
  const proto::Attempt& attempt = request.attempt;
  if (DDB_KEEPS("P9") && attempt.c0 <= context.record.threshold_at(request.anchor)) return std::unexpected(unknown_outcome());
  const Bytes key = transaction_key(request.anchor, attempt.id);
  // A record of another attempt: of this transaction, so one of the two is long settled (P11).
  const bool taken = context.record.records > 0 && context.state.get(env::Table::txn, key);
  if (DDB_KEEPS("V2") && (taken || attempt.c0 <= context.record_floor.at(key))) return std::unexpected(settled_before(request.anchor));
  return {};
}

/// T1, T2. Other transactions lock too few keys for it, and their entries would only be in the way.
bool may_be_tentative(const CommitContext& context, const proto::PrepareRequest& request, const TentativeOptions& options) {
  const auto& writes = request.writes;
  if (!request.large || !std::ranges::is_sorted(writes, {}, &env::Write::key)) return false;
  if (request.attempt.c0 <= context.record.highest_threshold({writes.front().key, writes.back().key + '\0'})) return false;
  if (std::max({request.anchor.size(), writes.front().key.size(), writes.back().key.size()}) > env::bound_bytes_max) return false;
  if (context.record.tentatives.of({request.attempt.id, request.attempt.c0}) != nullptr) return true;
  size_t bytes = 0;
  for (const env::Write& write : writes) bytes += write.key.size() + write.value.size();
  return (writes.size() >= options.keys_min || bytes >= options.bytes_min) && context.record.tentatives.all().size() < options.attempts_max;
}

}  // namespace

Verdict evaluate_commit(const CommitContext& context, const proto::CommitRequest& request) {
  const Bytes& anchor = request.writes.front().key;
  const proto::Attempt& attempt = request.attempt;
  const bool blind = request.read_ts == proto::never_read;
  if (blind && !context.fresh && DDB_KEEPS("P14")) return NeedsTimestamp{};
  const Timestamp read_ts = blind ? std::max(attempt.c0, context.fresh) : request.read_ts;
  if (!look_up_written(context, std::min(read_ts, attempt.c0), request.writes)) return missed();
  mvcc::Reader reader = context.reader(std::min(read_ts, attempt.c0));
  const auto newest = newest_of(reader, anchor);
  if (!newest) return newest.error();
  const auto recorded = committed_at(reader, anchor, *newest, attempt);
  if (!recorded) return recorded.error();
  if (DDB_KEEPS("P8.record") && *recorded) return proto::CommitReply{**recorded};
  if (DDB_KEEPS("P9") && attempt.c0 <= context.record.threshold_at(anchor)) return unknown_outcome();
  if (DDB_KEEPS("V2") && attempt.c0 <= context.record_floor.at(transaction_key(anchor, attempt.id))) return settled_before(anchor);
  if (auto ok = check_age(context, read_ts, anchor, request.read_spans, request.writes); !ok) return ok.error();

  CommitCommand command{.attempt = attempt, .commit_ts = std::max(attempt.c0, context.fresh), .writes = {}, .rows = 0};
  const auto min_commit_ts =
      check_written(context, reader, request.writes, {read_ts, request.proofs}, attempt.c0, [&](const env::Write&, const Written& one) { command.rows += one.rows; });
  if (!min_commit_ts) return min_commit_ts.error();
  if (DDB_KEEPS("P10") && *min_commit_ts > command.commit_ts) return NeedsTimestamp{};
  command.commit_ts = std::max(command.commit_ts, *min_commit_ts);
  if (request.latest && command.commit_ts > request.latest && DDB_KEEPS("SC5"))
    return conflict("the commit came too late for its lease", {});
  auto valid = validate_spans(context, reader, request.read_spans, request.there, attempt, {read_ts, request.proofs}, command.commit_ts, true);
  if (!valid) return valid.error();
  command.writes.reserve(request.writes.size());
  for (const env::Write& write : request.writes) command.writes.push_back({write.key, row_of(write)});
  return CommandBody{std::move(command)};
}

Verdict evaluate_prepare(const CommitContext& context, const proto::PrepareRequest& request, const TentativeOptions* tentative) {
  const proto::Attempt& attempt = request.attempt;
  if (!look_up_written(context, std::min(request.read_ts, attempt.c0), request.writes)) return missed();
  const bool is_anchor = request.record != proto::RecordKind::none;
  if (is_anchor) {
    const auto record = record_of(context, request.anchor, attempt);
    if (!record) return record.error();
    if (*record && (*record)->state == TransactionRecord::State::committed) return proto::SettleReply{(*record)->commit_ts};
    if (!*record) {
      if (auto ok = check_record(context, request); !ok) return ok.error();
    }
  }
  const auto before = prepared_before(context, request);
  if (!before) return before.error();
  if (DDB_KEEPS("P6") && *before) return proto::PrepareReply{**before};
  if (auto ok = check_age(context, request.read_ts, request.anchor, request.read_spans, request.writes); !ok) return ok.error();

  mvcc::Reader reader = context.reader(std::min(request.read_ts, attempt.c0));
  PrepareCommand command{.attempt = attempt, .anchor = request.anchor, .min_commit_ts = {}, .writes = {},
                         .record = request.record, .keys = request.keys,
                         .tentative = tentative != nullptr && may_be_tentative(context, request, *tentative)};
  command.writes.reserve(request.writes.size());
  const auto min_commit_ts =
      check_written(context, reader, request.writes, {request.read_ts, request.proofs}, attempt.c0, [&](const env::Write& write, const Written& one) {
        command.writes.push_back({write.key, row_of(write), one.rows});
        if (one.newest >= attempt.c0 && DDB_KEEPS("T2")) command.tentative = false;
      });
  if (!min_commit_ts) return min_commit_ts.error();
  if (*min_commit_ts > mvcc::TimestampCache::unknown) return NeedsTimestamp{};
  command.min_commit_ts = *min_commit_ts;
  auto valid = validate_spans(context, reader, request.read_spans, request.there, attempt, {request.read_ts, request.proofs}, attempt.c0);  // P5
  if (!valid) return valid.error();
  if (command.tentative && DDB_KEEPS("T2.floor")) context.floor.raise({request.writes.front().key, request.writes.back().key + '\0'}, attempt.c0);
  return CommandBody{std::move(command)};
}

proto::RangeReply evaluate_validate(const CommitContext& context, const proto::ValidateRequest& request) {
  if (auto ok = check_age(context, request.read_ts, request.read_spans.front().start, request.read_spans); !ok) return ok.error();
  mvcc::Reader reader = context.reader(std::min(request.read_ts, request.at));
  auto valid = validate_spans(context, reader, request.read_spans, request.there, request.attempt, {request.read_ts, request.proofs}, request.at);
  if (!valid) return valid.error();
  return proto::Done{};
}

}  // namespace ddb::range
