// Follows what a session does to rows: for a client that reports changes to a program, and repeats transactions for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// Called while a statement runs, so it must not use the session.
class RowWatcher {
 public:
  virtual ~RowWatcher() = default;

  /// A transaction begins, or begins again after a conflict.
  virtual void transaction_begins() = 0;
  /// A statement begins to change rows, or begins again: the changes of an earlier attempt are void.
  virtual void statement_begins() = 0;

  /// A rowid that an earlier attempt of the transaction has drawn at this point; nullopt: the session draws a new one.
  virtual std::optional<int64_t> earlier_rowid(uint64_t table) = 0;
  virtual void drew_rowid(uint64_t table, int64_t rowid) = 0;

  /// `before` is nullptr for an inserted row, `after` for a deleted one. Both are valid during the call.
  virtual void changes(const Table& table, const RowView* before, const RowView* after) = 0;
  /// With the arguments of SQLite's preupdate hook, whose functions give the values.
  virtual void changes_temporary(int operation, std::string_view table, int64_t old_rowid, int64_t new_rowid) = 0;
};

}  // namespace ddb::sql
