// What names mean within one query: its sources, and those of the queries around it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// As Source::table, of one of PostgreSQL's catalogs.
constexpr uint64_t system_table = UINT64_MAX;

struct Column {
  std::string name;
  Value value;  // a column, or what a join or a changed view computes
};

/// A table, a subquery, a function or a join in FROM.
struct Source {
  std::string name = {};  // empty: it has none
  std::vector<Column> columns = {};
  SourceId id = {};                      // empty: a join, or the row of a stored expression
  std::vector<SourceId> stars = {};      // whose stars together mean the same columns to SQLite, under the same names
  uint32_t type = oid::record;           // of its rows
  std::vector<std::string> fields = {};  // of that type, where an alias has renamed the first columns
  uint64_t table = 0;                    // that it is; zero: only SQLite knows its hidden columns
  bool has_hidden = false;               // columns such as rowid
  bool has_null_rows = false;            // a row of it may consist of NULLs, and so needs a found_column
  bool joined = false;                   // its columns need its name: without one, they are those of a join
  bool optional = false;                 // an outer join may find no row of it
  bool is_view = false;                  // that is changed: those of its columns that have a place are its table's
  bool scalar = false;                   // a function that returns single values, for which its name stands
  std::vector<Column> defaults = {};     // of a changed view, by the names of the columns behind it

  /// Appends a column. `stored`: its name for SQLite; empty: the same.
  void add(const std::string& column, Kind kind, const std::string& stored = {});
};

/// Returns a table's columns, read under this id.
Source source_of(const sql::Table& table, const SourceId& id);
/// Of equal names the exact spelling counts; otherwise case does not. nullptr: there is none. 42702.
const Column* find_column(std::span<const Source> sources, std::string_view name, size_t offset, bool joined_too = false);

struct Scope {
  Scope* outer = nullptr;
  std::vector<Source> sources = {};
  std::vector<Source> hidden = {};  // by the alias of a join
  size_t first_visible = 0;         // an ON sees only the sources of its join
  Select* select = nullptr;         // that is being bound; nullptr: a change, or an expression
  const Node* windows = nullptr;    // its WINDOW clause
  const Node* results = nullptr;    // its select list, while the names there may stand for their values
  size_t aggregates = 0;            // that belong to this query so far, also within subqueries
  bool takes_rows = false;          // the clause that is being bound may call functions that return rows
  bool has_sets = false;            // the query has GROUPING SETS

  /// Searches this scope, then those around it. `table` may be empty. nullptr: there is none. 42702.
  const Column* find(std::string_view table, std::string_view name, size_t offset);
  /// Returns the value of that column.
  std::optional<Value> column(std::string_view table, std::string_view name, size_t offset);
  /// Returns a row of the source with this name.
  std::optional<Value> row(std::string_view table);
  /// Returns the scope that has such a source, and the source; nullptr: none has.
  std::pair<Scope*, const Source*> source(std::string_view table);
  /// Searches only this scope, also among hidden sources. nullptr: it is not there.
  const Source* source_with(const SourceId& id) const;
};

}  // namespace ddb::pg::queries
