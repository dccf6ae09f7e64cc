#include "sql/write/used_rowids.hpp"

#include <algorithm>
#include <utility>

#include "base/cause.hpp"
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "proto/changes.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/transaction.hpp"

namespace ddb::sql {

namespace {

/// No block may reach beyond the key's type, or take much of a smallint's numbers.
uint64_t ids_to_lease_behind(const Table& table, int64_t rowid) {
  const auto is_near = [&](int64_t end) { return rowid <= end && rowid > end - int64_t{RowIds::block_max}; };
  if (!is_near(INT16_MAX) && !is_near(INT32_MAX)) return RowIds::block_max;
  const std::string_view type = descriptor_of(table).rowid_type;
  const int64_t end = type == "int2" ? INT16_MAX : INT32_MAX;
  return type.empty() || !is_near(end) ? RowIds::block_max : std::min(static_cast<uint64_t>(end - rowid), RowIds::block_min);
}

constexpr size_t rowid_tables_max = 16;
constexpr uint64_t rowid_guard_index = INT64_MAX;  // no index has this id

/// SC21. It is only ever erased, so nothing is left of it.
Bytes rowid_guard(uint64_t table) {
  Bytes key;
  codec::append_key_prefix(key, table, rowid_guard_index);
  return key;
}

/// Calls `visit` with the key and rowid of each stored row; with `since`, only of those written after it (J1).
Result<void> visit_rowids(Reader& reader, const Table& table, Timestamp since, const auto& visit) {
  for (std::optional span = span_of_prefix(row_prefix(table)); span;) {
    auto page = reader.scan_stored({.span = *std::move(span), .select = since ? proto::select_changes(since) : Bytes{}});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& pair : page->rows) {
      if (since) {
        auto changes = codec::decode<proto::KeyChanges>(pair.value);
        if (!changes) return fail(Code::usage, "the changes of " + table.name + " cannot be read");
        if (changes->versions.empty() || !changes->versions.front().value) continue;
        pair.value = *std::move(changes->versions.front().value);
      }
      const auto row = decode_stored(table, pair.key, pair.value);
      if (!row) return std::unexpected(row.error());
      visit(pair.key, row->rowid);
    }
    span = std::move(page->rest);
  }
  return {};
}

/// The changes are no longer kept, or a node of an earlier release cannot tell them.
bool needs_all_rows(const Result<void>& of_changes) {
  return !of_changes && (of_changes.error().code == Code::usage || of_changes.error().code == Code::too_old);
}

}  // namespace

bool UsedRowids::Known::has(int64_t rowid) const {
  const auto word = words.find(rowid >> 6);
  return word != words.end() && (word->second >> (rowid & 63) & 1) != 0;
}

Result<void> UsedRowids::add_changes(Reader& reader, const Table& table, Known& known) {
  if (auto read = visit_rowids(reader, table, known.at, [&](const Bytes&, int64_t rowid) { known.add(rowid); }); !read)
    return read;
  known.at = reader.read_ts();
  known.is_current = true;
  return {};
}

/// After a large commit, a range finds the changes only by walking over all rows: a load in batches must not ask for them.
Result<void> UsedRowids::catch_up(Reader& reader, const Table& table, int64_t rowid, Known& known) {
  if (known.is_current) return {};
  if (!known.is_sole) {
    const auto observed = row_ids_.sole_observations(table.id);
    if (!observed) return std::unexpected(observed.error());
    known.is_sole = *observed != 0 && *observed == known.observed;
  }
  return *known.is_sole && rowid >= 1 ? Result<void>{} : add_changes(reader, table, known);
}

Result<std::optional<env::KeyValue>> UsedRowids::holder(Reader& reader, const Table& table, int64_t rowid) {
  auto found = find_holder(reader, table, rowid);
  if (!found) return found;
  Given& given = given_[table.id];
  given.lowest = std::min(given.lowest, rowid);
  given.highest = std::max(given.highest, rowid);
  if (!given.checked_at) given.checked_at = tables_.at(row_prefix(table)).at;
  return found;
}

Result<std::optional<env::KeyValue>> UsedRowids::find_holder(Reader& reader, const Table& table, int64_t rowid) {
  const Bytes prefix = row_prefix(table);
  if (const auto found = tables_.find(prefix); found != tables_.end()) {
    Known& known = found->second;
    const auto caught_up = catch_up(reader, table, rowid, known);
    if (!caught_up && !needs_all_rows(caught_up)) return std::unexpected(caught_up.error());
    if (caught_up && known.undos.value_or(reader.own().undos()) == reader.own().undos() && !known.has(rowid)) return std::nullopt;
    tables_.erase(found);
  }
  Known known;
  std::optional<env::KeyValue> holder;
  for (std::optional span = span_of_prefix(prefix); span;) {
    auto page = reader.scan({.span = *std::move(span)});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& pair : page->rows) {
      const auto row = decode_stored(table, pair.key, pair.value);
      if (!row) return std::unexpected(row.error());
      known.add(row->rowid);
      if (row->rowid == rowid) holder = std::move(pair);
    }
    span = std::move(page->rest);
  }
  known.at = reader.read_ts();
  if (reader.own().changes_stored(prefix)) known.undos = reader.own().undos();
  if (tables_.size() >= rowid_tables_max) tables_.clear();
  tables_[prefix] = std::move(known);
  return holder;
}

