// FOREIGN KEY constraints: what a schema has of them, and what definitions owe to them. Whether rows keep to them: foreign_key_checks.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

struct ForeignKey {
  const Table* child = nullptr;
  std::vector<size_t> child_columns;  // positions in Table::columns
  std::string parent_name;
  const Table* parent = nullptr;  // nullptr: there is no such table
  std::vector<size_t> parent_columns;
  bool mismatch = false;  // the parent's columns are no key
  KeyAction on_delete = KeyAction::no_action;
  KeyAction on_update = KeyAction::no_action;
  bool deferred = false;                   // until the transaction commits
  bool deferrable = false;                 // if asked for
  std::string name;                        // empty: it has none
  TokenSpan text;                          // of the constraint in the child's SQL, its name included
  bool beyond = false;                     // of the other schema (keys_beyond), whose tables are read by other names
  bool full = false;                       // MATCH FULL: its columns are all NULL, or none is
  std::string condition;                   // of a partial key, in parentheses; empty: it holds for all rows
  std::vector<std::string> type_orders{};  // of the parent's key, for each column; may be empty if none has one
  std::vector<size_t> set_on_delete{};     // positions that ON DELETE SET NULL or DEFAULT changes; empty: all child_columns

  /// How the values of its column at `place` compare.
  KeyColumn parent_part(size_t place) const;
  /// The COLLATE for that, if the parent's column does not imply it.
  std::string collate(size_t place) const;
};

/// All constraints of a schema, which must outlive them.
std::vector<ForeignKey> foreign_keys(const Schema& schema);
/// Of one child table.
std::vector<ForeignKey> foreign_keys(const Schema& schema, const Table& table);

/// SC10: those that `other` has and `own` has not, or has over other values; the two are a migration's. Who writes `own` keeps them as
/// constraints that wait for the commit and have no actions.
std::vector<ForeignKey> keys_beyond(const Schema& own, const Schema& other);

/// PRAGMA foreign_key_check as a query: child table, its rowid, parent table, number of the constraint as foreign_key_list
/// counts. `table`: the one child to look at; nullptr: all. failed: a constraint that makes no sense.
Result<std::string> foreign_key_check_query(const Schema& schema, const Table* table);

/// Returns a query of the children whose parent meets a condition. The key has a parent, and no mismatch.
std::string referring_rows(const ForeignKey& key, const std::string& condition);

/// What DDL owes to foreign keys.
struct KeyDuties {
  struct Check {
    std::string query;  // must find nothing, after the actions
    Error error;        // what it means when it does
  };
  std::vector<std::string> actions;  // changes of other tables' rows
  std::vector<Check> checks;
  bool empty() const { return actions.empty() && checks.empty(); }
};
/// Of a DROP TABLE and of ALTER TABLE ... ADD COLUMN ... REFERENCES; none for other statements. `asked_for`: the session has said
/// PRAGMA foreign_keys = ON, so that a DROP TABLE does to rows that refer to the table what a DELETE of all its rows would, as in
/// SQLite. Where keys are on only because nobody has said otherwise, it must not: scripts made for SQLite rebuild tables that way.
KeyDuties key_duties(const Schema& schema, const ParsedStatement& ddl, bool asked_for);

/// What a condition on rows of the child has to end with; empty unless the key is partial.
std::string and_condition(const ForeignKey& key);
/// The list of an UPDATE that does SET NULL, or SET DEFAULT, to the child of a deleted or an updated row.
std::string set_list(const ForeignKey& key, bool deleted);
/// The parent's columns are no key.
std::unexpected<Error> key_mismatch(const ForeignKey& key);

}  // namespace ddb::sql
