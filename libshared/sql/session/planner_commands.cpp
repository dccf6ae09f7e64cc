#include "sql/session/planner_commands.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sql/parse/sql_error.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/statistics/statistics.hpp"

namespace ddb::sql {

namespace {

Outcome pragma_outcome(const ParsedStatement& s, std::vector<ColumnInfo> columns) {
  return {.result = {.kind = s.head.kind, .tag = s.head.tag}, .columns = std::move(columns), .rows = {}};
}

/// 'done' 0.998, 'open' 0.002
std::string shown_common_values(const Distribution& column) {
  std::vector<std::string> items;
  for (const CommonValue& one : column.common) {
    BytesView part = one.value;
    const auto value = codec::take_key_part(part, {.collation = column.collation});
    items.push_back(fmt::format("{} {:.3g}", value ? shown(*value) : "(long)", column.equal_share(one.value)));
  }
  return fmt::format("{}", fmt::join(items, ", "));
}

}  // namespace

Result<void> analyze_tables(const ParsedStatement& s, Executor& executor, Statistics& statistics) {
  if (executor.settings().is_read_only()) return {};
  const auto rights = executor.privileges().rights();
  if (!rights) return std::unexpected(rights.error());
  const auto schema = executor.transaction().present_schema();
  const std::string name = s.name(s.tokens.size() - 1);
  const bool all = s.tokens.size() == 1 || (s.tokens.size() == 2 && same_name(name, "main"));
  const Table* const named = schema->find_table(name) != nullptr ? schema->find_table(name) : schema->find_table_of_index(name);
  executor.settings().lock_limits.interrupted = false;
  for (const auto& [id, table] : schema->tables) {
    if ((!all && &table != named) || !((*rights)->everything() || (*rights)->owns(id))) continue;
    if (auto done = statistics.analyze(id, executor.settings().lock_limits.interrupted); !done) return done;
  }
  return {};
}

SqlResult<Outcome> pragma_statistics(const ParsedStatement& s, Executor& executor, Statistics& statistics) {
  if (const auto rights = executor.privileges().rights(); !rights) return std::unexpected(to_sql_error(rights.error()));
  const std::string& name = s.head.pragma.value;
  if (name.empty())
    return std::unexpected(to_sql_error({Code::usage, "no table is named", "write PRAGMA statistics(table)", {}}));
  const auto schema = executor.transaction().present_schema();
  const auto hidden = executor.privileges().hidden();
  const Table* const table = hidden && hidden->contains(to_lower(name)) ? nullptr : schema->find_table(name);
  if (table == nullptr) return std::unexpected(to_sql_error(no_such_table(name)));
  Outcome outcome =
      pragma_outcome(s, {{"name", "TEXT"}, {"rows", "INTEGER"}, {"nulls", "REAL"}, {"distinct", "INTEGER"}, {"common", "TEXT"}});
  executor.settings().lock_limits.interrupted = false;
  const auto sampled = statistics.of(*table, &executor.settings().lock_limits.interrupted);
  if (!sampled) return outcome;
  for (const Distribution& one : sampled->distributions) {
    const Column* const column = table->column(one.column);
    if ((column == nullptr && one.expression.empty()) || !executor.privileges().may_see_values(*table, one.column)) continue;
    outcome.rows.push_back({column != nullptr ? column->name : one.expression, static_cast<int64_t>(sampled->rows),
                            one.nulls == 0 ? 0 : one.null_share(), static_cast<int64_t>(one.distinct), shown_common_values(one)});
  }
  return outcome;
}

SqlResult<Outcome> pragma_mechanisms(const ParsedStatement& s, Executor& executor) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns) {
    std::vector<std::string_view> disabled;
    for (const std::string_view name : mechanism_names)
      if (!executor.workspace().uses(*find_mechanism(name))) disabled.push_back(name);
    Outcome outcome = pragma_outcome(s, {{pragma.name, ""}});
    outcome.rows.push_back({fmt::format("{}", fmt::join(disabled, ","))});
    return outcome;
  }
  Mechanisms on;
  for (const std::string& name : listed_names(to_lower(pragma.value))) {
    const auto mechanism = find_mechanism(name);
    if (!mechanism)
      return std::unexpected(to_sql_error(
          {Code::usage, "no such mechanism: " + name, fmt::format("choose from {}", fmt::join(mechanism_names, ", ")), {}}));
    on.disable(*mechanism);
  }
  executor.workspace().use_mechanisms(on);
  return pragma_outcome(s, {});
}

SqlResult<Outcome> pragma_batches(const ParsedStatement& s, Executor& executor) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns) {
    Outcome outcome = pragma_outcome(s, {{pragma.name, ""}});
    outcome.rows.push_back({std::string{batch_mode_name(executor.settings().batch_mode())}});
    return outcome;
  }
  const auto mode = find_batch_mode(pragma.value);
  if (!mode)
    return std::unexpected(to_sql_error({Code::usage, "batches cannot be " + pragma.value, "choose auto, off or force", {}}));
  executor.settings().batches = *mode;
  return pragma_outcome(s, {});
}

}  // namespace ddb::sql
