#include "pg/execute/row_calls.hpp"

#include "pg/define/refusals.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "sql/parse/parameters.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::pg {

uint64_t run_row_calls(const queries::Written& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                       const RunStep& run) {
  const queries::CallPlan& plan = *statement.calls;
  const auto run_with = [&](const sql::StatementPtr& step, std::vector<codec::Value> more, Receiver& to) {
    std::vector<sql::Parameter> all{parameters.begin(), parameters.end()};
    all.resize(statement.parameter_count);
    for (codec::Value& value : more) all.push_back({.name = {}, .value = std::move(value)});
    all.resize(sql::parameter_names(*step).size());
    return define::must(run(*Statement::of_step(step), all, to, sql::NextPart::none)).rows;
  };
  sql::SpillQueue given{MemoryUse::transaction};
  EachRow keep{[&](const std::vector<codec::Value>& row) { return given.push_row(row); }};
  run_with(plan.rows, {}, keep);

  codec::Blob results;
  EachRow pack{[&](const std::vector<codec::Value>& row) { return add_packed_row(results.bytes, row), Result<void>{}; }};
  while (!given.empty()) run_with(plan.each, define::must(given.pop_rows(1)).front(), pack);
  return run_with(plan.rest, {results}, rows);
}

}  // namespace ddb::pg
