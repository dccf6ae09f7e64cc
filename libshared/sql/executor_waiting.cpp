// A query that waits between its rows until they are asked for.
#include <sqlite3.h>

#include "sql/executor.hpp"
#include "sql/executor_frame.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

void Executor::let_wait(const std::shared_ptr<PausingRows>& rows, std::span<const Parameter> parameters) {
  waiting_.emplace(rows, std::vector<Parameter>{parameters.begin(), parameters.end()});
}

void Executor::forget_waiting() {
  if (waits()) stop_waiting(nullptr);
  waiting_.reset();
}

void Executor::stop_waiting(const SqlError* error) {
  idle_ = false;
  waiting_->plan->main.reset();
  read_tables_->end_statement();
  const auto rows = waiting_->rows.lock();
  waiting_.reset();
  if (rows) rows->end(error);
}

SqlResult<void> Executor::go_on(bool all) {
  if (!waits()) return {};
  const auto rows = waiting_->rows.lock();
  if (!rows) return stop_waiting(nullptr), SqlResult<void>{};
  if (all) rows->take_all();
  idle_ = false;
  judged_ = {waiting_->sql, waiting_->judged_at};
  if (const auto may = still_permits(); !may) {
    judged_ = {};
    const SqlError refused = to_sql_error(may.error());
    stop_waiting(&refused);
    return std::unexpected(refused);
  }
  uint64_t given = 0;
  const auto ended = [&, plan = waiting_->plan] {  // functions of a program may run queries meanwhile
    const Restore running{running_, sqlite3_sql(plan->main.get())};
    const Restore is_running{plan->is_running, true};
    return give_rows(plan->main, *rows, given, rows.get());
  }();
  judged_ = {};
  if (ended && !*ended) return idle_ = true, SqlResult<void>{};
  stop_waiting(ended ? nullptr : &ended.error());
  return ended ? SqlResult<void>{} : std::unexpected(ended.error());
}

}  // namespace ddb::sql
