// Whole queries: VALUES, set operations, and the clauses that every kind of query has.
#pragma once

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class QueryWriter {
 public:
  explicit QueryWriter(Writers& all);

  /// Writes any SelectStmt. `outer`: the query whose columns it may read; nullptr: there is none.
  Select query(const Node& node, Scope* outer);
  /// Joins two queries by UNION, INTERSECT or EXCEPT, and gives their columns common types.
  Select combine(const Node& operation, Select left, Select right);

 private:
  Select values(const Node& node, Scope* outer);
  Select set_operation(const Node& node, Scope* outer);
  void sort_results(const Node& node, Select& select, Scope* outer);

  Conversions& conversions_;
  ComplexityLimits& limits_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  LockWriter& locks_;
  ExpressionWriter& expressions_;
  WithWriter& with_;
};

}  // namespace ddb::pg::queries
