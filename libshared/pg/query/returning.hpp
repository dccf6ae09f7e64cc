// RETURNING. In SQLite it knows only the changed row, and its subqueries see what the statement has changed so far.
//
// So columns of other sources, and subqueries of an UPDATE or a DELETE, are computed before any row changes, and kept under the row's key
// (pg_keep). An INSERT notes the keys of its rows (pg_inserts), and its subqueries pass these by.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// While RETURNING is read.
struct ReturningClause {
  const Node& statement;
  const sql::Table& table;
  const Scope& scope;
  std::vector<Source> before;          // the statement's sources before the change, with the values that its columns will get
  std::vector<std::string> kept = {};  // what is computed then, by number
  size_t rereads = 0;                  // sources so far that would show changed rows
  bool passes_new_rows = false;
  bool in_subquery = false;

  /// Both return how RETURNING reads it.
  std::string keep(std::string sql);
  std::string read(size_t number) const;
  /// xmax: zero unless ON CONFLICT DO UPDATE has changed the row.
  Value was_updated() const;
};

class ReturningWriter {
 public:
  explicit ReturningWriter(Writers& all);

  /// Puts the results into `out`, and returns the arguments of pg_keep(); empty: none is needed. `changes`: the SET of an UPDATE.
  std::string returning(const Node& node, const sql::Table& table, const Assignments& changes, Scope& scope, Select& out);
  /// Returns what FROM has in place of the name `stored`, so that a RETURNING does not see changed rows. One of the pointers is nullptr.
  std::string as_before_change(const sql::Table* table, const sql::View* view, std::string stored, size_t offset);
  /// Writes an expression of the RETURNING that has a query in it. If that reads changed rows, it is computed before the change.
  Value returned_subquery(const Node& node, Scope& scope);
  /// Call it where FROM names a part of WITH that reads these tables.
  void note_tables_of_part(std::span<const sql::Table* const> tables, size_t offset);
  /// True while a RETURNING is read. Only then is there a clause().
  bool is_active() const { return clause_ != nullptr; }
  const ReturningClause& clause() const { return *clause_; }

 private:
  bool reads_changed_rows(const sql::Table* table, const sql::View* view, size_t depth = 0) const;

  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  Aliases& aliases_;
  SelectWriter& selects_;
  ExpressionWriter& expressions_;

  ReturningClause* clause_ = nullptr;
};

}  // namespace ddb::pg::queries
