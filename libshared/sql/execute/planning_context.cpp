#include "sql/execute/planning_context.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/bind/effects.hpp"
#include "sql/bind/relation_names.hpp"
#include "sql/condition/token_conditions.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/read/long_conditions.hpp"
#include "sql/rewrite/decimal_results.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/read_names.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/tree/parameters.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

namespace {

/// True if the column holds decimals in every table that the statement names and that has such a column.
bool is_decimal_everywhere(const ParsedStatement& s, const Schema& schema, std::string_view column) {
  bool found = false;
  for (const SyntaxNode& node : s.tree().nodes()) {
    const Table* const table = node.is_relation() || node.is(NodeKind::target) ? schema.find_table(s.name(node.token)) : nullptr;
    const Column* const own = table == nullptr ? nullptr : table->find_column(column);
    if (own != nullptr && !is_decimal_column(*own)) return false;
    found = found || own != nullptr;
  }
  return found;
}

/// SQLite names a result of RETURNING by its text, in which parameters have got numbers, and the table may have its stage's name.
void name_as_written(const ParsedStatement& s, std::vector<ColumnInfo>& columns) {
  if (s.head.dml.returning.empty() || !ChangeClauses::fits(s, s.head.dml)) return;
  const SyntaxNode* const results = ChangeClauses{s, s.head.dml}.returning;
  if (results == nullptr || results->child(NodeKind::star) != nullptr || results->children.size() != columns.size()) return;
  for (size_t i = 0; i < columns.size(); ++i) {
    const SyntaxNode& result = (*results)[i];
    const bool is_named_by_text = result.token == SyntaxNode::no_token && !result[0].unwrapped().is(NodeKind::column);
    if (is_named_by_text && !columns[i].name.starts_with(s.cut(result.span)))
      columns[i].name = s.cut(result.span);  // it may end in a comment
  }
}

}  // namespace

SqlResult<Plan> PlanningContext::plan_of(const ParsedStatement& s, SqlResult<Query> query, Plan::Body body) const {
  if (!query) return std::unexpected(query.error());
  std::vector<ColumnInfo> columns;
  for (int i = 0; i < query->columns(); ++i) {
    const char* const type = sqlite3_column_decltype(query->get(), i);
    columns.push_back(
        {without_volatile_marks(strip_stage_names(sqlite3_column_name(query->get(), i))), type == nullptr ? "" : type});
  }
  name_as_written(s, columns);
  return Plan{.kind = s.head.kind,
              .tag = s.head.tag,
              .parameters = parameter_names(s),
              .columns = std::move(columns),
              .main = *std::move(query),
              .body = std::move(body),
              .effects = all_effects_of(s),
              .reads_temporary = names_temporary(s)};
}

SqlResult<Query> PlanningContext::prepare(const ParsedStatement& s, const Replacements& changes) const {
  constexpr size_t many_rows = 1000;  // nobody will read their tree
  auto query =
      s.head.dml.rows.size() > many_rows ? Query::prepare(db_, changes.text(), true) : Query::prepare(db_, changes.statement());
  if (query) return *std::move(query);
  const int offset = sqlite3_error_offset(db_);
  if (offset < 0) return std::unexpected(to_sql_error(sqlite_error(db_)));
  return std::unexpected(error_at(s, changes.written_offset(static_cast<size_t>(offset)), sqlite_error(db_)));
}

Replacements PlanningContext::for_read_tables(const ParsedStatement& s, bool numbered) const {
  Replacements changes{s};
  if (numbered) number_parameters(s, changes);
  balance_conditions(s, changes);
  VolatileCalls{db_, schema_, s}.mark_comparisons(changes);
  replace_names(s, schema_, changes, temporary_.used() && temporary_.owns({}, "sqlite_sequence"));
  temporary_.triggers().replace_names(s, changes);
  replace_not_indexed(s, schema_, changes);
  keep_row_lists_whole(s, schema_, changes, temporary_.used());
  keep_explicit_collations(s, changes);
  avoid_sqlite_bugs(s, schema_, changes, {options_.converts_values, temporary_names(temporary_), db_});
  if (has_decimals_ && !options_.tells_decimals)
    compare_as_numbers(s, [&](std::string_view column) { return is_decimal_everywhere(s, schema_, column); }, changes);
  return changes;
}

SqlResult<Query> PlanningContext::prepare_whole(const ParsedStatement& s) const {
  const Replacements changes = for_read_tables(s, false);
  // Where a hidden column is out of reach, the expression was of another table.
  if (Replacements with_tokens = changes; name_token_conditions(s, schema_, with_tokens))
    if (auto query = prepare(s, with_tokens)) return query;
  return prepare(s, changes);
}

StatementEffects PlanningContext::all_effects_of(const ParsedStatement& s) const {
  StatementEffects out = effects_of(s, schema_);
  if (names_temporary(s) && temporary_.calls_routine()) out.calls_routine = out.calls_volatile_routine = true;
  return out;
}

bool PlanningContext::names_temporary(const ParsedStatement& s) const {
  const auto is_temporary = [&](const RelationName& one) { return temporary_.owns({}, s.name(one.token)); };
  return temporary_.used() && std::ranges::any_of(relation_names(s), is_temporary);
}

IsTemporary temporary_names(const Temporary& temporary) {
  if (!temporary.used()) return {};
  return [&temporary](std::string_view name) { return temporary.owns({}, name); };
}

SqlError error_at(const ParsedStatement& s, size_t offset, Error error) {
  SqlError out = to_sql_error(std::move(error));
  out.position = position_at(s.text, offset);
  return out;
}

bool has_stable_call(const ParsedStatement& s) {
  return s.tree().may_have(
      s.all(), [&](const SyntaxNode& node) { return node.is(NodeKind::call) && s.is(node.token, stable_call_function); });
}

bool is_marked_call(const ParsedStatement& s, const SyntaxNode& node) {
  return node.is(NodeKind::call) && s.is(node.token, call_function) && node.children.size() > 1 &&
         s.name(node[1].span.first).starts_with(once_mark);
}

}  // namespace ddb::sql
