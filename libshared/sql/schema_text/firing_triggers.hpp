// Which of the objects that are stored as triggers take part in a change of rows.
//
// Schema::triggers_of() also returns policies and the other notes on row-level security. These are defined, copied and dropped as triggers
// are, but they never fire, so they must not decide how a statement runs.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// False for a note on row-level security. A disabled trigger counts, because a session that acts as a replica may run it.
bool may_fire(const Trigger& trigger);
/// Returns the triggers and rules of a table or view, in order of creation.
std::vector<const Trigger*> firing_triggers(const Schema& schema, std::string_view relation);
inline bool has_firing_triggers(const Schema& schema, std::string_view relation) {
  return !firing_triggers(schema, relation).empty();
}

/// What a statement may do to the rows of its table.
struct RowEvents {
  bool inserts = true;
  bool updates = true;
  bool deletes = true;
};

/// True if a change of the table can follow SN1 and SN2: it fires no rule, and no trigger in SQLite's dialect, that has to see the present.
/// `is_program` tells the triggers that call a function, whose statements have snapshots of their own.
bool allows_snapshot(const Schema& schema, const Table& table, RowEvents events,
                     const std::function<bool(const Trigger&)>& is_program);

}  // namespace ddb::sql
