// What all classes of a session work with.
#pragma once

#include "sql/execute/executor.hpp"

namespace ddb::sql {

using Executed = SqlResult<StatementResult>;

/// Those classes derive from it privately. None is thread-safe, and their calls may suspend the caller.
struct SessionContext : ExecutionContext {
  env::Kv& kv_;
  Executor& executor_;
  TransactionControl& control_;
};

}  // namespace ddb::sql
