// SQL cannot alter a view, so it is dropped and created again. These give the statements for that, in SQLite's words.
#pragma once

#include <string>
#include <vector>

#include "pg/session/state.hpp"

namespace ddb::pg {

/// Gives a new view of the same name the triggers, the grants and the owner of this one, which may also hold a function.
std::vector<std::string> kept_by_successor(const sql::View& view, const sql::Schema& schema, const SessionState& state);
/// Whether a view may have whole rows of the relation, as in to_json(t). Its SQL lists their columns.
bool has_views_of_rows(const sql::Schema& schema, const std::string& relation);
/// After the relation has got other columns: writes those views again, as far as the role owns them.
std::vector<std::string> renewed_views_of_rows(const sql::Schema& schema, const std::string& relation, const SessionState& state);

}  // namespace ddb::pg
