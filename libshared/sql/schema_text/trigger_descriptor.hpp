// What a stored trigger is: one of SQLite's, a note on row-level security (row_security.hpp), or one that calls a function.
//
//   CREATE TRIGGER "t on item, insert" AFTER INSERT ON item BEGIN /* <CREATE TRIGGER> */ SELECT raise_error('...'), NEW."price"; END
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

/// A trigger that calls a function. Its body fails if SQLite runs it (RT4).
struct FunctionTrigger {
  struct Column {
    std::string row;   // NEW or OLD
    std::string name;  // as SQL

    bool operator==(const Column&) const = default;
  };
  std::string source = {};  // in PostgreSQL's dialect; it must not contain */
  /// Those that its condition names, in that order. SQLite renames them here, and keeps them from being dropped.
  std::vector<Column> columns = {};

  /// From BEGIN to END.
  std::string encode() const;
  bool operator==(const FunctionTrigger&) const = default;
};

struct TriggerDescriptor {
  std::string_view event = {};  // INSERT, UPDATE, DELETE or TRUNCATE
  std::optional<FunctionTrigger> function =
      {};                              // only if PostgreSQL's grammar takes its source: any body may begin with a comment
  std::vector<std::string> note = {};  // the texts of a note; empty: it is none
  bool is_disabled = false;            // by ALTER TABLE; only one that calls a function can be
  ExpressionUses uses = {};            // of its condition and its body

  /// Of any text.
  static TriggerDescriptor decode(std::string_view create);
  /// The whole CREATE TRIGGER of a note with at least one text.
  static std::string encode_note(std::string_view name, std::string_view table, const std::vector<std::string>& texts);
};

/// The CREATE TRIGGER with this TriggerDescriptor::is_disabled.
std::string with_trigger_state(std::string_view create, bool is_disabled);

/// Valid until the trigger changes or ends.
const TriggerDescriptor& descriptor_of(const Trigger& trigger);

}  // namespace ddb::sql
