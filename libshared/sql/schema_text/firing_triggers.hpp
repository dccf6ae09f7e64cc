// What the triggers that a change of rows fires mean for its snapshot.
#pragma once

#include <functional>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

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
