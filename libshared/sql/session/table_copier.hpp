// Definitions that fill a new table from a query: CREATE TABLE AS, and the forms of ALTER TABLE that rewrite all rows.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sql/session/row_checker.hpp"

namespace ddb::sql {

/// All need an open block. A failure undoes the definitions of stored tables, and the copied rows are in no counter.
class TableCopier : private SessionContext {
 public:
  TableCopier(const SessionContext& context, TransactionBlock& block, StatementRunner& runner, RowChecker& checker)
      : SessionContext{context}, block_{block}, runner_{runner}, checker_{checker} {}

  Executed create_as(const ParsedStatement& s, std::span<const Parameter> parameters);
  /// For a statement that rebuild_for() accepts.
  Executed rebuild(const ParsedStatement& s);
  /// After a failure the caller has to roll back, as PostgreSQL's clients do.
  SqlResult<void> rewrite(const TemporaryRewrite& table);

 private:
  /// How many rows find their parent, by the table and the columns of a foreign key.
  using Children = std::map<std::pair<std::string, std::vector<size_t>>, uint64_t>;

  SqlResult<std::string> definition_for_query(const ParsedStatement& s);
  SqlResult<void> fill(const std::string& insert, std::span<const Parameter> parameters = {});
  SqlResult<void> copy(const TableRebuild& table, bool forbids_null_keys);
  SqlResult<Children> count_children(const TableRebuild& table);
  SqlResult<void> check_children(const TableRebuild& table, const Children& before);
  SqlResult<void> forbid_null_keys(const std::string& name);
  SqlResult<void> check_new_values(const TableRebuild& table);
  Executed undo_on_failure(const ParsedStatement& s, Draft::Mark mark, const SqlResult<void>& done);

  TransactionBlock& block_;
  StatementRunner& runner_;
  RowChecker& checker_;
};

}  // namespace ddb::sql
