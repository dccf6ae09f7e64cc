// PostgreSQL's roles, and their rights on the database itself, which pg_dump leaves out.
#pragma once

#include <set>

#include "move/catalog.hpp"

namespace ddb::move {

/// The names of ddb's roles, with that of the session.
std::set<std::string> present_roles(Connection& ddb);

/// Statements for the roles that `ddb` lacks, and for the owner and the rights of its database. A role that ddb has may serve other
/// databases, so it is not changed; if it differs, that is a finding. Where ddb cannot give exactly the same right, it gives
/// less, and that is a finding too.
std::vector<Step> role_steps(Connection& postgres, Connection& ddb, std::vector<Finding>& findings);

}  // namespace ddb::move
