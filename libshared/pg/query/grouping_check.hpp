// Under ddb.strict: refuses a column that is neither grouped nor aggregated, for which SQLite takes the value of some row.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "pg/parse/tree.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

struct Source;

/// Of one SELECT. The writer tells it what the nodes mean, and SQL stands for their values.
class GroupingCheck {
 public:
  using IsSame = std::function<bool(const Node&, const Node&)>;

  /// A ColumnRef reads this column of the query's sources; a star reads several.
  void note_column(const Node& reference, const std::string& sql) { columns_.emplace(&reference, sql); }
  /// A key of GROUP BY, after its columns. `node`: nullptr for a part of a star.
  void note_key(const Node* node, const std::string& sql);
  /// Any expression, which may be a key in other words.
  void note_expression(const Node& node, const std::string& sql);
  /// An aggregate over the rows of this query.
  void note_aggregate(const Node& call) { covered_.insert(&call); }

  /// Throws 42803. As in PostgreSQL, a grouped primary key stands for all columns of its table.
  void check(const Node& select, std::span<const Source> sources, const sql::Schema& schema, const IsSame& is_same);

 private:
  void visit(const Node& node, const IsSame* is_same) const;

  std::multimap<const Node*, std::string> columns_;
  std::vector<const Node*> key_nodes_;
  std::set<std::string> keys_;
  std::set<const Node*> covered_;                 // whose columns need not be keys
  std::map<std::string, std::string> ungrouped_;  // the names of columns, by their SQL
};

}  // namespace ddb::pg::queries
