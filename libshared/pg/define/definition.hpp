// Definitions that take several steps, each of which depends on the schema as it is then: partitions, row-level security, and changes of
// objects that others may depend on. All names of relations and types are the stored ones.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/routine_options.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::pg {

/// What could be a statement of its own.
struct PlainStep {
  Command command;
};
/// PARTITION BY, behind the step that creates the table.
struct PartitionBy {
  std::string table;
  PartitionKey::Strategy strategy;
  std::vector<std::string> parts;  // expressions
};
/// CREATE TABLE ... PARTITION OF, or ATTACH PARTITION.
struct AddPartition {
  std::string name;
  PartitionBound bound;  // its texts are expressions
  bool attaches = false;
};
struct DetachPartition {
  std::string name;
};
/// ALTER INDEX ... ATTACH PARTITION
struct AttachIndex {
  std::string index;
};
/// ENABLE, DISABLE, FORCE or NO FORCE ROW LEVEL SECURITY.
struct SwitchRowSecurity {
  bool of_force = false;
  bool on = false;
};
/// Roles with an empty name are the session's.
struct ChangePolicy {
  enum class Kind : uint8_t { create, alter, rename, drop };
  Kind kind = Kind::create;
  sql::Policy policy;  // of ALTER: what is empty stays
  std::string new_name = {};
  bool if_exists = false;
};
/// ALTER TYPE ... ADD, DROP or ALTER ATTRIBUTE.
struct ChangeAttribute {
  enum class Kind : uint8_t { add, drop, retype };
  Kind kind = Kind::add;
  std::string name;
  std::string type = {};
  bool if_exists = false;
};

/// RENAME TO or SET SCHEMA of a view, a type or a routine.
struct RenameObject {
  std::string name;  // without the arguments of a routine
};

/// Of a view's column, or a composite type's attribute.
struct RenameField {
  std::string name;
  std::string new_name;
};

struct RenameTrigger {
  std::string name;
  std::string new_name;
  bool of_rule = false;
};

/// After SET SCHEMA of a table: its indexes, constraints and sequences follow.
struct MoveParts {
  std::string table;  // its new name
};

struct RenameSchema {
  std::string name;
};

struct AlterRoutine {
  std::vector<RoutineOption> options;
};

/// ALTER CONSTRAINT
struct DeferForeignKey {
  std::string name;
  bool deferrable = false;
  bool deferred = false;
};

/// ADD UNIQUE or PRIMARY KEY USING INDEX
struct AdoptIndex {
  std::string index;
  std::string name;  // of the constraint; empty: that of the index
  bool primary = false;
  bool deferrable = false;
  bool deferred = false;
};

/// ALTER DOMAIN, of its DEFAULT or a constraint.
struct ChangeDomain {
  enum class Kind : uint8_t { set_default, set_not_null, drop_not_null, add_check, drop_check, rename_check, validate };
  Kind kind = Kind::set_default;
  std::string name = {};  // of the constraint
  std::string text = {};  // the expression, or the new name; empty for DROP DEFAULT
  bool if_exists = false;
};

/// After ALTER COLUMN TYPE to a domain, or to a type with domains within: the column gets their rules.
struct AdoptDomain {
  std::string column;
  std::string domain;  // empty: only its fields have one
};
/// ENABLE or DISABLE TRIGGER, for all sessions.
struct SwitchTrigger {
  std::string name;  // empty: all of the table
  sql::TriggerState state = sql::TriggerState::origin;
  bool of_keys = false;  // ALL: to PostgreSQL foreign keys are triggers, too
  bool only = false;     // not in its partitions
};
/// ALTER TABLE ... OF, or NOT OF.
struct SetRowType {
  std::string type;  // empty: none
};
struct CommentOnConstraint {
  std::string name;
  std::string text;  // empty: none
};
/// COMMENT ON a view, a type, a routine or a schema.
struct SetComment {
  std::string text;  // empty: none
};

/// ALTER VIEW ... SET or RESET (...), or SET or DROP DEFAULT. What is nullopt stays.
struct ChangeView {
  std::optional<std::optional<bool>> barrier = {};
  std::optional<sql::ViewOptions::Check> check = {};
  std::optional<bool> invoker = {};
  std::string column = {};  // that gets another DEFAULT
  std::string value = {};   // empty: none
};

struct Definition {
  using Step = std::variant<PlainStep, PartitionBy, AddPartition, DetachPartition, AttachIndex, SwitchRowSecurity, ChangePolicy,
                            ChangeAttribute, ChangeView, RenameObject, RenameField, RenameTrigger, MoveParts, RenameSchema,
                            AlterRoutine, DeferForeignKey, AdoptIndex, ChangeDomain, AdoptDomain, SetRowType, CommentOnConstraint,
                            SwitchTrigger, SetComment>;
  std::string tag;
  std::string object;  // the table or type that the steps are about
  std::vector<Step> steps = {};
  bool if_exists = false;    // nothing happens without that object
  std::string created = {};  // the relation that it creates
  bool if_not_exists = false;
};

inline Command as_command(Definition definition) {
  return DefineCommand{std::make_shared<const Definition>(std::move(definition))};
}

}  // namespace ddb::pg
