#include "sql/execute/plan.hpp"

#include <sqlite3.h>

namespace ddb::sql {

const Query* Plan::report_query() const {
  if (as<SelectPlan>() != nullptr) return &main;
  const Insertion* const rows = insertion();
  return rows != nullptr && rows->source ? &rows->source->query : nullptr;
}

bool Plan::is_busy() const { return is_running || sqlite3_stmt_busy(main.get()) != 0; }

void Plan::drop_statements() {
  main.take_statement();
  if (Search* const rows = search()) rows->load.take_statement();
  if (Insertion* const rows = insertion(); rows != nullptr && rows->source) rows->source->query.take_statement();
  if (auto* const select = as<SelectPlan>(); select != nullptr && select->totals) select->totals->probe().take_statement();
}

}  // namespace ddb::sql
