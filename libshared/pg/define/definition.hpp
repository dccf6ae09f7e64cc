// Definitions that take several steps, each of which depends on the schema as it is then: partitions, row-level security, and attributes of
// composite types. All names of relations and types are the stored ones.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/partition.hpp"
#include "sql/catalog/row_security.hpp"

namespace ddb::pg {

/// What could be a statement of its own.
struct PlainStep {
  Command command;
};
/// PARTITION BY, behind the step that creates the table.
struct PartitionBy {
  PartitionKey key;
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

struct Definition {
  using Step = std::variant<PlainStep, PartitionBy, AddPartition, DetachPartition, AttachIndex, SwitchRowSecurity, ChangePolicy,
                            ChangeAttribute>;
  std::string tag;
  std::string object;  // the table or type that the steps are about
  std::vector<Step> steps = {};
  bool if_exists = false;    // nothing happens without that object
  std::string created = {};  // the relation that it creates
  bool if_not_exists = false;
};

}  // namespace ddb::pg
