// Volatile functions run where PostgreSQL runs them, and no more often.
//
// SQLite copies an expression to each place that names it: from a subquery or a view into the query around it, and from the results into
// GROUP BY and ORDER BY. It also computes results before it sorts them, and the other side of an indexed comparison only once.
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

class VolatilityGuard {
 public:
  explicit VolatilityGuard(Writers& all);

  /// True if it calls a function that has effects, or another value each time.
  bool has_varying_call(const Node& node, bool in_subqueries) const;
  /// True if the translated SQL may change something, as nextval() does.
  bool has_effects(std::string_view sql) const;
  /// True if it has effects, or may have another value each time.
  bool varies(std::string_view sql) const;
  /// Makes SQLite test a volatile condition for each row.
  Value for_each_row(Value condition, const Node& node, const Scope& scope) const;
  /// Makes the values columns of one more source, and returns the join with that.
  std::string computed_once(std::span<Value* const> values);
  /// Returns the same rows, for a query that may name each result several times.
  Select with_settled_results(Select select, bool is_joined);
  /// The same for a view. Returns what FROM has in place of the name `stored`.
  std::string with_settled_columns(const sql::View& view, std::string stored, bool is_joined);
  /// Sorts and cuts the rows before their results are computed. `select` reads only the subquery of Scope::groups.
  void sort_before_results(const Node& node, Select& select, std::vector<SortKey> keys, Scope& scope);
  /// Call it before the statement is written, if that may call a user's volatile function.
  void examine(const Node& statement) { calls_vary_ = has_varying_call(statement, true); }

 private:
  const Context& context_;
  Conversions& conversions_;
  Aliases& aliases_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  ReturningWriter& returning_;
  UserCallWriter& user_calls_;

  bool calls_vary_ = false;  // a user's function in the statement may have effects, or another value each time
};

}  // namespace ddb::pg::queries
