// Runs the SQLite statements of a plan.
#pragma once

#include <string_view>

#include "sql/execute/preparer.hpp"
#include "sql/execute/statement_errors.hpp"

namespace ddb::sql {

/// The memory that a copy of the value takes, in bytes.
inline size_t owned_bytes(const ValueView& value) {
  const auto* const text = std::get_if<std::string_view>(&value);
  const auto* const blob = std::get_if<codec::BlobView>(&value);
  return sizeof(Value) + (text != nullptr ? text->size() : blob != nullptr ? blob->bytes.size() : 0);
}

class Stepper {
 public:
  Stepper(Workspace& work, CallStack& stack, ProgressHandler& progress, const StatementErrors& errors)
      : work_{work}, stack_{stack}, progress_{progress}, errors_{errors} {}

  /// Binds the values of one run to one of the plan's queries.
  void bind(const Query& query, const BoundPlan& bound, size_t run = 0) const;
  /// Steps a bound query to its end, and resets it. Appends its rows to `rows`, unless that is nullptr. If these are the rows of
  /// RETURNING, they spill when they are many.
  SqlResult<void> finish(const Query& query, OwnedRows* rows = nullptr) const;
  /// Does both, for the first run.
  SqlResult<void> run(const Query& query, const BoundPlan& bound, OwnedRows* rows = nullptr) const {
    bind(query, bound);
    return finish(query, rows);
  }

 private:
  Result<void> keep_row(const Query& query, OwnedRows& rows) const;

  Workspace& work_;
  CallStack& stack_;
  ProgressHandler& progress_;
  const StatementErrors& errors_;
};

}  // namespace ddb::sql
