// Statements about one row, which run without read tables and stages:
//
//   SELECT columns FROM t WHERE key = value [AND ...] [LIMIT n]
//   UPDATE t SET column = expression, ... WHERE key = value [AND ...] [RETURNING expressions]
//   DELETE FROM t WHERE key = value [AND ...] [RETURNING expressions]
//   INSERT INTO t [(columns)] VALUES (expression, ...) [RETURNING expressions]
//
// The key is the whole primary key, and a value is a parameter or a literal. Such a plan has its ordinary statements too, which SQLite has
// accepted, and it runs at the same place in the executor: rights, schema versions, locks, indexes and foreign keys are the same code.
//
//   BK1. The short path makes the same requests, and has the same rows, counts and errors, as the ordinary path.
//   BK2. Whatever takes SQLite's judgement is left to the ordinary path before any expression is evaluated, because expressions may have
//        effects. The planner leaves triggers, conflict clauses, generated columns, STRICT, subqueries, and effects in CHECK or
//        RETURNING; a run leaves values of the key, and stored rows, that an affinity would convert.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "env/kv.hpp"
#include "sql/execute/by_key_form.hpp"
#include "sql/parse/answer.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/stored_columns.hpp"

namespace ddb::sql {

/// Borrows its table. `parameters` are the values of all that the statement has. Not thread-safe.
class ByKey {
 public:
  /// nullptr without a form.
  static std::unique_ptr<ByKey> of(std::optional<ByKeyForm> form);

  explicit ByKey(ByKeyForm form);
  const Table& table() const { return form_.table; }
  /// What a SELECT reads of its row (CV1).
  env::Cells cells() const { return cells_; }

  /// The key of the row. nullopt: a value is not exactly what the key stores, so the statement takes the ordinary path (BK2).
  /// Do not call it for an INSERT.
  std::optional<Bytes> key(std::span<const ValueView> parameters);
  /// The result of a SELECT, of a stored row. Valid until the next call, as long as `key` and `value` are. bad_data names the table.
  Result<std::span<const ValueView>> selected(BytesView key, BytesView value);

  /// Evaluates the expressions, and applies the columns' affinities. `row`: as it was, or all NULL. False: SQLite has the error.
  bool assign(std::span<const ValueView> parameters, Row& row) const;
  /// Whether the new row passes the table's CHECKs. nullopt: SQLite has an error.
  std::optional<bool> passes_checks(const Row& row) const;
  /// Errors: of NOT NULL, as SQLite's.
  SqlResult<void> check(const Row& row) const;
  /// The row of RETURNING. nullopt: SQLite has an error.
  std::optional<std::vector<Value>> returned(std::span<const ValueView> parameters, const Row& row) const;

 private:
  bool evaluate(const Query& query, std::span<const ValueView> parameters, const Row& row) const;

  const ByKeyForm form_;
  env::Cells cells_ = env::least_cells;
  StoredColumns stored_;
  std::vector<ValueView> values_;  // of a key or a result
};

}  // namespace ddb::sql
