// Has a session's temporary views follow renamed columns of stored tables. The session that renames one cannot reach the views of others.
#pragma once

#include "pg/session/schema_view.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// Call it between statements. 42501: the present role may not replace such a view, and the `next` statement may use it.
SqlResult<void> follow_renamed_columns(SchemaView& schemas, sql::Session& session, const Zone& zone, std::string_view next);

}  // namespace ddb::pg
