// Translates ALTER TABLE. Errors are thrown, as text.hpp says.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Of the changes of one ALTER TABLE, each of which sees the columns that those before it have added.
class TableChanges {
 public:
  TableChanges(const sql::Schema& schema, const std::string& table, bool if_exists);
  /// Of an AlterTableCmd.
  void change(const Text& text, const Node& node, Part part);
  /// Of one action in PostgreSQL's words.
  void change(const Text& outer, const std::string& action);
  void add(const Element& element, bool if_not_exists = false);
  void add(const Unique& unique);
  /// UPDATE EXPRESSIONS: those of retranslation.hpp.
  void update_expressions();
  /// `changes`: to be made by the same copy of the table as those of generated columns.
  void replace(const std::vector<Retranslation>& definitions, const std::vector<std::string>& before, std::string changes);
  /// One in SQLite's words.
  AlterCommand::Action& pass(const std::string& change);
  /// Those since the last call.
  AlterCommand take();

  sql::Table table;

 private:
  void retype(const Text& text, const Node& node, Part part);
  /// Takes from a column what its domains have given it, and converts its own DEFAULT. `before`: with its old type.
  void leave_type(const Text& text, const sql::Column& before, const std::string& declared);
  /// Those of a column that keeps its type.
  DomainRules domain_rules(const std::string& column) const;
  /// The changes of types, with what has to be written again for them.
  void end_retyping();
  std::string check_name(const Node& expression);
  void drop_expression(const std::string& name, bool if_exists);
  void validate(const std::string& name);
  // identity.cpp
  void change_identity(const Text& text, const Node& node);
  void change_default(const Text& text, const Node& node, Part part);
  /// `value`: in SQLite's words; empty: none.
  void set_default(const std::string& name, const std::string& value);
  /// The table's INTEGER PRIMARY KEY becomes a column like others.
  void end_numbering(std::vector<std::string> statements);
  /// Whole statements, in SQLite's words.
  void run(std::vector<std::string> statements);

  const sql::Schema& schema_;
  std::vector<std::string> indexes_;  // that it has named
  std::set<std::string> checks_;      // their names
  /// All USINGs of a statement read the old row, so its changes of types are made together, where the first of them stands.
  struct Retyping {
    size_t place = 0;                               // among the actions
    std::map<uint32_t, std::string> types = {};     // that the columns had, by their ids
    std::vector<std::string> keeping = {};          // statements that leave the values as they are
    std::string converting = {};                    // the other changes, with commas between them
    std::map<uint32_t, std::string> defaults = {};  // for the new types, by the columns' ids
  };
  std::optional<Retyping> retyping_;
  AlterCommand command_;
  const std::string alter_;
};
Command alter_table(const Text& text, const Node& root);

}  // namespace ddb::pg::define
