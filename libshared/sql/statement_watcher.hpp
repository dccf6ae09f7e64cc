// Hears what a session runs, for the lists of sessions.
#pragma once

#include <string_view>

namespace ddb::sql {

/// It is not told of statements that functions and triggers run. Its methods must not suspend the caller.
class StatementWatcher {
 public:
  virtual ~StatementWatcher() = default;

  /// `sql` is empty when a suspended query goes on.
  virtual void begin_statement(std::string_view sql) = 0;
  virtual void end_statement() = 0;
};

}  // namespace ddb::sql
