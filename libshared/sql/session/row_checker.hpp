// Searches stored rows for violations: of a new constraint, of foreign keys, or of the agreement between tables and indexes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sql/session/statement_runner.hpp"

namespace ddb::sql {

/// The error for a new constraint that stored rows violate.
SqlError violation_of(const AlterTable& constraint);
/// The constraint that a postponed statement adds; nullopt: none.
std::optional<AlterTable> constraint_added_by(std::string_view ddl);

class RowChecker : private SessionContext {
 public:
  RowChecker(const SessionContext& context, ReadTime& time, TransactionBlock& block, StatementRunner& runner)
      : SessionContext{context}, time_{time}, block_{block}, runner_{runner} {}

  /// Returns true if a row violates the constraint, which must be one that rows can violate.
  SqlResult<bool> finds_violation(const AlterTable& constraint, StatementOptions options = {});
  /// The same as an error.
  SqlResult<void> check(const AlterTable& constraint, StatementOptions options = {});
  /// Makes all later reads of the open transaction hold until its commit. Returns the options for a check that relies on that.
  StatementOptions hold_reads();

  /// Both PRAGMAs read one snapshot.
  Executed foreign_key_check(const ParsedStatement& s, Delivery& delivery, StatementOptions options = {});
  SqlResult<Outcome> integrity_check(const ParsedStatement& s);

 private:
  SqlResult<OwnedRows> integrity_findings(const std::string& table, size_t findings_max);

  ReadTime& time_;
  TransactionBlock& block_;
  StatementRunner& runner_;
};

}  // namespace ddb::sql
