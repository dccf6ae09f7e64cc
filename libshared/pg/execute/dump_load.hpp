// Lets a PostgreSQL client load the output of ddb-dump.
//
// Such a dump is in SQLite's dialect, and has facts in comments. PostgreSQL's grammar accepts most of it with another meaning: a CHECK would
// lose its NOT VALID, and an identity column would refuse its stored values. So a dump that has marks names its dialect behind its BEGIN,
// and until the end of that transaction its statements run as they stand, as they do for ddb-route.
#pragma once

#include <memory>
#include <string_view>

#include "pg/catalog/settings.hpp"
#include "pg/define/statement.hpp"

namespace ddb::pg {

/// Call it for each PRAGMA within a transaction block.
SqlResult<void> follow_dump_dialect(std::string_view pragma, Settings& settings);

/// True if the open transaction loads such a dump.
bool loads_dump(const Settings& settings);

/// Returns a definition or a change of rows as it stands, but for the conversions of a typed table; nullptr: it is another statement, which is read as usual.
std::shared_ptr<Statement> statement_of_dump(std::string_view text, const sql::Schema& schema);

}  // namespace ddb::pg
