// INSERT, UPDATE and DELETE.
#pragma once

#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// Returns what tells the rows of the table apart, such as "t.a, t.b".
std::string key_of_row(const sql::Table& table, const std::string& alias);

class ChangeWriter {
 public:
  explicit ChangeWriter(Writers& all);

  /// Returns the statement's text in `body`, and its RETURNING in `targets`.
  Select change(const Node& node, Scope* outer);
  /// Returns the array or document as `SET whole[subscripts] = element` leaves it.
  Value with_element(const Node& subscripts, Value whole, Value element, Scope& scope);

 private:
  const sql::Table& changed_table(const Node& change, Scope& scope, std::vector<Value>& conditions);
  std::string insert(const Node& node, const sql::Table& table, Scope& scope);
  std::string inserted_values(const Node& insert, const sql::Table& table, std::vector<const sql::Column*>& columns,
                              Scope* outer);
  std::string on_conflict(const Node& insert, const sql::Table& table, Scope& scope);
  Assignments assignments(const Node& list, const sql::Table& table, Scope& scope);

  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  Aliases& aliases_;
  QueryWriter& queries_;
  SourceWriter& sources_;
  ReturningWriter& returning_;
  ExpressionWriter& expressions_;
  RowFunctionWriter& row_functions_;
  VariableResolver& variables_;
  SqliteDialect& dialect_;
  WithWriter& with_;
};

}  // namespace ddb::pg::queries
