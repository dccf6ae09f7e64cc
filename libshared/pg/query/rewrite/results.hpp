// Changes the results of rewritten queries, and makes queries of queries.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// True if the query's rows stay the same when a result becomes another expression.
inline bool is_editable(const Select& select) {
  return select.shape == Select::Shape::plain && !select.distinct && !select.by_position;
}
/// Returns the value as the column of a subquery has to be: checked, and without a collation that is not its type's.
Value as_result(const Rewriter& rewriter, Value value);
/// Returns a plain SELECT of all results of this query, which becomes its source under a new alias.
Select wrapped(Rewriter& rewriter, Select select, std::string_view alias = "pg_rows");
/// Does the same under an id that the binder has given.
Select wrapped_as(const Rewriter& rewriter, Select select, const SourceId& id);
/// Replaces each result by what `change` makes of it and its place. A query that is not editable is wrapped, unless only kinds
/// change: to learn that, `change` is first tried on a column.
void edit(Rewriter& rewriter, Select& select, const std::function<Value(Value, size_t)>& change);
/// SELECT values FROM from
Select select_from(const Operands& values, std::vector<From> from);
/// Appends sources that are read once for each row of those before them.
void cross_join(std::vector<From>& from, std::vector<From> sources);
/// Keeps SQLite from merging the query into another one, and from copying conditions into it.
void add_fence(Select& select);
/// Returns the call of one of ../tree/table_functions.hpp.
From table_function(std::string name, std::vector<Value> arguments, SourceId id = {});

}  // namespace ddb::pg::queries
