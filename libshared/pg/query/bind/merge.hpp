// MERGE. MergePlan of ../tree/steps.hpp shows what becomes of it.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

/// Returns the query that chooses the actions, and fills `merge`. Leaves the parts of its WITH in Binder::commons.
Select bind_merge(Binder& binder, const Node& node, Merge& merge);

}  // namespace ddb::pg::queries
