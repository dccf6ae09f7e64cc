// What a stored trigger is: one of SQLite's, a rule, or one that calls a function.
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

/// The record of a trigger, and what its SQL uses.
struct TriggerDescriptor : TriggerRecord {
  ExpressionUses uses = {};  // of its condition and its body
};

/// Valid until the trigger changes or ends. A trigger without a record, such as a temporary one, is read from its text.
const TriggerDescriptor& descriptor_of(const Trigger& trigger);

}  // namespace ddb::sql
