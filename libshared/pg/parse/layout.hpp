// Parsers for the parts of commands that have no offset in the grammar's tree, or that only SQLite's dialect has. Each follows its
// statement's syntax from the left, so a name may be any word. None refuses a text: a part that is missing stays empty.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/source_text.hpp"

namespace ddb::pg {

/// [schema.]name, folded and without quotes.
struct PlacedName : Extent {
  std::string schema = {};
  std::string name = {};
};

/// verb [modifiers] [kind] [IF [NOT] EXISTS] name [... AS query]
struct CommandLayout {
  std::string verb = {};   // in lower case
  std::string kind = {};   // the same, of what a definition is about: "view" also for a materialized one
  std::string title = {};  // all words up to there: "CREATE FOREIGN DATA WRAPPER"
  size_t kind_offset = 0;
  bool is_temporary = false;
  bool is_recursive = false;
  bool is_conditional = false;
  bool is_ordered_set = false;  // an aggregate with ORDER BY among its arguments
  PlacedName object = {};
  size_t head_end = 0;  // before the keyword that leads to the query
  Extent query = {};    // of a view, CREATE TABLE ... AS, PREPARE or DECLARE; without WITH [NO] DATA

  static CommandLayout of(const SourceText& source);
};

/// EXPLAIN in either dialect, or EXPLAIN ROUTE.
struct ExplainLayout {
  enum class Output : uint8_t { postgres, sqlite, route };
  Output output = Output::postgres;
  bool runs = false;  // ANALYZE
  size_t statement = 0;
  bool as_json = false;

  static ExplainLayout of(const SourceText& source);
};

/// CREATE TRIGGER in either dialect.
struct TriggerLayout {
  PlacedName trigger = {};
  std::vector<PlacedName> columns = {};  // of UPDATE OF
  PlacedName table = {};
  Extent condition = {};           // PostgreSQL's has its parentheses
  PlacedName function = {};        // of PostgreSQL's
  Extent body = {};                // of SQLite's: from BEGIN to END
  std::vector<Extent> steps = {};  // within that

  static TriggerLayout of(const SourceText& source);
};

/// CREATE RULE.
struct RuleLayout {
  Extent condition = {};
  Extent action = {};  // behind DO [ALSO | INSTEAD]
  std::vector<Extent> steps = {};

  static RuleLayout of(const SourceText& source);
};

/// The body of a routine in the standard's form: RETURN value, or BEGIN ATOMIC ... END.
struct BodyLayout {
  size_t begin = 0;
  std::string script = {};  // its statements, with SELECT for RETURN

  /// `body`: the sql_body of the CreateFunctionStmt.
  static BodyLayout of(const SourceText& source, const Node& body);
};

/// What stands between ON and TO in GRANT, or between ON and FROM in REVOKE.
Extent granted_objects(const SourceText& source);
/// The statements within CREATE SCHEMA.
std::vector<Extent> schema_elements(const SourceText& source);

/// CREATE TABLE in SQLite's dialect, behind the name.
struct TableLayout {
  std::vector<Extent> elements = {};
  Extent options = {};
  bool has_list = false;
  bool is_strict = false;

  static TableLayout of(const SourceText& source, const CommandLayout& head);
};

/// A column or a constraint of a table in SQLite's dialect.
struct ElementLayout {
  /// A place at which the part may end that PostgreSQL's grammar takes.
  struct Cut {
    size_t offset = 0;
    bool ends_type = false;  // false before BIG in UNSIGNED BIG INT
  };
  bool is_constraint = false;
  std::string name = {};
  size_t body = 0;  // behind the first word
  std::vector<Cut> cuts = {};
  std::vector<Extent> unique_keys = {};  // of a table's UNIQUE
  /// Of GENERATED ALWAYS AS (...) without STORED: the word VIRTUAL, or the place for it.
  Extent storage = {SIZE_MAX, SIZE_MAX};

  static ElementLayout of(const SourceText& source, Extent element);
};

/// One change of ALTER TABLE, in SQLite's dialect or ddb's own.
struct ActionLayout {
  enum class Verb : uint8_t { other, add, rename_table, update_expressions };
  Verb verb = Verb::other;
  Extent operand = {};  // the new element or name
  bool is_conditional = false;

  static ActionLayout of(const SourceText& source, Extent action);
};

}  // namespace ddb::pg
