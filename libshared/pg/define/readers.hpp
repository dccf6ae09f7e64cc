// The readers that read_definition.cpp chooses from. Each takes the root node of its kind of statement, and throws as text.hpp says.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include "pg/define/definition.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/text.hpp"
#include "pg/translate/command.hpp"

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
  /// One in SQLite's words.
  void pass(const std::string& change);
  /// Those since the last call.
  AlterCommand take();

  sql::Table table;

 private:
  std::string retype(const Text& text, const Node& node, Part part);
  void add_identity(const Text& text, const Node& node);
  std::string check_name(const Node& expression);

  std::set<std::string> checks_;  // their names
  AlterCommand command_;
  const std::string alter_;
};
Command alter_table(const Text& text, const Node& root);

// objects.cpp. nullopt: it is about another kind of object.
std::optional<Command> drop_relations(const Text& text, const Node& root);
/// RENAME, and SET SCHEMA.
std::optional<Command> rename_or_move(const Text& text, const Node& root);
Command truncate_tables(const Text& text, const Node& root);
Command comment_on(const Text& text, const Node& root);

// create_index.cpp
Command create_index(const Text& text, const Node& root);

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

// dialect.cpp
/// Of a statement that the grammar refuses; nullopt: SQLite has to take it as it is.
std::optional<Command> in_dialect(const Text& text);

// trigger.cpp
/// nullopt: it has no BEGIN and END.
std::optional<std::string> trigger_text(const Text& text);

}  // namespace ddb::pg::define
