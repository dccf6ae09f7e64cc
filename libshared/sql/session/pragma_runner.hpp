// Runs the PRAGMAs that ddb has added or that need a transaction, and passes the others to pragma.hpp.
#pragma once

#include <string>

#include "sql/session/rights_pragmas.hpp"
#include "sql/session/transaction_name.hpp"

namespace ddb::sql {

class PragmaRunner : private SessionContext {
 public:
  PragmaRunner(const SessionContext& context, ReadTime& time, TransactionBlock& block, StatementRunner& runner,
               RowChecker& checker, TransactionName& name, RightsPragmas& rights)
      : SessionContext{context}, time_{time}, block_{block}, runner_{runner}, checker_{checker}, name_{name}, rights_{rights} {}
  /// Tells the catalog that the client of a migration has gone.
  ~PragmaRunner() { (void)catalog_.change_client(settings_.migration, {}); }
  PragmaRunner(const PragmaRunner&) = delete;
  PragmaRunner& operator=(const PragmaRunner&) = delete;

  Executed run(const ParsedStatement& s, Delivery& delivery, StatementOptions options = {});
  /// As Session::migration().
  Result<void> set_migration(const std::string& name);

 private:
  SqlResult<Outcome> outcome_for(const ParsedStatement& s);
  SqlResult<Outcome> as_of_system_time(const ParsedStatement& s);
  SqlResult<Outcome> seen(const ParsedStatement& s);
  SqlResult<Outcome> transaction_isolation(const ParsedStatement& s);
  SqlResult<Outcome> list_key_sequences(const ParsedStatement& s);
  SqlResult<Outcome> set_key_sequence(const ParsedStatement& s);
  SqlResult<Outcome> table_groups(const ParsedStatement& s);
  SqlResult<Outcome> move_tables(const ParsedStatement& s);

  ReadTime& time_;
  TransactionBlock& block_;
  StatementRunner& runner_;
  RowChecker& checker_;
  TransactionName& name_;
  RightsPragmas& rights_;
};

}  // namespace ddb::sql
