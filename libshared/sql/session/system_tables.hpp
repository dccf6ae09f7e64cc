// Changes of SQLite's own tables, as dumps and programs make them.
#pragma once

#include <optional>

#include "sql/session/statement_runner.hpp"

namespace ddb::sql {

class SystemTables : private SessionContext {
 public:
  SystemTables(const SessionContext& context, const TransactionBlock& block, StatementRunner& runner)
      : SessionContext{context}, block_{block}, runner_{runner} {}

  /// Runs an INSERT, UPDATE or DELETE; nullopt: it changes another table.
  std::optional<Executed> change(const ParsedStatement& s);
  /// Call it after each statement. It carries out what triggers have written to sqlite_sequence, and lets counters that rows have held
  /// up follow a DELETE down. The statement may have committed, so an error becomes a warning.
  void update_counters(Executed& answer) {
    if (!sequences_.written_by_triggers().empty() && !stack_.is_running()) set_written_counters(answer);
    if (!sequences_.lowered().empty() && answer && answer->kind == StatementKind::erase) lower_counters();
  }

 private:
  Executed change_sequences(const ParsedStatement& s);
  Result<void> set_back(const Table& table, SequenceTable::Counter wanted);
  void set_written_counters(Executed& answer);
  void lower_counters();

  const TransactionBlock& block_;
  StatementRunner& runner_;
  SequenceTable& sequences_ = executor_.sequence_table();
};

}  // namespace ddb::sql
