// Parses the forms of ALTER TABLE that SQLite lacks. ../schema/alter_table.hpp applies them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// ALTER TABLE [main.]table change
struct AlterTable {
  enum class Change : uint8_t {
    type,         // ALTER [COLUMN] name [SET DATA] TYPE text [USING value]
    set_default,  // ALTER [COLUMN] name SET DEFAULT text
    drop_default,
    set_not_null,
    drop_not_null,
    add_check,          // ADD [CONSTRAINT name] CHECK (text)
    add_foreign_key,    // ADD [CONSTRAINT name] FOREIGN KEY text
    drop_constraint,    // DROP CONSTRAINT name, of the last two kinds; of UNIQUE and PRIMARY KEY see rebuild_table.hpp
    add_unique,         // see deferred_unique.hpp; the text: its columns; the value: the WHERE of its index
    add_exclusion,      // see exclusion.hpp; the text: CREATE INDEX
    rename_constraint,  // RENAME CONSTRAINT name TO text
    comment,            // [ALTER [COLUMN] name] COMMENT 'text', or NULL; of the table without a name
    index_comment,      // ALTER INDEX name COMMENT 'text', or NULL
    definition,         // SET DEFINITION 'text', a whole CREATE TABLE: see redefinition.hpp
    expire,             // ALTER [COLUMN] name EXPIRE AFTER 'age' [IN UNIX unit], or EXPIRE NEVER: see expiry_rule.hpp
  };
  std::string table;
  std::string name;  // of the column or constraint; one that is added without gets PostgreSQL's name for it
  Change change = Change::type;
  std::string text;
  std::string value = {};    // what the column's values become, an expression; empty: they stay
  std::string comment = {};  // of an added CHECK or foreign key

  bool is_index() const { return change == Change::add_unique || change == Change::add_exclusion; }
};

/// nullopt: it is another statement.
std::optional<AlterTable> parse_alter_table(std::string_view ddl);
/// What CREATE INDEX of a deferrable or an exclusion constraint asks of the rows that are there; nullopt: it is another statement.
std::optional<AlterTable> parse_deferred_unique(const ParsedStatement& statement);

/// The columns in the first parentheses of a key's definition, with their collations, as GROUP BY takes them.
std::string key_terms(const ParsedStatement& s);

}  // namespace ddb::sql