void UsedRowids::add(const Table& table, int64_t rowid) {
  if (tables_.empty()) return;
  if (const auto found = tables_.find(row_prefix(table)); found != tables_.end()) found->second.add(rowid);
}

Result<void> UsedRowids::observe(const Table& table, int64_t rowid) {
  const auto found = tables_.empty() || rowid < 1 ? tables_.end() : tables_.find(row_prefix(table));
  if (found != tables_.end()) ++found->second.observed;
  return row_ids_.observe(table.id, rowid, table.autoincrement, ids_to_lease_behind(table, rowid));
}

Result<void> UsedRowids::before_drawing(const Table& table) {
  const auto floor = floors_.floor(table.id);
  return floor ? Result<void>{} : std::unexpected(floor.error());
}

void UsedRowids::drew(const Table& table, int64_t rowid) {
  uint64_t& lowest = given_[table.id].lowest_drawn;
  lowest = std::min(lowest, static_cast<uint64_t>(rowid));
}

Result<void> UsedRowids::certify(Transaction& txn, const Schema& schema, env::Kv& kv) {
  for (auto at = given_.begin(); at != given_.end();) {
    const auto table = schema.tables.find(at->first);
    const auto checked = table == schema.tables.end() ? true : certify_table(txn, table->second, at->second, kv);
    if (!checked) return std::unexpected(checked.error());
    at = *checked ? given_.erase(at) : std::next(at);
  }
  if (!given_.empty()) txn.ask_before_commit([this] { return check_floors(); });
  return {};
}

/// False: all rowids are drawn ones that need no check, unless the floor rises.
Result<bool> UsedRowids::certify_table(Transaction& txn, const Table& table, const Given& given, env::Kv& kv) {
  const auto floor = floors_.floor(table.id);
  if (!floor) return std::unexpected(floor.error());
  const bool is_revoked = given.lowest_drawn < *floor;
  if (!is_revoked && !given.checked_at) return false;
  const Bytes prefix = row_prefix(table);
  if (txn.owns(prefix)) return true;
  auto done = floors_.revoke(table.id, given.lowest, given.highest);
  if (done) done = txn.write_guard(rowid_guard(table.id));
  const auto observed = done ? row_ids_.sole_observations(table.id) : std::unexpected(done.error());
  if (!observed) return std::unexpected(observed.error());
  const auto known = tables_.find(prefix);
  const bool is_sole = given.lowest >= 1 && *observed != 0 && known != tables_.end() && *observed == known->second.observed;
  if (!is_sole) done = check_newest(kv, txn.buffer(), table, is_revoked ? Timestamp{} : *given.checked_at);
  return done ? Result<bool>{true} : std::unexpected(done.error());
}

/// SC21, at a snapshot of its own: other changes of a busy table are no conflict.
Result<void> UsedRowids::check_newest(env::Kv& kv, const WriteBuffer& own, const Table& table, Timestamp since) {
  const auto newest = kv.begin({.isolation = env::Isolation::snapshot});
  if (!newest) return std::unexpected(newest.error());
  Reader reader{**newest, own};
  Known others;
  const auto add = [&](const Bytes& key, int64_t rowid) {
    if (own.find(key) == nullptr) others.add(rowid);
  };
  auto read = visit_rowids(reader, table, since, add);
  if (needs_all_rows(read)) read = visit_rowids(reader, table, {}, add);
  if (!read || others.words.empty()) return read;
  const Bytes prefix = row_prefix(table);
  own.visit({prefix, prefix_end(prefix)}, false, [&](BytesView key, const WriteBuffer::Entry& entry) {
    if (entry.kind == env::WriteKind::erase) return true;
    const auto row = decode_stored(table, key, entry.value);
    if (!row) read = std::unexpected(row.error());
    else if (others.has(row->rowid))
      read = std::unexpected(
          Error{Code::conflict, "another transaction has used the same rowid in table " + table.name, "restart the transaction"}
              .with(Cause::rowid_clash));
    return read.has_value();
  });
  return read;
}

/// SC20, once the commit has begun.
Result<void> UsedRowids::check_floors() {
  for (const auto& [table, given] : given_) {
    const auto floor = floors_.floor(table);
    if (!floor) return std::unexpected(floor.error());
    if (given.lowest_drawn < *floor)
      return fail(Code::conflict, "another transaction may use a rowid that this one drew", "restart the transaction");
  }
  return {};
}

void UsedRowids::end_transaction() {
  given_.clear();
  std::erase_if(tables_, [](const auto& entry) { return entry.second.undos || !entry.second.at; });
  for (auto& [prefix, known] : tables_) {
    known.is_current = false;
    known.is_sole.reset();
  }
}

}  // namespace ddb::sql
