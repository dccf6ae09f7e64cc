// Parse, Bind, Describe, Execute and Close.
#pragma once

#include "pg/execute/runner.hpp"
#include "pg/execute/shared_statements.hpp"
#include "pg/protocol/copy_in.hpp"
#include "pg/protocol/portals.hpp"

namespace ddb::pg {

/// Converts the values of a Bind, which has one for each of the statement's parameter types.
SqlResult<std::vector<sql::Parameter>> parameters_of(const Bind& message, const Statement& statement, const SessionState& state);

struct ExtendedQueryUses {
  SessionState& state_;
  SqlConnection& connection_;
  PreparedStatements& prepared_;
  Planner& planner_;
  SharedStatements& shared_;
  Runner& runner_;
  Portals& portals_;
  CopyIn& copy_;
  Output& output_;
};

/// Each call appends its answer to the output, unless it fails. Of one client; not thread-safe; calls may suspend the caller.
class ExtendedQuery : private ExtendedQueryUses {
 public:
  explicit ExtendedQuery(const ExtendedQueryUses& uses) : ExtendedQueryUses{uses} {}

  SqlResult<void> parse(const Parse& message);
  SqlResult<void> bind(Bind& message);
  /// `next`: the message behind it; nullptr: none has come yet.
  SqlResult<void> describe(const Describe& message, const Message* next);
  SqlResult<void> close(const Close& message);
  /// `alone`: Sync follows (TB2).
  SqlResult<void> execute(const Execute& message, bool alone);

 private:
  void tell_fields(Statement& statement, const std::vector<Field>& fields);
  SqlResult<void> continue_portal(Portal& portal, uint64_t rows_max);
};

}  // namespace ddb::pg
