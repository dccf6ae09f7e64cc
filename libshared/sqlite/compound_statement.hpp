// A statement about a module's table is many statements for the session, and one for the program.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "sqlite/patient_runner.hpp"

namespace ddb::sqlite {

class Connection;

struct CompoundStatementUses {
  Connection& connection_;
  ProgramTransaction& transaction_;
  TransactionLocks& locks_;
  PatientRunner& runner_;
};

/// One call of Connection::run_as_one(). Under SQLite's mutex of the connection, and without the loop lock.
class CompoundStatement : private CompoundStatementUses {
 public:
  CompoundStatement(const CompoundStatementUses& uses, bool writes) : CompoundStatementUses{uses}, writes_{writes} {}

  using Ran = sql::SqlResult<sql::StatementResult>;

  /// Call it once.
  Ran run(const std::function<Ran()>& body);

 private:
  sql::SqlResult<void> begin(Duration wait);
  Ran end(Ran result);
  void take_back();
  Ran control(std::string_view sql);

  const bool writes_;
  bool alone_ = false;  // it has a transaction of its own
  size_t steps_ = 0;    // of the transaction before it
};

}  // namespace ddb::sqlite
