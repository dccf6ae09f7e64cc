// The readers that read_definition.cpp chooses from, and their parts. Each reader takes the root node of its kind of statement, and
// throws as text.hpp says.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/define/text.hpp"
#include "sql/numbering/sequence.hpp"

namespace ddb::pg::define {

// stored_expression.cpp
/// 0A000, 42P17, here and below: some connection could not evaluate it. A CHECK may read the clock.
std::string stored_condition(const Expression& condition, const sql::Table& table);
/// Of an index's WHERE, or of a column of the table that it generates.
std::string stored_immutable(const Expression& value, const sql::Table& table, const sql::Column* generated = nullptr);
/// Of an index, with the collation by which equal numerics are one key.
queries::Value stored_key(const Expression& key, const sql::Table& table);

/// Whether two translations of one expression differ only in parentheses, comments, and casts that change nothing.
bool is_same_sql(std::string_view a, std::string_view b);

/// Whether every connection has the functions and collations of `exact` that `loose` does not call either.
bool needs_no_session(std::string_view exact, std::string_view loose);

/// The literal that an expression in SQLite's words always computes; nullopt: its value may change, or it fails.
std::optional<std::string> constant_value(const std::string& sql);

/// With single spaces between its tokens.
std::string without_comments(std::string_view expression);

// columns.cpp
/// Of a TypeName, with the language of a CollateClause, which may be absent. See type/types.hpp. A type that nobody knows is left to SQLite's
/// affinity.
std::string declaration(const Text& text, const Node& type, const Node& collation);
/// " COLLATE nocase", of a collation's names; empty: it is PostgreSQL's, and SQLite need not know it.
std::string own_collation(const Node& names);
/// A declaration with the COLLATE that SQLite needs for it.
std::string with_collation(const std::string& declaration, const Node& collation);

/// What stands behind DEFAULT. One that only PostgreSQL's clients can compute keeps their words in a comment, for the catalogs.
std::string default_value(const Expression& value, const std::string& declared);

// table_elements.cpp
/// A ColumnDef, a Constraint or a TableLikeClause.
struct Element {
  const Text* text = nullptr;
  const Node* node = nullptr;  // nullptr: all of it is in `rest`
  std::string rest = {};       // what follows in SQLite's dialect, such as AUTOINCREMENT
  bool is_virtual = false;     // a generated column that is not stored, though `node` says so
};

/// PostgreSQL lets constraints be dropped by name, SQLite only indexes: so a UNIQUE becomes one, see sql::Uniqueness. So does an EXCLUDE.
struct Unique {
  std::string name = {};  // empty: it was given none
  std::vector<std::string> columns = {};
  std::vector<std::string> included = {};
  bool deferrable = false;
  bool deferred = false;
  std::string written = {};               // its columns in SQLite's words, if these say more than their names
  std::vector<std::string> options = {};  // of its storage
  std::string exclusion = {};             // all behind ON and the table, in place of the above; empty: it is a UNIQUE

  /// As PostgreSQL calls it, if that is free.
  std::string usual_name(const std::string& table) const;
  /// CREATE INDEX, from its ON on.
  std::string on(const std::string& table) const;
  std::string create_text(const std::string& index, const std::string& table) const;
};

/// What some elements come to, in SQLite's words.
struct Elements {
  std::vector<std::string> columns = {};
  std::vector<std::string> constraints = {};
  std::vector<std::string> sequences = {};  // statements that create those from which columns draw
  std::vector<Unique> uniques = {};         // of a temporary table they are among the others
  std::vector<std::string> notices = {};    // about what is implied
};

/// Adds the columns to `table`, whose id tells whether it is temporary. `strict`: it is STRICT, and takes only SQLite's own types.
Elements table_elements(const sql::Schema& schema, std::span<const Element> elements, sql::Table& table, bool strict = false);

/// `name`, or with the lowest number behind it that no index has, nor any of `others`.
std::string free_index_name(const sql::Schema& schema, const std::string& name, const std::vector<std::string>& others = {});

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

// sequence.cpp
struct SequenceOptions {
  /// By the grammar's names. nullopt: it has no number, as in NO MINVALUE. "as" is in bytes; "cycle" and "owned_by" are 0 or 1.
  std::map<std::string, std::optional<int64_t>> values = {};
  std::string name = {};  // SEQUENCE NAME

  /// Of a list of DefElem.
  static SequenceOptions of(const Text& text, const Node& list);
  /// What they make of a sequence, or of nothing. 22023; 0A000: ddb's cannot count so.
  sql::Sequence sequence(const std::optional<sql::Sequence>& before = {}) const;
  /// Statements that do so to one that is there, and restart it.
  std::vector<std::string> changes(const sql::Schema& schema, const sql::FoundSequence& found) const;
};

/// Of an identity column of this type.
sql::Sequence identity_sequence(SequenceOptions options, uint32_t type);
/// As an INTEGER PRIMARY KEY does without a sequence: by one from 1, to the end of its type.
bool counts_as_key(const sql::Sequence& sequence);
/// What stands behind DEFAULT. `sequence`: empty for such a key.
std::string drawing_default(const std::string& sequence, sql::Identity identity);
/// The one that an identity column or such a key draws from; nullopt: none.
std::optional<sql::FoundSequence> sequence_of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
/// Statements after which such a key is a column like others. They rewrite the table.
std::vector<std::string> without_numbering(const sql::Table& table);

/// Of a CreateSeqStmt or an AlterSeqStmt.
SequenceCommand sequence_command(const Text& text, const Node& root);
/// Statements that rename it, and the DEFAULTs that draw from it.
std::vector<std::string> renamed_sequence(const sql::Schema& schema, const sql::FoundSequence& found, const std::string& name);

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
