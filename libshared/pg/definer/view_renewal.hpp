// CREATE OR REPLACE drops a view or a function, and creates it again.
#pragma once

#include <string>
#include <vector>

#include "pg/session/state.hpp"

namespace ddb::pg {

/// Gives a new view of the same name the triggers, the grants and the owner of this one, which may also hold a function.
std::vector<std::string> kept_by_successor(const sql::View& view, const sql::Schema& schema, const SessionState& state);

}  // namespace ddb::pg
