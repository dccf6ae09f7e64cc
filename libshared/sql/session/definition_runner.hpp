// Runs CREATE, ALTER and DROP, with their privileges, their locks, and what they ask of stored rows.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "sql/session/access_commands.hpp"
#include "sql/session/table_copier.hpp"
#include "sql/session/transaction_commands.hpp"

namespace ddb::sql {

class DefinitionRunner : private SessionContext {
 public:
  DefinitionRunner(const SessionContext& context, TransactionBlock& block, TurnTaker& turns, StatementRunner& runner,
                   RowChecker& checker, AccessCommands& access, TransactionCommands& commands)
      : SessionContext{context},
        block_{block},
        turns_{turns},
        runner_{runner},
        checker_{checker},
        access_{access},
        commands_{commands},
        copier_{context, block, runner, checker} {}

  /// Checks the privileges, runs the statement, and audits it.
  Executed run(const ParsedStatement& s, std::span<const Parameter> parameters = {});
  /// Only runs it: for one that run() has postponed.
  Executed define(const ParsedStatement& s, std::span<const Parameter> parameters = {});
  /// 42501: the role may not run this definition or REINDEX.
  SqlResult<void> check_privileges(const ParsedStatement& s);
  /// The last step of REINDEX: replaces each index that is_outdated() by a new one.
  SqlResult<void> renew_indexes(const ParsedStatement& s);
  /// As Session::lock_definition().
  SqlResult<void> lock_ahead(const ParsedStatement& s);

 private:
  SqlResult<std::unique_ptr<env::KvTxn>> lock(const ParsedStatement& s);
  Result<void> give_new_sequences(const Table& was);
  Executed define_temporary(const ParsedStatement& s, std::span<const Parameter> parameters);
  SqlResult<void> renew_index(const Table& table, const Index& index);
  SqlResult<void> check_form(const ParsedStatement& s) const;
  SqlResult<void> check_beside_postponed(const ParsedStatement& s, const Table& table) const;
  Executed apply_plain(const ParsedStatement& s);
  Executed apply_with_duties(const ParsedStatement& s, const KeyDuties& duties);
  SqlResult<void> carry_out(const KeyDuties& duties);
  Executed validate(const ParsedStatement& s);
  SqlResult<void> alter(const ParsedStatement& s, const AlterTable& wanted);
  SqlResult<void> alter_alone(const ParsedStatement& s, const AlterTable& wanted);
  SqlResult<void> alter_in_block(const ParsedStatement& s, const AlterTable& wanted);
  SqlResult<void> check_again_after_commit(const AlterTable& constraint);
  SqlResult<void> postpone(const ParsedStatement& s, const std::string& table);
  bool must_wait(const ParsedStatement& s, const AlterTable& wanted) const;

  TransactionBlock& block_;
  TurnTaker& turns_;
  StatementRunner& runner_;
  RowChecker& checker_;
  AccessCommands& access_;
  TransactionCommands& commands_;
  SchemaEditor& editor_ = executor_.schema_editor();
  TableCopier copier_;
};

}  // namespace ddb::sql
