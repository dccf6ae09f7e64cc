// COPY TO STDOUT.
#pragma once

#include "pg/execute/performer.hpp"
#include "pg/execute/planner.hpp"
#include "pg/protocol/output.hpp"

namespace ddb::pg {

/// May suspend the caller. Errors are thrown (define/refusals.hpp). `alone`: as for Executor.
Tag copy_out(const CopyCommand& command, const Settings& settings, Planner& planner, Performer& performer, sql::Session& session,
             Output& output, bool alone);

}  // namespace ddb::pg
