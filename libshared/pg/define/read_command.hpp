// Statements that are neither queries nor definitions of relations, from their trees.
#pragma once

#include <memory>

#include "pg/define/statement.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// nullptr: the statement is of another kind. 0A000 names what is not supported of it.
SqlResult<std::shared_ptr<Statement>> command_statement(const Node& root, const Reading& reading);
/// The same of a text that PostgreSQL's grammar refuses: see respelled_tree(). `refusal` is the grammar's, and is returned if the text begins
/// as a command, which must not reach the SQL session behind the backend's back.
SqlResult<std::shared_ptr<Statement>> respelled_command(const Reading& reading, const SqlError& refusal);

}  // namespace ddb::pg
