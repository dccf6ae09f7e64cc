// What all classes that run statements work with.
#pragma once

#include "sql/execute/stepper.hpp"

namespace ddb::sql {

/// Those classes derive from it privately. Executor owns what it refers to.
struct ExecutionContext {
  Catalog& catalog_;
  SessionSettings& settings_;
  Workspace& work_;
  CurrentTransaction& txn_;
  CallStack& stack_;
  ProgressHandler& progress_;
  ChangeCounters& counters_;
  Privileges& privileges_;
  const StatementErrors& errors_;
  Preparer& preparer_;
  const Stepper& stepper_;
};

}  // namespace ddb::sql
