// Runs TRUNCATE: a DELETE of all rows that has a privilege and triggers of its own, and waits for the table's open writers.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sql/session/transaction_commands.hpp"

namespace ddb::sql {

class TruncateRunner : private SessionContext {
 public:
  TruncateRunner(const SessionContext& context, TransactionBlock& block, const TurnTaker& turns, StatementRunner& runner,
                 TransactionCommands& commands)
      : SessionContext{context}, block_{block}, turns_{turns}, runner_{runner}, commands_{commands} {}

  /// A deadlock with a writer closes the block.
  Executed run(const ParsedStatement& s, const StatementOptions& options);
  /// As Session::open_writers().
  Result<OpenWriters::Blockers> open_writers(const std::set<uint64_t>& tables);

 private:
  Executed delete_rows(const std::string& table, const StatementOptions& options, bool by_privilege);
  bool uses_gates() const;
  Result<void> close_gates(std::set<uint64_t> tables);
  SqlResult<void> await_writers(uint64_t table);

  TransactionBlock& block_;
  const TurnTaker& turns_;
  StatementRunner& runner_;
  TransactionCommands& commands_;
};

}  // namespace ddb::sql
