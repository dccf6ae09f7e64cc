// What statements about roles need of the cluster's metadata: new ids, and the databases that depend on a role.
//
//   metadata key   value
//   next_role      the lowest id that no transaction has drawn; Access::next_role counts only those that have committed
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "env/meta.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns an id that no role has had. Errors: of env::Meta; bad_data.
Result<uint64_t> draw_role_id(env::Meta& cluster, const Access& roles);

/// What depends on a role in one database.
struct RoleDependents {
  std::string database{};
  std::vector<std::string> objects{};  // "owner of table t"
  bool has_policies = false;
};
RoleDependents dependents_of(const Role& role, const Schema& schema, const Access& grants);

/// The same for each database that has any, as committed, except the main one and the numbers in `skipped`. It opens none of
/// them, and reads the tables only of those that mention the role. Errors: as SchemaStore::load().
Result<std::vector<RoleDependents>> stored_dependents_of(const Role& role, env::Meta& cluster, const std::set<uint64_t>& skipped);

/// 2BP01, unless there are no dependents.
Result<void> check_unused(const Role& role, const RoleDependents& dependents);

}  // namespace ddb::sql
