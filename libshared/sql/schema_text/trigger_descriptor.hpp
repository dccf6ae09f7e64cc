// What a stored trigger is: one of SQLite's, a rule, or one that calls a function.
//
//   CREATE TRIGGER "t on item, insert" AFTER INSERT ON item BEGIN /* <CREATE TRIGGER> */ SELECT raise_error('...'), NEW."price"; END
#pragma once

#include <cstdint>
#include <map>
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

/// The parts of a rule in PostgreSQL's dialect, for catalogs and dumps. Only renames in that dialect change them.
struct RuleSource {
  std::string condition = {};  // empty: none
  std::vector<std::string> actions = {};

  /// Returns the rule's CREATE TRIGGER with these.
  std::string added_to(std::string_view create) const;
};

/// When a trigger fires, as ALTER TABLE has set it.
enum class TriggerState : uint8_t { origin, disabled, replica, always };
constexpr bool fires_in(TriggerState state, bool as_replica) {
  return state == TriggerState::always || state == (as_replica ? TriggerState::replica : TriggerState::origin);
}

/// What the marks before END say.
struct TriggerMarks {
  TriggerState state = TriggerState::origin;
  std::string partition = {};                       // that it was created on; to SQLite it is on the root
  std::map<std::string, TriggerState> states = {};  // by the partitions that inherit it with another state
  std::string view_timing = {};  // BEFORE or AFTER, of a statement trigger on a view; to SQLite it is INSTEAD OF

  TriggerState state_in(const std::string& relation) const;
  bool operator==(const TriggerMarks&) const = default;
};

struct TriggerDescriptor {
  std::string_view event = {};  // INSERT, UPDATE, DELETE or TRUNCATE
  std::optional<FunctionTrigger> function =
      {};                               // only if PostgreSQL's grammar takes its source: any body may begin with a comment
  std::optional<RuleSource> rule = {};  // releases before 0.6.0 kept none
  TriggerMarks marks = {};
  std::string relation = {};    // that it was created on
  bool is_around_view = false;  // it has TriggerMarks::view_timing, and so does not change the view
  ExpressionUses uses = {};     // of its condition and its body

  /// Of any text.
  static TriggerDescriptor decode(std::string_view create);
};

/// Returns the CREATE TRIGGER with these marks, and on this table or view for SQLite.
std::string placed_trigger(std::string_view create, std::string_view table, const TriggerMarks& marks);
/// Returns the trigger's text after a partition has got another name.
std::string with_renamed_partition(const Trigger& trigger, const std::string& name, const std::string& new_name);

/// Valid until the trigger changes or ends.
const TriggerDescriptor& descriptor_of(const Trigger& trigger);

}  // namespace ddb::sql
