// Changes of a table that its rows do not outlast: they are copied into a new table, which takes its name.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::sql {

/// Statements that make a table anew, in one transaction in which foreign keys are not looked at.
struct TableRebuild {
  uint64_t table = 0;                    // the old one
  std::string of;                        // its name
  bool new_values = false;               // a column has others than before, which foreign keys have to fit
  std::string name;                      // of the new one, until it takes the old one's
  std::vector<std::string> before;       // what speaks of the old table goes, and the new one comes
  std::string copy;                      // INSERT, of all rows
  std::vector<std::string> after;        // the old table goes; its name, indexes, triggers and what spoke of it come back
  std::set<std::string> converted = {};  // the columns that had values before, and get others
};

/// For ALTER TABLE ... REBUILD (SV5), TYPE ... USING, SET and DROP EXPRESSION, of one column or several, DROP CONSTRAINT of a UNIQUE or PRIMARY KEY, and ADD COLUMN of a key, of a generated column
/// that is STORED, or with a DEFAULT that is no constant. nullopt: another statement, or it leaves rows as they are. Errors: failed, there
/// is no such table or column. REBUILD ADD PRIMARY KEY adds a key within the transaction, and not after its commit.
Result<std::optional<TableRebuild>> rebuild_for(std::string_view ddl, const Schema& schema);

/// What an ALTER TABLE makes of a temporary table.
struct TemporaryRewrite {
  std::string table;
  std::string create;   // its new CREATE TEMP TABLE
  std::string columns;  // that get values, as a list
  std::string values;   // over an old row
};
/// For all forms that SQLite lacks. `script`: creates the table and its indexes. nullopt: the statement is SQLite's own.
Result<std::optional<TemporaryRewrite>> rewrite_of_temporary(const ParsedStatement& alter, const std::string& script);

/// Whether the statement may concern a column that was made anew between these schemas, with another type.
bool meets_new_type(std::string_view statement, const Schema& before, const Schema& now);

/// An object that a rebuild has made in place of another.
struct Successor {
  uint64_t of = 0;  // the id before
  uint64_t id = 0;
  std::map<uint32_t, uint32_t> columns = {};  // of a table: the new ids, by the old ones
  uint64_t key_sequence = 0;                  // has taken over from a key that numbered the rows; zero: none
  bool leaves_copy = false;                   // the former object keeps its rights too, for transactions that still use it
};

/// Of the objects that `before` a rebuild has, and `after` it has not.
std::vector<Successor> successors(const Schema& before, const Schema& after);

}  // namespace ddb::sql
