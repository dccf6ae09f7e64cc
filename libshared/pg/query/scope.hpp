// What names mean within one query: its sources, and those of the queries around it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/grouping_check.hpp"
#include "pg/query/value.hpp"

namespace ddb::pg::queries {

/// As Source::table, of one of PostgreSQL's catalogs.
constexpr uint64_t system_table = UINT64_MAX;

struct Column {
  std::string name;
  std::string sql;  // with the source's alias, which no other source of the statement has; or a call
  Kind kind;

  Value value() const { return {.sql = sql, .kind = kind, .form = sql.ends_with(')') ? Form::computed : Form::column}; }
};

/// A table, a subquery, a function or a join in FROM.
struct Source {
  std::string name;  // empty: it has none
  std::vector<Column> columns;
  std::string star = {};                 // "t.*", where that means the same columns to SQLite, under the same names
  uint32_t type = oid::record;           // of its rows
  std::vector<std::string> fields = {};  // of that type, where an alias has renamed the first columns
  std::string found = {};                // NULL where an outer join has found no row of it; empty: its columns tell that
  std::string alias = {};                // of a relation that has hidden columns, such as rowid
  uint64_t table = 0;                    // that it is; zero: only SQLite knows its hidden columns
  bool joined = false;                   // its columns need its name: without one, they are those of a join
  bool optional = false;                 // an outer join may find no row of it
  bool is_view = false;                  // that is changed: those of its columns that have a place are its table's
  bool scalar = false;                   // a function that returns single values, for which its name stands
};

/// Functions in the select list that return rows. They advance side by side, as one more source.
struct RowFunctions {
  std::string alias;
  std::vector<std::string> arrays = {};  // of their values
  std::string series = {};               // a cheaper source, if there is only one of them
};

/// A query whose groups are computed by a subquery, so that its other clauses see keys and aggregates as plain columns.
struct Groups {
  std::string alias;
  std::vector<const Node*> keys = {};          // nullptr: it came from a *
  std::vector<Value> columns = {};             // the keys, then whatever else is asked for
  std::vector<std::vector<size_t>> sets = {};  // of GROUPING SETS, as places among the keys; none: each row stays

  /// As the query reads it.
  Value column(size_t place) const;
  Value lift(const Value& value);
};

struct Scope {
  Scope* outer = nullptr;
  std::vector<Source> sources = {};
  size_t first_visible = 0;      // an ON sees only the sources of its join
  const Node* select = nullptr;  // that it belongs to; nullptr: a change, or an expression
  const Node* windows = nullptr;
  const Node* results = nullptr;  // while their names may stand for them
  const Node* locks = nullptr;    // FOR UPDATE and its weaker forms

  // What has been met so far.
  size_t references = 0;  // to its columns
  size_t aggregates = 0;
  size_t window_calls = 0;
  size_t distinct_keys = 0;  // of DISTINCT ON
  size_t row_calls = 0;
  size_t row_generation = 0;                     // of the last of them
  std::vector<RowFunctions> row_functions = {};  // later ones take values of earlier ones
  std::string once = {};                         // joins that compute volatile values for each row

  bool has_join = false;           // it has several sources
  bool before_right_join = false;  // the source that is read is on the left of a RIGHT or FULL JOIN
  bool in_optional_side = false;   // an outer join may find no row of it
  bool takes_rows = false;         // the clause that is read may call functions that return rows
  bool in_aggregate = false;       // its arguments are read
  bool needs_groups = false;       // SQLite cannot do it in one SELECT
  bool keeps_rows = false;         // but its subquery makes no groups
  std::optional<Groups> groups = {};
  std::optional<GroupingCheck> grouping = {};  // of a SELECT under ddb.strict

  /// The value as the clause that is read has to say it.
  Value seen(Value value);
  /// In this scope or one around it. nullopt: there is none. 42702.
  std::optional<Value> column(std::string_view table, std::string_view name, size_t offset);
  /// Under ddb.strict, for a ColumnRef that column() has found. Tells the GroupingCheck of its query. False: the case differs.
  bool note_exact(const Node& reference, std::string_view table, std::string_view name);
  /// A row of the source with this name.
  std::optional<Value> row(std::string_view table);
  /// The scope that has such a source, and the source; nullptr: none has.
  std::pair<Scope*, const Source*> source(std::string_view table);
  bool has_column(std::string_view name) const;
  /// Whether the SQL may read a column of this scope or of one around it. SQLite takes no column of an outer query in ORDER BY, GROUP BY and LIMIT.
  bool is_read_by(std::string_view sql) const;
};

/// Of equal names the exact spelling counts; otherwise case does not. nullptr: there is none. 42702.
const Column* find_column(std::span<const Source> sources, std::string_view name, size_t offset, bool joined_too = false);

}  // namespace ddb::pg::queries
