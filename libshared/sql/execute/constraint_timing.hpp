// When constraints are checked and triggers fire: with their statement, or at the commit (SET CONSTRAINTS).
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

/// Checks need an open transaction, and fail with the violation.
class ConstraintTiming : private ExecutionContext {
 public:
  /// What SET CONSTRAINTS has said in the transaction.
  struct Modes {
    bool all_immediate = false;
    bool defers_foreign_keys = false;  // those that are DEFERRABLE
    DeferredUnique::Said unique{};
    std::set<std::string> immediate_keys{};  // as ForeignKeyChecks::immediate()
  };

  explicit ConstraintTiming(const ExecutionContext& context);

  Modes modes() const {
    return {all_immediate_, work_.foreign_keys().defers(), work_.deferred_unique().said(), work_.foreign_keys().immediate()};
  }
  /// Restores them, and checks nothing.
  void set_modes(const Modes& modes);
  bool are_all_immediate() const { return all_immediate_; }
  /// SET CONSTRAINTS ALL. Call check_immediate() afterwards.
  void defer_all(bool defer);
  /// The same for one UNIQUE constraint. Any other name is made immediate as a foreign key; deferring it defers all
  /// foreign keys that are not immediate by their names. Call check_named() afterwards.
  void defer(std::string_view constraint, bool defer);

  /// Checks the deferrable constraints that are immediate now.
  SqlResult<void> check_immediate();
  /// The same, and what the foreign keys that are immediate by their names had left for the commit.
  SqlResult<void> check_named();
  /// Checks all deferred foreign keys and UNIQUE constraints. Pass an error to StatementErrors::of_check().
  Result<void> check_deferred();
  /// FK6: repeats the checks whose reads were not validated.
  Result<void> check_postponed();
  /// Fails if a key that was inserted since `mark` exists in the store.
  Result<void> check_new_keys(const WriteBuffer::Mark& mark);
  /// K18: returns a function that looks up parent rows in one request. It also checks the keys that were inserted since `mark`,
  /// unless that is nullptr, or rows have to be locked before them (K5).
  ForeignKeyChecks::FindParents parent_finder(const WriteBuffer::Mark* mark);

  /// Fires the BEFORE triggers of a change's statement.
  SqlResult<void> begin_triggers(const Plan& plan);
  /// Fires the AFTER triggers of the statement and its rows, or defers them.
  SqlResult<void> end_triggers();
  /// Fires deferred triggers within a running statement. Without `all`, only those that are immediate now.
  SqlResult<void> fire_deferred_triggers(bool all);

 private:
  bool defers(bool initially_deferred) const;
  std::vector<Bytes> unknown_keys(std::vector<Bytes> unchecked);

  bool all_immediate_ = false;
};

}  // namespace ddb::sql
