#include "sqlite/row_log.hpp"

#include "sql/row/sqlite_values.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

namespace {

std::vector<sql::Value> values_of(const sql::Table& table, const sql::RowView* row) {
  std::vector<sql::Value> values;
  if (row == nullptr) return values;
  for (const sql::ValueView& value : row->values) values.push_back(codec::to_owned(value));
  if (table.rowid_alias != 0) values[table.position(table.rowid_alias)] = row->rowid;
  return values;
}

std::vector<sql::Value> values_of(sqlite3* inner, int (*get)(sqlite3*, int, sqlite3_value**)) {
  std::vector<sql::Value> values;
  sqlite3_value* value = nullptr;
  for (int i = 0; i < own.sqlite3_preupdate_count(inner) && get(inner, i, &value) == SQLITE_OK; ++i)
    values.push_back(codec::to_owned(sql::view_of(value)));
  return values;
}

}  // namespace

void RowLog::note_changes(sqlite3* inner, Detail detail) {
  inner_ = inner;
  detail_ = detail;
  changes_.clear();
}

void RowLog::statement_begins() {
  changes_.clear();
  if (before_changes) before_changes();
}

void RowLog::keep_rowids(bool keep) {
  keeps_ = keep;
  if (keep) return;
  rowids_.clear();
  next_ = 0;
  drawn_from_.clear();
  drew_autoincrement_ = false;
}

std::optional<int64_t> RowLog::earlier_rowid(uint64_t table) {
  if (next_ < rowids_.size() && rowids_[next_].first == table) return rowids_[next_++].second;
  rowids_.resize(next_);  // this attempt goes another way
  return std::nullopt;
}

void RowLog::drew_rowid(uint64_t table, int64_t rowid) {
  counters_.drew(table, rowid);
  if (!keeps_ || rowids_.size() >= rowids_max) return;
  drawn_from_.insert(table);
  rowids_.emplace_back(table, rowid);
  next_ = rowids_.size();
}

void RowLog::changes(const sql::Table& table, const sql::RowView* before, const sql::RowView* after) {
  if (table.autoincrement && after != nullptr) counters_.writes(table.id);
  if (table.autoincrement && before == nullptr && drawn_from_.contains(table.id)) drew_autoincrement_ = true;
  if (detail_ == Detail::none) return;
  const int operation = before == nullptr ? SQLITE_INSERT : after == nullptr ? SQLITE_DELETE : SQLITE_UPDATE;
  RowChange change{.operation = operation, .table = table.name, .has_rowid = table.has_rowid()};
  change.depth = own.sqlite3_preupdate_depth(inner_);
  if (change.has_rowid) {
    change.old_rowid = (before != nullptr ? before : after)->rowid;
    change.new_rowid = (after != nullptr ? after : before)->rowid;
  }
  if (detail_ == Detail::values) {
    change.before = values_of(table, before);
    change.after = values_of(table, after);
  }
  changes_.push_back(std::move(change));
}

void RowLog::changes_temporary(int operation, std::string_view table, int64_t old_rowid, int64_t new_rowid) {
  if (detail_ == Detail::none) return;
  RowChange change{operation, "temp", std::string{table}, true, old_rowid, new_rowid, own.sqlite3_preupdate_depth(inner_)};
  if (detail_ == Detail::values && operation != SQLITE_INSERT) change.before = values_of(inner_, own.sqlite3_preupdate_old);
  if (detail_ == Detail::values && operation != SQLITE_DELETE) change.after = values_of(inner_, own.sqlite3_preupdate_new);
  changes_.push_back(std::move(change));
}

}  // namespace ddb::sqlite
