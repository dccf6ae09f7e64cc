// The readers that read_definition.cpp chooses from. Each takes the root node of its kind of statement, and throws as text.hpp says.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "pg/define/command.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/text.hpp"
#include "sql/catalog/sequence.hpp"

namespace ddb::pg::define {

// create_table.cpp
struct NewTable {
  std::string name;
  bool temporary = false;
  bool if_not_exists = false;
  std::string options = {};  // SQLite's: WITHOUT ROWID, STRICT
};
CreateCommand create_table(const Text& text, const NewTable& made, std::span<const Element> elements);
Command create_table(const Text& text, const Node& root);
/// What ON COMMIT asks for, in SQLite's words; empty: nothing.
std::string at_commit(const Node& action, const std::string& table, bool temporary);

// alter_table.cpp
/// Of the changes of one ALTER TABLE, each of which sees the columns that those before it have added.
class TableChanges {
 public:
  TableChanges(const sql::Schema& schema, const std::string& table, bool if_exists);
  /// Of an AlterTableCmd.
  void change(const Text& text, const Node& node, Part part);
  void add(const Element& element, bool if_not_exists = false);
  void add(const Unique& unique);
  /// UPDATE EXPRESSIONS: those of retranslation.hpp.
  void update_expressions();
  /// `changes`: to be made by the same copy of the table as those of generated columns.
  void replace(const std::vector<Retranslation>& definitions, const std::vector<std::string>& before, std::string changes);
  /// One in SQLite's words.
  void pass(const std::string& change);
  /// Those since the last call.
  AlterCommand take();

  sql::Table table;

 private:
  void retype(const Text& text, const Node& node, Part part);
  /// The changes of types, with what has to be written again for them.
  void end_retyping();
  std::string check_name(const Node& expression);
  void validate(const std::string& name);
  // identity.cpp
  void change_identity(const Text& text, const Node& node);
  void change_default(const Text& text, const Node& node, Part part);
  /// `value`: in SQLite's words; empty: none.
  void set_default(const std::string& name, const std::string& value);
  /// The table's INTEGER PRIMARY KEY becomes a column like others.
  void end_numbering();
  /// Whole statements, in SQLite's words.
  void run(std::vector<std::string> statements);

  const sql::Schema& schema_;
  std::vector<std::string> indexes_;  // that it has named
  std::set<std::string> checks_;      // their names
  /// All USINGs of a statement read the old row, so its changes of types are made together, where the first of them stands.
  struct Retyping {
    size_t place = 0;                            // among the actions
    std::map<uint32_t, std::string> types = {};  // that the columns had, by their ids
    std::vector<std::string> keeping = {};       // statements that leave the values as they are
    std::string converting = {};                 // the other changes, with commas between them
  };
  std::optional<Retyping> retyping_;
  AlterCommand command_;
  const std::string alter_;
};
Command alter_table(const Text& text, const Node& root);

// identity.cpp
/// Of a Constraint that is one.
sql::Identity identity_in(const Node& constraint);
/// As PostgreSQL calls a column's: t_a_seq, or t_a_seq1 if that is taken.
std::string free_sequence_name(const sql::Schema& schema, const std::string& table, const std::string& column);

// objects.cpp. nullopt: it is about another kind of object.
std::optional<Command> drop_relations(const Text& text, const Node& root);
/// RENAME, and SET SCHEMA.
std::optional<Command> rename_or_move(const Text& text, const Node& root);
Command truncate_tables(const Text& text, const Node& root);
Command comment_on(const Text& text, const Node& root);

// create_index.cpp
Command create_index(const Text& text, const Node& root);
/// Of WITH (...): name=value.
std::vector<std::string> storage_options(const Text& text, const Node& list);
/// Of a Constraint that is an EXCLUDE.
Unique exclusion_of(const Text& text, const Node& node, const sql::Table& table);
/// That of an index of `table`, for another table with its columns.
Unique copied_exclusion(const sql::Table& table, const sql::Index& index, const sql::Table& other);

// create_view.cpp
/// `head`: up to its AS, in SQLite's words. `query`: PostgreSQL's.
std::string view_text(const Text& text, const std::string& head, Part query);
Command create_view(const Text& text, const Node& root);
/// CREATE TABLE ... AS, and CREATE MATERIALIZED VIEW.
Command create_as(const Text& text, const Node& root);
Command select_into(const Text& text, const Node& into);

// definition.cpp
/// `plain`: the table without its partitioning.
Definition partitioned_table(const Text& text, const Node& root, CreateCommand plain);
Definition partition_of(const Text& text, const Node& root);
/// One change of ALTER TABLE, INDEX or TYPE; nullopt: it is about neither partitions, row-level security nor attributes.
std::optional<Definition::Step> own_step(const Text& text, const Node& root, const Node& change, Part part);
/// CREATE, ALTER or DROP POLICY.
Definition policy_definition(const Text& text, const Node& root);

// options.cpp
/// A warning for each option in a definition that may promise behaviour, such as CockroachDB's ttl_expire_after: all but those that
/// tune PostgreSQL's storage.
std::vector<std::string> ignored_options(const Node& root);
/// Of ALTER COLUMN ... SET (...) or RESET (...): the statements for the options that begin with "ddb.", as pg_attribute shows them.
std::vector<std::string> own_options(const std::string& table, const Node& change);

// dialect.cpp
/// Of a statement that the grammar refuses; nullopt: SQLite has to take it as it is.
std::optional<Command> in_dialect(const Text& text);

// trigger.cpp
/// nullopt: it has no BEGIN and END.
std::optional<std::string> trigger_text(const Text& text);

}  // namespace ddb::pg::define
