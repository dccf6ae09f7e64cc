// Statements about one row, which run without read tables and stages:
//
//   SELECT columns FROM t WHERE key = value [AND ...] [LIMIT n]
//   UPDATE t SET column = expression, ... WHERE key = value [AND ...] [RETURNING columns]
//   DELETE FROM t WHERE key = value [AND ...] [RETURNING columns]
//   INSERT INTO t [(columns)] VALUES (expression, ...) [RETURNING columns]
//
// The key is the whole primary key, and a value is a parameter or a literal. Such a plan has its ordinary statements too, which SQLite has
// accepted, and it runs at the same place in the executor: rights, schema versions, locks, indexes and foreign keys are the same code.
//
//   BK1. The short path makes the same requests, and has the same rows, counts and errors, as the ordinary path.
//   BK2. Whatever takes SQLite's judgement is left to the ordinary path before any expression is evaluated, because expressions may have
//        effects. The planner leaves triggers, CHECK, conflict clauses, generated columns, STRICT and comparisons; a run leaves values of
//        the key, and stored rows, that an affinity would convert. Only an UPDATE without effects may have CHECKs, if they are
//        bounds: where a row is not within them, the ordinary path computes it again and decides.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sql/execute/by_key_form.hpp"
#include "sql/parse/answer.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/stored_columns.hpp"

namespace ddb::sql {

/// Borrows its table. `parameters` are the values of all that the statement has. Not thread-safe.
class ByKey {
 public:
  /// nullptr where ByKeyForm::of() has no form.
  static std::unique_ptr<ByKey> of(const ParsedStatement& s, const Schema& schema, sqlite3* db);

  explicit ByKey(ByKeyForm form) : form_{std::move(form)}, stored_{form_.table} {}
  const Table& table() const { return form_.table; }

  /// The key of the row; nullopt: BK2. Not of an INSERT.
  std::optional<Bytes> key(std::span<const ValueView> parameters);
  /// The result of a SELECT, of a stored row. Valid until the next call, as long as `key` and `value` are. bad_data names the table.
  Result<std::span<const ValueView>> selected(BytesView key, BytesView value);

  /// Evaluates the expressions, and applies the columns' affinities. `row`: as it was, or all NULL. False: SQLite has the error.
  bool assign(std::span<const ValueView> parameters, Row& row) const;
  /// True if the row certainly passes the table's CHECKs.
  bool is_within_bounds(const Row& row) const;
  /// Errors: of NOT NULL, as SQLite's.
  SqlResult<void> check(const Row& row) const;
  /// The row of RETURNING; empty: there is no such clause.
  std::vector<Value> returned(const Row& row) const;

 private:
  const ByKeyForm form_;
  StoredColumns stored_;
  std::vector<ValueView> values_;  // of a key or a result
};

}  // namespace ddb::sql
