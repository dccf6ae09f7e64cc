// The fields of a trigger or a rule, as Trigger::record stores them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/field_list.hpp"

namespace ddb::sql {

/// A trigger that calls a function. Its body fails if SQLite runs it (RT4).
struct FunctionTrigger {
  struct Column {
    std::string row;   // NEW or OLD
    std::string name;  // as SQL

    bool operator==(const Column&) const = default;
    static constexpr auto fields() { return FieldList<&Column::row, &Column::name>{}; }
  };
  std::string source = {};  // in PostgreSQL's dialect; it must not contain */
  /// Those that its condition names, in that order. SQLite renames them in the body, and keeps them from being dropped.
  std::vector<Column> columns = {};

  bool operator==(const FunctionTrigger&) const = default;
  static constexpr auto fields() { return FieldList<&FunctionTrigger::source, &FunctionTrigger::columns>{}; }
};

/// The parts of a rule in PostgreSQL's dialect, for catalogs and dumps. Only renames in that dialect change them.
struct RuleSource {
  std::string condition = {};  // empty: none
  std::vector<std::string> actions = {};

  bool operator==(const RuleSource&) const = default;
  static constexpr auto fields() { return FieldList<&RuleSource::condition, &RuleSource::actions>{}; }
};

/// When a trigger fires, as ALTER TABLE has set it. Numbers are stored: never reuse.
enum class TriggerState : uint8_t { origin = 0, disabled = 1, replica = 2, always = 3 };
constexpr bool fires_in(TriggerState state, bool as_replica) {
  return state == TriggerState::always || state == (as_replica ? TriggerState::replica : TriggerState::origin);
}

/// What PostgreSQL's clients can say about the place and the state of a trigger, and SQLite has no words for.
struct TriggerMarks {
  TriggerState state = TriggerState::origin;
  std::string partition = {};                       // that it was created on; to SQLite it is on the root
  std::map<std::string, TriggerState> states = {};  // by the partitions that inherit it with another state
  std::string view_timing = {};  // BEFORE or AFTER, of a statement trigger on a view; to SQLite it is INSTEAD OF

  TriggerState state_in(const std::string& relation) const {
    const auto own = states.find(relation);
    return own == states.end() ? state : own->second;
  }
  bool operator==(const TriggerMarks&) const = default;
  static constexpr auto fields() {
    return FieldList<&TriggerMarks::state, &TriggerMarks::partition, &TriggerMarks::states, &TriggerMarks::view_timing>{};
  }
};

/// A trigger of SQLite's dialect has neither a function nor a rule.
struct TriggerRecord {
  std::string event = {};  // INSERT, UPDATE, DELETE or TRUNCATE
  /// It counts only if PostgreSQL's grammar takes its source, because any body of an earlier release may begin with a comment.
  std::optional<FunctionTrigger> function = {};
  std::optional<RuleSource> rule = {};  // releases before 0.6.0 kept none
  TriggerMarks marks = {};
  std::string relation = {};  // that it was created on

  /// Returns true for a statement trigger on a view, which does not change the view.
  bool is_around_view() const { return !marks.view_timing.empty(); }
  bool operator==(const TriggerRecord&) const = default;
  static constexpr auto fields() {
    return FieldList<&TriggerRecord::event, &TriggerRecord::function, &TriggerRecord::rule, &TriggerRecord::marks,
                     &TriggerRecord::relation>{};
  }
};

}  // namespace ddb::sql
