// Statements that define relations, from their trees.
#pragma once

#include <memory>
#include <string>

#include "pg/define/statement.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// nullptr: it is EXPLAIN or MERGE. 0A000 names any other kind, so command_statement() has to be asked first.
SqlResult<std::shared_ptr<Statement>> definition_statement(const Node& root, const Reading& reading);
/// The same of a text that the grammar refuses, and which may be in SQLite's dialect. nullptr also if SQLite can take it as it is.
SqlResult<std::shared_ptr<Statement>> definition_in_dialect(const Reading& reading, const SqlError& refusal);

/// Of SELECT ... INTO; absent: the SelectStmt is a query.
const Node& into_clause(const Node& select);

/// SQLite's CREATE TRIGGER, whose condition and statements are in PostgreSQL's words. Errors have no place.
SqlResult<std::string> trigger_in_sqlite(const Reading& reading);

}  // namespace ddb::pg
