// The queries of a connection that the program has not stepped to their end. A session runs one statement at a time, so the query that waits
// there makes way when the program runs another statement:
//
//   waits --it may be endless, and can be repeated--> moved: waits in a session of its own, at the same snapshot
//   waits --otherwise-------------------------------> complete: its other rows are in its Answer, up to a bound if it may be endless
//
// Either way its rows are those of its first step, whatever the connection changes later, which is one of the outcomes that SQLite allows.
// If the program reads past that bound in the same transaction, the query runs again and goes on there, and then sees these changes.
#pragma once

#include <memory>
#include <vector>

#include "sqlite/open_query.hpp"

namespace ddb::sqlite {

class Connection;
class ConnectionSeat;
class PatientRunner;
class ProgramTransaction;
struct Statement;

/// Of one connection, under its mutex.
class OpenQueries {
 public:
  OpenQueries(Connection& connection, ConnectionSeat& seat, ProgramTransaction& transaction, PatientRunner& runner)
      : connection_{connection}, seat_{seat}, transaction_{transaction}, runner_{runner} {}

  /// True if the query or one of its views may call a function or a module of the program.
  bool may_call_program(std::string_view sql) const;
  /// Before a statement runs: lets it give its rows in batches, if it can. `answer` must stay until its end().
  void offer(const Statement& statement, Answer& answer) const;
  /// The program asks for this row, which `answer` has afterwards if there is one.
  sql::SqlResult<void> advance(Answer& answer, size_t row);
  void end(Answer& answer);

  // With the loop lock:
  /// Before the session does anything else.
  void free_session();
  /// The process ends.
  void end_all();

 private:
  bool move_aside(OpenQuery& query);
  void stop(OpenQuery& query);
  void forget_ended();

  Connection& connection_;
  ConnectionSeat& seat_;  // has the query that waits in the session
  const ProgramTransaction& transaction_;
  PatientRunner& runner_;
  std::vector<std::shared_ptr<OpenQuery>> moved_;
  std::vector<std::shared_ptr<OpenQuery>> cut_;  // at their bound in the open transaction, and can run again
};

}  // namespace ddb::sqlite
