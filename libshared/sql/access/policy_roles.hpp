// The roles that policies are for.
//
// A policy is bound to the ids of its roles when it is created, and these decide whom it applies to. Its text also has their names,
// for dumps, restores and earlier releases; a transaction that renames a role prints them again. A policy from one of these
// sources goes by its names until the next change of rights in its database binds it, at the latest before such a rename.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sql/access/edits.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::sql {

/// Returns the policies that are for certain roles, not for PUBLIC.
std::vector<Policy> policies_for_roles(const Schema& schema);

/// Returns the id for each of Policy::roles: everybody for PUBLIC, and nullopt for a name that is not bound and that no role has.
std::vector<std::optional<uint64_t>> role_ids_of(const Policy& policy, const Access& grants, const Access& roles);

/// Adds the edits that bind all names which are not bound, and which a role has.
void bind_policies(const Schema& schema, const Access& grants, const Access& roles, AccessChange& out);

/// Writes the present names of their roles into the texts of all policies.
void print_policy_roles(Schema& schema, const Access& grants, const Access& roles);

}  // namespace ddb::sql
