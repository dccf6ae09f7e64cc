#include "pg/query/volatility.hpp"

#include "pg/parse/scan.hpp"
#include "pg/query/table_functions.hpp"
#include "pg/query/writers.hpp"
#include "sql/parse/function_traits.hpp"

namespace ddb::pg::queries {

namespace {

bool has_built_in_effect(std::string_view sql) { return sql::volatility_of_calls(sql) == sql::Volatility::effects; }

bool has_built_in_draw(std::string_view sql) { return sql::volatility_of_calls(sql) != sql::Volatility::stable; }

/// Functions are VOLATILE unless they say otherwise, and most only read. Nobody can tell how often those run.
bool writes_or_draws(const Callee& callee) {
  static constexpr std::array<std::string_view, 11> verbs{"insert", "update",  "delete",  "truncate", "create", "alter",
                                                          "drop",   "refresh", "execute", "notify",   "lock"};
  return std::ranges::any_of(scan(callee.body), [&](const sql::Token& token) {
    if (token.kind != sql::TokenKind::word) return false;
    const std::string word = sql::to_lower(std::string_view{callee.body}.substr(token.offset, token.size));
    return std::ranges::count(verbs, word) > 0 || sql::volatility_of(word) != sql::Volatility::stable;
  });
}

/// Clients of other protocols run it too, and have no table functions.
bool is_portable(const Context& context) { return context.view || context.is_stored(); }

/// SQLite neither merges such a query into another one, nor copies conditions into it.
void add_fence(Select& select) {
  if (select.limit.empty()) select.limit = " LIMIT -1";
  if (!select.limit.contains(" OFFSET ")) select.limit += " OFFSET 0";
}

}  // namespace

bool draws(std::string_view sql) { return sql.contains("pg_call(") || has_built_in_draw(sql); }

VolatilityGuard::VolatilityGuard(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      aliases_{all.aliases},
      selects_{all.selects},
      sources_{all.sources},
      returning_{all.returning},
      user_calls_{all.user_calls} {}

bool VolatilityGuard::has_varying_call(const Node& node, bool in_subqueries) const {
  if (node.is("FuncCall")) {
    if (sql::volatility_of(node["funcname"].back().text()) != sql::Volatility::stable) return true;
    for (Callee& callee : context_.routines ? context_.routines(node["funcname"]) : std::vector<Callee>{})
      if (callee.volatility == 'v' && std::ranges::any_of(user_calls_.with_callees(std::move(callee)), writes_or_draws))
        return true;
  }
  return std::ranges::any_of(node, [&](const Node& part) {
    return (in_subqueries || part.member() != "subselect") && has_varying_call(part, in_subqueries);
  });
}

bool VolatilityGuard::has_effects(std::string_view sql) const {
  return has_built_in_effect(sql) || (calls_vary_ && sql.contains("pg_call("));
}

bool VolatilityGuard::varies(std::string_view sql) const { return has_built_in_draw(sql) || has_effects(sql); }

/// No index is used for a condition with a unary plus. One without columns has to name some, or SQLite tests it before the join.
Value VolatilityGuard::for_each_row(Value condition, const Node& node, const Scope& scope) const {
  if (context_.is_stored() || node.is("BoolExpr") || !varies(condition.sql) || !has_varying_call(node, false)) return condition;
  std::string columns;
  if (scope.has_join && !scope.groups && !returning_.is_active() && !scope.is_read_by(condition.sql))
    for (const Source& source : std::span{scope.sources}.subspan(scope.first_visible))
      if (!source.columns.empty() && !source.name.empty()) append(columns, source.columns.front().sql);
  return truth(columns.empty() ? "+" + operand(condition) : fmt::format("+iif(1, {}, coalesce({}, 0))", condition.sql, columns),
               Level::sign, condition.kind.nullable);
}

/// A table function gets its arguments once for each row of the sources before it. The triggers of SQLite's cannot have it.
std::string VolatilityGuard::computed_once(std::span<Value* const> values) {
  if (values.empty() || context_.is_stored()) return {};
  const std::string alias = aliases_.add("pg_once");
  std::vector<std::string> names;
  std::string list;
  for (Value* const value : values) {
    const Value given = conversions_.resolved(*value);
    append(list, given.sql);
    names.push_back(fmt::format("c{}", names.size()));
    *value = {.sql = fmt::format("{}.{}", alias, names.back()), .kind = given.kind, .form = Form::column};
    value->kind.is_copy = true;
  }
  return fmt::format(" CROSS JOIN {}(pg_one_row({})) AS {}", lateral_function(names), list, alias);
}

/// Conditions on other columns still reach the tables, as in PostgreSQL. But a join would compute the results again for each of its rows.
Select VolatilityGuard::with_settled_results(Select select, bool is_joined) {
  const bool is_plain = select.shape == Select::Shape::plain;
  std::vector<size_t> places;
  for (size_t i = 0; i < select.targets.size(); ++i)
    if (varies(is_plain ? checked(select.targets[i].value).sql : select.body)) places.push_back(i);
  if (places.empty() || select.is_open()) return select;
  if (select.shape == Select::Shape::values) select = sources_.wrapped(std::move(select));
  if (is_joined || is_portable(context_) || !is_plain || select.has_own_clauses()) return add_fence(select), select;
  select = sources_.wrapped(std::move(select));
  std::vector<Value*> values;
  for (const size_t place : places) values.push_back(&select.targets[place].value);
  select.body += computed_once(values);
  return select;
}

/// `stored`: how SQL names the view. Its SQL does not tell which columns vary, so all that are computed are taken to.
std::string VolatilityGuard::with_settled_columns(const sql::View& view, std::string stored, bool is_joined) {
  if (!draws(view.sql)) return stored;
  const auto tree = context_.query_of_view(view);
  if (!tree || !has_varying_call(tree->root(), true)) return stored;
  const std::string alias = aliases_.add("pg_view");
  Select rows{.body = fmt::format(" FROM {} AS {}", stored, alias)};
  for (const auto& [name, kind] : context_.columns_of_view(view))
    rows.targets.push_back({name, {.sql = fmt::format("{}.{}", alias, sql_name(name)), .kind = kind, .form = Form::column}});
  std::vector<Value*> computed;
  for (Target& target : rows.targets)
    if (target.value.kind.table == 0) computed.push_back(&target.value);
  if (computed.empty()) return stored;
  if (is_joined || is_portable(context_)) add_fence(rows);
  else rows.body += computed_once(computed);
  return fmt::format("({})", rows.text());
}

void VolatilityGuard::sort_before_results(const Node& node, Select& select, std::vector<SortKey> keys, Scope& scope) {
  Select rows{.body = std::move(select.body)};
  for (size_t i = 0; i < scope.groups->columns.size(); ++i)
    rows.targets.push_back({fmt::format("c{}", i), scope.groups->column(i)});
  for (SortKey& key : keys) key.target = SIZE_MAX;
  selects_.sort(rows, std::move(keys), scope.outer);
  selects_.limit(node, rows, scope.outer);
  add_fence(rows);
  select.body = fmt::format(" FROM ({}) AS {}", rows.text(), scope.groups->alias);
  select.single = select.single || rows.single, select.is_cut = true;
}

}  // namespace ddb::pg::queries
