// Changes that the module of a virtual table makes to its shadow tables, while a trigger changes that table (sqlite/README.md).
#include <sqlite3.h>

#include "sql/executor.hpp"
#include "sql/executor_frame.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

bool Executor::changes_shadow_table(const ParsedStatement& s) const {
  const Table* const table = total_before_ && !s.head.dml.target.empty() ? schema_->find_table(s.head.dml.table) : nullptr;
  return table != nullptr && stages_.is_shadow_table(table->id);
}

/// It is a part of the run that has fired the trigger, as the trigger's own statements are.
SqlResult<StatementResult> Executor::change_shadow_table(std::string_view sql, std::span<const Parameter> parameters) {
  const Aside aside{*this};
  const Restore nested{now_.is_nested, true};
  auto made = this->plan(sql);
  const auto ready = made ? bind_plan(*std::move(made), parameters) : std::unexpected(made.error());
  if (!ready) return std::unexpected(ready.error());
  const Bound& bound = *ready;
  const Plan& plan = *bound.plan;
  read_tables_->expect_outer_joins(true);
  read_tables_->expect_other_values(true);
  const int64_t inserted = sqlite3_last_insert_rowid(db_.get());
  const Stages::Pass pass = stages_.set_pass(Stages::Pass::paging);
  auto done = plan.load ? load(bound) : SqlResult<void>{};
  stages_.set_pass(Stages::Pass::real);
  if (done) {
    bind_run(plan.main, bound, 0);
    done = step_to_end(plan.main, nullptr);
  }
  stages_.set_pass(pass);
  StatementResult result{plan.kind, plan.tag, 0, sqlite3_changes64(db_.get()), stages_.last_insert_rowid()};
  sqlite3_set_last_insert_rowid(db_.get(), inserted);
  if (!done) return std::unexpected(done.error());
  return result;
}

}  // namespace ddb::sql
