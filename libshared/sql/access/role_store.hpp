// What statements about roles need of the cluster's metadata: new ids, and the databases that depend on a role.
//
//   metadata key   value
//   next_role      the lowest id that no transaction has drawn; Access::next_role counts only those that have committed
//
// SE20. DROP ROLE is announced in the main database (SC12) before it reads the others, and stops their changes that have begun. Such a
//       change looks for its roles after it has read the version that it replaces, and waits for what is announced. So one of the two
//       sees the other. Otherwise both could commit, and leave an object whose owner is gone.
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
/// Without `counts_privileges`, only policies and grant options count. The rest may stay behind: the id never returns, and what
/// would run with the rights of a dropped owner is refused.
RoleDependents dependents_of(const Role& role, const Schema& schema, const Access& grants, bool counts_privileges);

struct DependentsSearch {
  std::set<uint64_t> skipped{};  // numbers of databases
  bool counts_privileges = true;
  bool fences = false;  // the role's end is announced (SE20)
};
/// The same for each database that has any, except the main one. It opens none of them, and reads the tables only of those that
/// mention the role. Errors: as SchemaStore::load().
Result<std::vector<RoleDependents>> stored_dependents_of(const Role& role, env::Meta& cluster, const DependentsSearch& search);

/// 2BP01, unless there are no dependents.
Result<void> check_unused(const Role& role, const RoleDependents& dependents);

}  // namespace ddb::sql
