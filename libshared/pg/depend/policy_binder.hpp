// Binds the conditions of policies for the layers that lack PostgreSQL's grammar (../../sql/schema/policy_meaning.hpp).
#pragma once

#include "sql/schema/policy_meaning.hpp"

namespace ddb::pg::depend {

/// As sql::MakePolicyBinder.
sql::PolicyBinder policy_binder(const sql::Schema& stored);

}  // namespace ddb::pg::depend
