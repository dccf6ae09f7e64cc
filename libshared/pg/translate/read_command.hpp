// Statements that are neither queries nor definitions of relations, from their trees.
#pragma once

#include <memory>

#include "pg/translate/prepared.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// nullptr: the statement is of another kind.
SqlResult<std::shared_ptr<Statement>> command_statement(const Node& root, const Reading& reading);

}  // namespace ddb::pg
