// COPY TO STDOUT.
#pragma once

#include "pg/execute/planner.hpp"
#include "pg/protocol/output.hpp"

namespace ddb::pg {

/// May suspend the caller. Errors are thrown (define/refusals.hpp).
Tag copy_out(const Statement& statement, const CopyCommand& command, const Settings& settings, Planner& planner,
             sql::Session& session, Output& output);

}  // namespace ddb::pg
