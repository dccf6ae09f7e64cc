// One SELECT: its results, their order, DISTINCT and LIMIT.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class SelectWriter {
 public:
  explicit SelectWriter(Writers& all);

  /// Writes a SELECT that is no set operation, without its WITH and LIMIT.
  Select plain(const Node& node, Scope* outer);
  /// Gives the query its ORDER BY.
  void sort(Select& select, std::vector<SortKey> keys, const Scope* outer);
  /// Reads a select list or a RETURNING, and expands its stars.
  std::vector<Target> targets(const Node& list, Scope& scope);
  /// Appends the columns that `*` or `t.*` stands for.
  void star(const Node& reference, Scope& scope, std::vector<Target>& out);
  /// Reads an ORDER BY, which may name `targets` unless that is nullptr. A record becomes a key for each field.
  std::vector<SortKey> sort_keys(const Node& list, Scope& scope, const std::vector<Target>* targets);
  /// Returns " ORDER BY ...". With `select`, a result that has a subquery is named by its number, so that it runs only once.
  std::string sorting(const std::vector<SortKey>& keys, Select* select = nullptr);
  /// Keeps the rows that FETCH FIRST ... WITH TIES asks for.
  Select with_peers(const Node& node, Select select, std::vector<SortKey>& keys, Scope* outer);
  /// Gives the query the LIMIT and OFFSET of the node.
  void limit(const Node& node, Select& select, Scope* outer);
  /// Reads the number of a LIMIT or an OFFSET. NULL becomes a negative number, which to SQLite means none.
  Value amount(const Node& node, Scope* outer, const char* clause);
  /// For Written::stars.
  std::map<size_t, std::string> take_stars() { return std::move(stars_); }

 private:
  Select with_keys_below(Select select, std::vector<SortKey>& keys);
  Select clauses(const Node& node, Scope& scope, const std::string& from, const std::string& where, std::vector<SortKey>& keys);
  SortKey sort_key(const Node& node, Scope& scope, const std::vector<Target>* targets);
  void distinct_on(const Node& list, Scope& scope, const std::vector<Target>& targets, std::vector<SortKey>& keys);
  Select ranked(Select select, std::vector<SortKey>& keys, size_t partitions, std::string_view function, std::string_view wanted);

  const Context& context_;
  Conversions& conversions_;
  SourceWriter& sources_;
  GroupWriter& groups_;
  ReturningWriter& returning_;
  LockWriter& locks_;
  ExpressionWriter& expressions_;
  RowFunctionWriter& row_functions_;
  VariableResolver& variables_;
  VolatilityGuard& volatility_;

  std::map<size_t, std::string> stars_;  // as Written has them
};

}  // namespace ddb::pg::queries
