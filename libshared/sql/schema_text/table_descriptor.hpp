// What CREATE TABLE says beyond the fields of sql::Table: constraints with their names, and the facts that SQLite has no words for.
//
//   CREATE TABLE t (age /* domain "years" */ INT, a, b, FOREIGN KEY (/* not valid */ a, b) REFERENCES p MATCH /* enforced */ FULL)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/expiry_rule.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/index_words.hpp"
#include "sql/schema_text/partition_text.hpp"

namespace ddb::sql {

enum class KeyAction : uint8_t { no_action, restrict_, set_null, set_default, cascade };

/// The sequence of an INTEGER PRIMARY KEY. Its counter is that of the table's rowids, so it counts by one from 1, to the end of its type.
struct KeySequence {
  std::string name = {};  // stored; empty: t_c_seq, after the table and the column
  int64_t bytes = 0;      // of its type; zero: it has the column's
  int64_t cache = 0;      // zero: not stated
  std::string comment = {};
  bool is_strict = false;  // as in PostgreSQL, the keys that strict clients give do not advance it

  bool operator==(const KeySequence&) const = default;
};

struct TableDescriptor {
  struct Column {
    std::string name = {};
    std::string comment = {};
    std::string domain = {};      // its stored name; empty: none, or an earlier release has declared the column
    std::string generation = {};  // what it is generated from, in parentheses
    KeySequence sequence = {};    // if it is the INTEGER PRIMARY KEY
    bool is_stored = false;       // it is generated, and says STORED
    std::string collation = {};   // as in SQLite, the last of several

    // Tokens of the statement. They are empty for what the column lacks.
    TokenSpan tokens = {};
    TokenSpan type = {};                    // begins behind the name, even if it is empty
    TokenSpan default_value = {};           // behind DEFAULT
    TokenSpan generation_tokens = {};       // within the parentheses
    TokenSpan collate_clause = {};          // the first
    std::vector<TokenSpan> not_nulls = {};  // each with its name and ON CONFLICT
  };

  struct Constraint {
    std::string name = {};  // empty: none was declared
    TokenSpan tokens = {};  // of the statement, its name included
    std::string sql = {};   // without its name
    /// Those of a key. Of a CHECK: the column in whose definition it stands, if any.
    std::vector<std::string> columns = {};
    bool valid = true;  // false: NOT VALID
    std::string comment = {};
    size_t body = 0;  // the token at which `sql` begins
  };
  struct Check : Constraint {
    std::string expression = {};          // in one pair of parentheses
    std::vector<std::string> names = {};  // the words of the expression that may be columns, in their order
    std::optional<PartitionCheck> partition = {};
    bool serves_partitions = false;  // it is a partition's own, or stores the partition key
    TokenSpan condition = {};        // within the parentheses of CHECK
    bool has_exceptions = false;     // it is NOT VALID, and stored rows violated it when it was added
  };
  struct Key : Constraint {
    bool primary = false;  // else UNIQUE
    IndexWords words = {};
    std::vector<TokenSpan> terms = {};  // of its list of columns, if it has one
    TokenSpan conflict_clause = {};
    bool replaces = false;  // ON CONFLICT REPLACE
  };
  struct ForeignKey : Constraint {
    std::string parent = {};
    std::vector<std::string> parent_columns = {};  // empty: its primary key
    KeyAction on_delete = KeyAction::no_action;
    KeyAction on_update = KeyAction::no_action;
    bool deferrable = false;
    bool deferred = false;
    bool says_full = false;      // MATCH FULL, which SQLite ignores
    bool full = false;           // and it holds: the columns are all NULL, or none is
    std::string condition = {};  // of a partition's key, in parentheses; empty: it holds for all rows
    TokenSpan deferral = {};     // from [NOT] DEFERRABLE on; without that, it is empty and at the key's end
    /// The places in `columns` that ON DELETE SET NULL or SET DEFAULT changes; empty: all.
    std::vector<size_t> set_on_delete = {};
  };

