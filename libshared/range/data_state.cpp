#include "range/data_state.hpp"

#include <algorithm>
#include <set>

#include "base/assert.hpp"
#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/ascending.hpp"
#include "mvcc/gc.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock.hpp"
#include "replica/membership.hpp"
#include "replica/row_hash.hpp"
#include "replica/sealed.hpp"

namespace ddb::range {

namespace {

/// After a split the counts of rows are estimates.
void lower(uint64_t& count, uint64_t by) { count -= std::min(count, by); }

constexpr uint64_t parted_max = 10'000;  // locks or records that a split counts one by one

/// Zero says that there are none, so a split may only count too many: `all`, `moved` rows of the table stay or go.
void part(env::State& state, const env::TableSpan& moved, uint64_t& all, uint64_t& right) {
  uint64_t found = 0;
  const auto cursor = state.cursor(moved.table, moved.end);
  bool on = all > 0 && cursor->seek(moved.start);
  for (; on && found <= parted_max; on = cursor->next()) ++found;
  right = found <= parted_max ? found : all;
  if (found <= parted_max) lower(all, found);
}

/// A half of a range: any damage may be in it. A check that has no verdict is void: its sums are of other rows.
proto::Health inherited_health(const proto::Health& whole, const proto::RangeDescriptor& before,
                               const proto::RangeDescriptor& half) {
  proto::Health health;
  health.checked_at = whole.checked_at;
  health.concluded = true;
  health.stopped = whole.stopped;
  for (const proto::ReplicaInfo& member : half.replicas) {
    const auto was = std::ranges::find(before.replicas, member.store, &proto::ReplicaInfo::store);
    if (was != before.replicas.end() && std::ranges::find(whole.damaged, was->id) != whole.damaged.end()) {
      health.damaged.push_back(member.id);
    }
  }
  return health;
}

/// The conf version that the command relies on; nullopt: none.
std::optional<uint64_t> conf_of(const CommandBody& command) {
  return std::visit(Overloaded{[](const SplitCommand& c) { return std::optional{c.left.epoch.conf}; },
                               [](const FreezeCommand& c) { return std::optional{c.conf}; },
                               [](const AbsorbCommand& c) { return std::optional{c.merged.epoch.conf}; },
                               [](const auto&) { return std::optional<uint64_t>{}; }},
                    command);
}

/// P15: whether the anchor's version names the attempt.
bool has_inline_record(env::State& state, const ForgetCommand::Name& name, Timestamp commit_ts) {
  const Bytes key = mvcc::version_key(mvcc::encode_key(name.anchor), commit_ts);
  const auto value = state.get(env::Table::data, key);
  if (!value) return false;
  const auto version = mvcc::decode_version(key, *value);
  return version && version->record == mvcc::Writer{name.attempt.id, name.attempt.c0};
}

}  // namespace

void DataState::load(env::State& state, RangeId range) {
  record_ = {};
  const Bytes key = replica::data_record_key(range);
  const auto stored = state.get(env::Table::range, key);
  if (!stored) return;
  const auto record = replica::open_record<replica::DataRecord>(key, *stored);
  DDB_ASSERT(record);  // the store checks what it starts from
  record_ = *record;
}

bool DataState::takes(const DataCommand& command, const proto::RangeDescriptor& descriptor) const {
  if (DDB_KEEPS("D2") && command.split != descriptor.epoch.split) return false;
  if (record_.frozen && !std::holds_alternative<RaiseCommand>(command.body) && DDB_KEEPS("M1")) return false;
  return conf_of(command.body).value_or(descriptor.epoch.conf) == descriptor.epoch.conf;
}

bool DataState::apply(const proto::Base& at, const DataCommand& command, const proto::RangeDescriptor& descriptor,
                      env::State& state, env::WriteBatch& out) {
  if (!takes(command, descriptor)) return false;
  level_ = command.level;
  for (const CommandBody& rider : command.riders) write_rider(rider, state, out);
  std::visit(Overloaded{[&](const CommitCommand& c) { write(c, out); },
                        [&](const ThresholdCommand& c) { write(c); },
                        [&](const CollectCommand& c) { write(c, state, out); },
                        [&](const EraseSpanCommand& c) { write(c, descriptor.span, state, out); },
                        [&](const PrepareCommand& c) { write(c, state, out); },
                        [&](const DecideCommand& c) { write(c, state, out); },
                        [&](const ResolveCommand& c) { write(c, state, out); },
                        [&](const ForgetCommand& c) { write(c, state, out); },
                        [&](const SplitCommand& c) { write(c, descriptor, state, out); },
                        [&](const CheckCommand& c) { write(at.index, c); },
                        [&](const VerdictCommand& c) { write(c); },
                        [&](const FreezeCommand& c) { record_.frozen = {c.freeze, at.index, at.term}; },
                        [&](const AbsorbCommand& c) { write(c, state, out); },
                        [&](const RaiseCommand&) { record_.frozen.reset(); },
                        [&](const AheadCommand& c) { record_.ahead_ms = c.ahead_ms; }},
             command.body);
  replica::put_record(out, replica::data_record_key(descriptor.id), record_);
  return true;
}

void DataState::forget_absent(const proto::RangeDescriptor& descriptor, env::WriteBatch& out) {
  const auto is_absent = [&](ReplicaId id) { return !proto::lists(descriptor, id); };
  const size_t gone = std::erase_if(record_.health.damaged, is_absent) + std::erase_if(record_.health.silent, is_absent);
  if (gone > 0) replica::put_record(out, replica::data_record_key(descriptor.id), record_);
}

void DataState::write(const CommitCommand& command, env::WriteBatch& out) {
  count_rows(command.rows);
  out.expect(command.writes.size() + 1);  // and the range's record
  std::optional<mvcc::Writer> record = mvcc::Writer{command.attempt.id, command.attempt.c0};
  env::KeyValue room;
  for (const VersionWrite& write : command.writes) {
    const BytesView row = write.row.value_or(BytesView{});
    put_version(write.key, {.ts = command.commit_ts, .tombstone = !write.row, .record = std::exchange(record, std::nullopt), .row = row}, room, out);
  }
}

void DataState::count_rows(int64_t more) {
  if (more < 0) return lower(record_.rows, static_cast<uint64_t>(-more));
  record_.rows += static_cast<uint64_t>(more);
}

/// `room`: any bytes, whose memory is used again.
void DataState::put_version(BytesView key, const mvcc::Version& version, env::KeyValue& room, env::WriteBatch& out) {
  mvcc::version_key_into(room.key, key, version.ts);
  mvcc::encode_version_into(room.value, room.key, version);
  put(room.key, room.value, out);
}

void DataState::write_locks(const PrepareCommand& command, env::WriteBatch& out) {
  mvcc::Lock lock{{command.attempt.id, command.attempt.c0}, command.anchor, command.min_commit_ts, {}, 0};
  for (const PrepareCommand::Write& write : command.writes) {
    lock.row = write.row;
    lock.rows = write.rows;
    const Bytes key = mvcc::encode_key(write.key);
    const Bytes value = mvcc::encode_lock(key, lock, level_);
    record_.locks += 1;
    record_.hash += replica::row_hash(key, value);
    out.put(env::Table::lock, key, value);
  }
}

void DataState::write(const PrepareCommand& command, env::State& state, env::WriteBatch& out) {
  out.expect(command.writes.size() + 2);  // and both records
  const bool tentative = command.tentative && record_.tentatives.admits({command.attempt.id, command.attempt.c0});
  tentative ? write_tentative(command, out) : write_locks(command, out);
  if (command.record == proto::RecordKind::none) return;
  const auto kind = command.record == proto::RecordKind::staging ? TransactionRecord::State::staging
                                                                 : TransactionRecord::State::pending;
  const Bytes key = transaction_key(command.anchor, command.attempt.id);
  put_record(key, state.get(env::Table::txn, key), {kind, command.attempt.c0, {}, command.keys, false}, out);
}

void DataState::write(const DecideCommand& command, env::State& state, env::WriteBatch& out) {
  const Bytes key = transaction_key(command.anchor, command.attempt.id);
  const auto stored = state.get(env::Table::txn, key);
  const auto record = stored ? decode_record(key, *stored) : Result<TransactionRecord>{};
  // A rider holds no latch (P18), so it may race with a recovery. The locks of the second must go all the same: its entry may replace them.
  if (!record || record->c0 != command.attempt.c0 || record->state == TransactionRecord::State::committed)
    return command.commit_ts ? resolve(command.attempt, command.commit_ts, command.keys, state, out) : void();
  if (!command.commit_ts) {
    decide_tentative(command.attempt, std::nullopt, state, out);
    // V2: the floor that the leader raised, and every later leader's, keeps the attempt aborted.
    return erase(env::Table::txn, record_.records, key, *stored, out);
  }
  TransactionRecord decided = *record;
  decided.state = TransactionRecord::State::committed;
  decided.commit_ts = *command.commit_ts;
  decided.spans = command.spans;
  std::erase_if(decided.keys, [&](const Bytes& k) { return std::ranges::find(command.keys, k) != command.keys.end(); });
  decided.resolved = record->state == TransactionRecord::State::staging && decided.keys.empty();
  put_record(key, stored, decided, out);
  resolve(command.attempt, command.commit_ts, command.keys, state, out, command.inlines_record ? &command.anchor : nullptr);
}

void DataState::write(const ResolveCommand& command, env::State& state, env::WriteBatch& out) {
  resolve(command.attempt, command.commit_ts, command.keys, state, out, nullptr, command.staging_at ? &*command.staging_at : nullptr);
}

/// P18.
void DataState::write_rider(const CommandBody& rider, env::State& state, env::WriteBatch& out) {
  if (const auto* forget = std::get_if<ForgetCommand>(&rider)) return write(*forget, state, out);
  if (const auto* resolution = std::get_if<ResolveCommand>(&rider)) return write(*resolution, state, out);
  const auto* decide = std::get_if<DecideCommand>(&rider);
  DDB_ASSERT(decide != nullptr);
  write(*decide, state, out);
}

/// P19. The key may have the record of an earlier attempt with another anchor, which can never commit (P11).
void DataState::put_receipt(const Bytes& key, const TransactionRecord& receipt, env::State& state, env::WriteBatch& out) {
  const auto stored = state.get(env::Table::txn, key);
  if (stored && decode_record(key, *stored).value_or(TransactionRecord{}).c0 == receipt.c0) return;
  if (DDB_KEEPS("P19")) put_record(key, stored, receipt, out);
}

/// `inline_anchor`: the key whose version gets the attempt's record (P15). `staging_at`: as ResolveCommand's. Both may be null.
void DataState::resolve(const proto::Attempt& attempt, std::optional<Timestamp> commit_ts, const std::vector<Bytes>& keys,
                        env::State& state, env::WriteBatch& out, const Bytes* inline_anchor, const Bytes* staging_at) {
  decide_tentative(attempt, commit_ts, state, out);
  if (keys.empty()) return;
  // `state` does not show what this command has written: a key that is named twice would count twice (H1).
  std::vector<BytesView> sorted{keys.begin(), keys.end()};
  if (!std::ranges::is_sorted(sorted)) std::ranges::sort(sorted);
  sorted.erase(std::ranges::unique(sorted).begin(), sorted.end());
  const Bytes end = mvcc::encode_key(Bytes{sorted.back()} + '\0');
  mvcc::Ascending locks{state, env::Table::lock, sorted.size(), end};
  mvcc::Ascending versions{state, env::Table::data, sorted.size(), end};
  out.expect(2 * sorted.size() + 1);  // and the range's record
  for (const BytesView user_key : sorted) {
    const Bytes key = mvcc::encode_key(user_key);
    const auto value = locks.get(key);
    if (!value) continue;
    const auto lock = mvcc::decode_lock(key, *value);
    if (!lock || (DDB_KEEPS("V1") && lock->attempt != mvcc::Writer{attempt.id, attempt.c0})) continue;
    erase(env::Table::lock, record_.locks, key, *value, out);
    if (!commit_ts) continue;
    if (staging_at != nullptr)
      put_receipt(transaction_key(user_key, attempt.id), {TransactionRecord::State::receipt, attempt.c0, *commit_ts, {*staging_at}}, state, out);
    const Bytes stored = mvcc::version_key(key, *commit_ts);
    // A prepare that was sent again and came late locks what was resolved before: the version is there, and counts once (H1).
    if (versions.get(stored)) continue;
    count_rows(lock->rows);
    mvcc::Version version = mvcc::version_of(*lock, *commit_ts);
    if (inline_anchor != nullptr && user_key == *inline_anchor) version.record = lock->attempt;
    put(stored, mvcc::encode_version(stored, version), out);
  }
}

void DataState::write(const ForgetCommand& command, env::State& state, env::WriteBatch& out) {
  std::set<Bytes> done;  // said again and again, a name may be there twice, and `state` does not show what was written (H1)
  for (const ForgetCommand::Name& name : command.records) {
    const Bytes key = transaction_key(name.anchor, name.attempt.id);
    if (!done.insert(key).second) continue;
    const auto stored = state.get(env::Table::txn, key);
    const auto record = stored ? decode_record(key, *stored) : Result<TransactionRecord>{};
    if (!record || record->c0 != name.attempt.c0) continue;
    if (record->state == TransactionRecord::State::receipt) erase(env::Table::txn, record_.records, key, *stored, out);
    if (record->state != TransactionRecord::State::committed) continue;
    if (has_inline_record(state, name, record->commit_ts) || !DDB_KEEPS("P15")) erase(env::Table::txn, record_.records, key, *stored, out);
    else put_record(key, stored, {TransactionRecord::State::committed, record->c0, record->commit_ts, {}, true}, out);
  }
}

/// In place of `old`, which is there under the key.
void DataState::put_record(const Bytes& key, std::optional<BytesView> old, const TransactionRecord& record, env::WriteBatch& out) {
  if (old) {
    record_.records -= 1;
    record_.hash -= replica::row_hash(key, *old);
  }
  const Bytes value = encode_record(key, record, level_);
  record_.records += 1;
  record_.hash += replica::row_hash(key, value);
  out.put(env::Table::txn, key, value);
}

void DataState::erase(env::Table table, uint64_t& count, const Bytes& key, BytesView value, env::WriteBatch& out) {
  count -= 1;
  record_.hash -= replica::row_hash(key, value);
  out.erase(table, key);
}

void DataState::write(const ThresholdCommand& command) {
  record_.raise_thresholds(command.by_key.value_or(proto::Thresholds{command.threshold}));
  record_.forget_tentatives();
}

void DataState::write(const CollectCommand& command, env::State& state, env::WriteBatch& out) {
  const Timestamp threshold = DDB_KEEPS("F3") ? record_.lowest_threshold(command.span) : Timestamp{UINT64_MAX};
  const Timestamp collectable = DDB_KEEPS("F3") ? record_.collectable(command.span) : threshold;
  const bool whole = command.dropped && (*command.dropped <= threshold || !DDB_KEEPS("H3"));
  const auto garbage = mvcc::find_garbage(state, command.span, collectable, {.versions_max = command.versions_max, .whole = whole});
  lower(record_.rows, garbage.rows);
  for (const env::KeyValue& row : garbage.versions) erase(row, out);
  for (const env::KeyValue& record : find_old_records(state, command.span, threshold, command.versions_max)) {
    erase(env::Table::txn, record_.records, record.key, record.value, out);
  }
}

/// H6. A check that has no verdict is void: the sum does not know these rows.
void DataState::write(const EraseSpanCommand& command, const env::KeySpan& range, env::State& state, env::WriteBatch& out) {
  if (command.dropped > record_.lowest_threshold(command.span)) return;
  if (mvcc::has_newer(state, command.span, record_.collectable(command.span)) && DDB_KEEPS("H6")) return;
  mvcc::erase_versions(state, command.span, out);
  const bool is_emptied =
      std::ranges::none_of(env::subtract(range, command.span), [&](const env::KeySpan& rest) { return mvcc::has_newer(state, rest, {}); });
  const Counts erased = is_emptied ? Counts{record_.rows, record_.versions, record_.bytes} : command.erased;
  lower(record_.rows, erased.rows);
  lower(record_.versions, erased.versions);
  lower(record_.bytes, erased.bytes);
  ++record_.span_erasures;
  if (!DDB_KEEPS("H6.check")) return;
  record_.health.check = {};
  record_.health.concluded = true;
}

/// S1: the right half starts from the left's thresholds. H1: both sum up their changes since the split.
void DataState::write(const SplitCommand& command, const proto::RangeDescriptor& before, env::State& state,
                      env::WriteBatch& out) {
  replica::DataRecord right = record_;
  right.rows = command.moved.rows;
  right.versions = command.moved.versions;
  right.bytes = command.moved.bytes;
  lower(record_.rows, right.rows);
  lower(record_.versions, right.versions);
  lower(record_.bytes, right.bytes);
  const env::KeySpan moved = mvcc::stored_span(command.right.span);
  part(state, {env::Table::lock, moved.start, moved.end}, record_.locks, right.locks);
  part(state, {env::Table::txn, moved.start, moved.end}, record_.records, right.records);
  right.tentatives = DDB_KEEPS("T6") ? record_.tentatives.within(moved) : mvcc::Tentatives{};
  record_.tentatives = record_.tentatives.within(mvcc::stored_span(command.left.span));
  record_.hash = right.hash = 0;
  right.health = inherited_health(record_.health, before, command.right);
  record_.health = inherited_health(record_.health, before, command.left);
  replica::put_record(out, replica::data_record_key(command.right.id), right);
}

/// M2: no row moves. L3: the higher threshold. H1: the sums add up as the rows do; a check that has no verdict is void.
void DataState::write(const AbsorbCommand& command, env::State& state, env::WriteBatch& out) {
  DataState other;
  other.load(state, command.right.right);
  const replica::DataRecord& right = other.record();
  DDB_ASSERT(right.frozen && right.frozen->index == command.right.frozen_at);
  if (DDB_KEEPS("M2.threshold")) record_.raise_thresholds(right.thresholds());
  record_.rows += right.rows;
  record_.versions += right.versions;
  record_.bytes += right.bytes;
  record_.locks += right.locks;
  record_.records += right.records;
  record_.hash += right.hash;
  for (const mvcc::Tentative& entry : right.tentatives.all()) {
    if (DDB_KEEPS("T6.merge")) record_.tentatives.add(entry);
  }
  record_.health.check = {};
  record_.health.concluded = true;
  record_.health.checked_at = std::min(record_.health.checked_at, right.health.checked_at);
  out.erase(env::Table::range, replica::data_record_key(command.right.right));
}

void DataState::write(LogIndex index, const CheckCommand& command) {
  record_.health.check = index;
  record_.health.checked_at = command.at;
  record_.health.concluded = false;
  record_.checked_hash = record_.hash;
}

/// Damage stays until the replica is replaced; a range that stopped goes on once a later check has a majority.
void DataState::write(const VerdictCommand& command) {
  proto::Health& health = record_.health;
  if (health.check != command.check || health.concluded) return;
  health.concluded = true;
  health.silent = command.silent;
  health.stopped = command.stopped;
  for (const ReplicaId replica : command.damaged) {
    if (std::ranges::find(health.damaged, replica) == health.damaged.end()) health.damaged.push_back(replica);
  }
}

void DataState::put(BytesView key, BytesView value, env::WriteBatch& out) {
  record_.versions += 1;
  record_.bytes += key.size() + value.size();
  record_.hash += replica::row_hash(key, value);
  out.put(env::Table::data, key, value);
}

void DataState::erase(const env::KeyValue& row, env::WriteBatch& out) {
  lower(record_.versions, 1);
  lower(record_.bytes, row.key.size() + row.value.size());
  record_.hash -= replica::row_hash(row.key, row.value);
  out.erase(env::Table::data, row.key);
}

}  // namespace ddb::range
