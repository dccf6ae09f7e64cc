// FROM: tables, subqueries and joins.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class SourceWriter {
 public:
  explicit SourceWriter(Writers& all);

  /// Adds the sources to the scope, and returns what stands behind FROM.
  std::string from(const Node& list, Scope& scope);
  /// Adds it under the names that the alias gives. 42712 if the scope has that name.
  void add_source(Source source, const Node& alias, Scope& scope);
  /// Returns a plain SELECT of all results of this query.
  Select wrapped(Select select, std::string_view alias = "pg_rows");
  /// Changes each result. It wraps a query that cannot be changed in place, unless only the types change.
  void edit(Select& select, const Edit& change);
  /// The tables that the statement has named so far, in that order. nullptr stands for a view, which may read any.
  std::span<const sql::Table* const> tables_read() const { return tables_read_; }

 private:
  From source(const Node& node, Scope& scope);
  From relation(const Node& node, Scope& scope);
  From derived(const Node& node, Scope& scope);
  From join(const Node& node, Scope& scope);
  Value condition_of_each_row(const Node& node, Scope& scope);
  std::string merge_columns(const Node& join, Source& left, Source& right, Source& joined);

  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  Aliases& aliases_;
  QueryWriter& queries_;
  ReturningWriter& returning_;
  LockWriter& locks_;
  ExpressionWriter& expressions_;
  OperatorWriter& operators_;
  RowFunctionWriter& row_functions_;
  VariableResolver& variables_;
  CallPlan& call_plan_;
  VolatilityGuard& volatility_;
  SqliteDialect& dialect_;
  WithWriter& with_;

  std::vector<const sql::Table*> tables_read_;  // nullptr: a view
};

}  // namespace ddb::pg::queries