  // All in the order of the text.
  std::vector<Column> columns = {};
  std::vector<Check> checks = {};
  std::vector<Key> keys = {};
  std::vector<ForeignKey> foreign_keys = {};
  std::vector<ExpiryRule> expiry = {};
  std::vector<size_t> constraint_names = {};  // the token behind each CONSTRAINT, also of NOT NULL and DEFAULT

  std::string comment = {};
  std::string_view rowid_type = {};  // "int4" or "int2": what PostgreSQL's clients see of an INTEGER PRIMARY KEY; empty: int8
  std::optional<PartitionColumns> partition_key = {};
  ExpressionUses uses = {};
  std::string row_type = {};         // the stored name of the type in CREATE TABLE ... OF
  bool is_populated = true;          // false: a materialized view WITH NO DATA
  bool is_typed = false;             // see typed_table.hpp
  bool has_conflict_clause = false;  // a constraint of any kind says ON CONFLICT
  bool fails_on_conflict = false;    // one says ON CONFLICT FAIL
  bool ignores_keys = false;         // DISABLE TRIGGER ALL: changes of its rows neither check foreign keys nor make them act

  /// Of any text. A damaged mark counts as none.
  static TableDescriptor decode(std::string_view create);
  /// Of some columns and constraints, such as Head::added.
  static TableDescriptor decode(const ParsedStatement& s, TokenSpan elements);
  /// Both return an empty one if there is none.
  const Column& column(std::string_view name) const;
  const Key& primary_key() const;
};

/// Valid until the table changes or ends.
const TableDescriptor& descriptor_of(const Table& table);

/// The rules by which its rows expire, in the order of the columns.
std::vector<ExpiryRule> expiry_rules(const Table& table);

/// What stands before the type of a column that has this domain, with a space behind it.
std::string domain_clause(std::string_view domain);
/// The CREATE TABLE with that clause for a column that has none.
std::string with_domain(std::string_view create, std::string_view column, std::string_view domain);
/// The CREATE TABLE with a NOT NULL of the column's domain beside its own, so that one stays when the other is dropped.
std::string with_second_not_null(std::string_view create, std::string_view column);
/// The domain_clause() of a column, as a part of the statement's text; empty: it has none.
std::string_view find_domain_clause(const ParsedStatement& create, std::string_view column);
/// The CREATE TABLE with this TableDescriptor::Column::sequence.
std::string with_key_sequence(std::string_view create, std::string_view column, const KeySequence& sequence);
/// The same as what follows the name of a new column.
std::string key_sequence_clause(const KeySequence& sequence);
/// What follows INTEGER for TableDescriptor::rowid_type.
std::string rowid_type_clause(std::string_view type);
/// The CREATE TABLE with this TableDescriptor::ignores_keys.
std::string with_ignored_keys(std::string_view create, bool ignores);
/// What stands before ON DELETE for ForeignKey::set_on_delete.
std::string set_on_delete_clause(const std::vector<size_t>& places);
/// What follows REFERENCES and the parent for ForeignKey::full.
std::string full_match_clause();
/// A CHECK or foreign key of a table, valid or NOT VALID.
std::string with_validity(std::string constraint, bool valid);
/// A text with a CHECK that is NOT VALID, marked with Check::has_exceptions; empty: it has no such CHECK.
std::string with_exceptions(std::string_view sql);
/// True if a CHECK of the table has exceptions.
bool has_check_exceptions(const Table& table);
/// The CREATE TABLE with another TableDescriptor::row_type, which may be empty.
std::string with_row_type(std::string_view create, std::string_view type);
/// The CREATE TABLE with another TableDescriptor::is_populated.
std::string with_population(std::string_view create, bool is_populated);
/// Of what follows FOREIGN KEY in ALTER TABLE.
TableDescriptor::ForeignKey decode_foreign_key(std::string_view text);

}  // namespace ddb::sql
