// Another definition for an object that stays the same one: it keeps its id, and so its rows, entries, owner and grants.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct Restatement {
  uint64_t id = 0;  // of a table, an index, a trigger, a policy or a SchemaObject; zero: the record is new
  std::string sql;  // its whole CREATE; empty for a record. All but a table may have another name there.
  std::variant<std::monostate, SchemaObject, Policy, Trigger> record = {};

  /// `object` has a record, and may have another name.
  static Restatement of(const SchemaObject& object) { return {object.id, "", object}; }
  static Restatement of(const Policy& policy) { return {policy.id, "", policy}; }
  /// `trigger` is stored already, and keeps its name.
  static Restatement of(const Trigger& trigger) { return {trigger.id, "", trigger}; }
  bool is_text() const { return std::holds_alternative<std::monostate>(record); }
};

}  // namespace ddb::sql
