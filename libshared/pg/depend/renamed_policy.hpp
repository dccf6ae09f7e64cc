// Prints a policy for a copy of its table under another name, as ALTER TABLE ... RENAME would. ddb-backup restores such copies.
#pragma once

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::depend {

/// `renamed` has the id that the policy's table has in `stored`. An expression that cannot be bound stays as it is.
/// Errors: refused if a name in the policy would mean something else.
Result<sql::Policy> renamed_policy(const sql::Schema& stored, sql::Policy policy, const sql::Table& renamed);

}  // namespace ddb::pg::depend
