// Has a session's temporary views follow renamed columns of stored tables. The session that renames one cannot reach the views of others.
#pragma once

#include "pg/session/schema_view.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// Call it between statements. A view that cannot follow stays as it is.
SqlResult<void> follow_renamed_columns(SchemaView& schemas, sql::Session& session, const Zone& zone);

}  // namespace ddb::pg
