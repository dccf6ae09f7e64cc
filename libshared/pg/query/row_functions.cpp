#include "pg/query/row_functions.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/records.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/table_functions.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/composite.hpp"

namespace ddb::pg::queries {

namespace {

constexpr size_t arrays_max = 60;

std::string unnested_name(size_t place) { return place == 0 ? "value" : fmt::format("value{}", place); }

/// Its columns are called by unnested_name(), and are texts. A last one numbers the rows.
std::string unnested(const std::vector<std::string>& arrays) {
  if (arrays.size() > arrays_max) stop("54011", "too many functions that return rows");
  std::vector<std::string> names;
  for (size_t i = 0; i <= arrays.size(); ++i) names.push_back(unnested_name(i));
  return fmt::format("{}({})", unnest_function(arrays.size(), names, (uint64_t{1} << arrays.size()) - 1),
                     fmt::join(arrays, ", "));
}

/// Of numerics and timestamps, which `plus` adds.
std::string counted(const Resolved& call, std::string_view plus, std::string_view order) {
  const std::string step = call.arguments.size() > 2 ? call.arguments[2].sql : "1";
  const std::string next = fmt::format("{}(value, step){}", plus, order);
  const std::string within = fmt::format(
      "CASE {2}WHEN {0} < value THEN value{1} >= stop WHEN {0} > value THEN value{1} <= stop WHEN {0} = value THEN "
      "raise_error('step size cannot equal zero', '22023') END",
      next, order,
      order.empty()
          ? ""
          : "WHEN value || stop || step GLOB '*[NI]*' THEN raise_error('a series cannot have NaN or infinity', '22023') ");
  return fmt::format(
      "(WITH RECURSIVE pg_series(value, stop, step) AS (SELECT {}, {}, {} UNION ALL SELECT {}, stop, step FROM pg_series WHERE "
      "{}) SELECT value FROM pg_series WHERE {})",
      call.arguments[0].sql, call.arguments[1].sql, step, next, within, within);
}

}  // namespace

RowFunctionWriter::RowFunctionWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      aliases_{all.aliases},
      sources_{all.sources},
      expressions_{all.expressions},
      calls_{all.calls},
      user_calls_{all.user_calls},
      volatility_{all.volatility},
      dialect_{all.dialect} {}

Rows RowFunctionWriter::rows(const Node& call, Scope& scope) {
  if (auto own = user_calls_.user_rows(call, scope, nullptr)) return *std::move(own);
  const std::string_view name = function_name(call);
  const size_t references = scope.references;
  std::vector<Value> given = calls_.arguments(call, scope);
  Rows out;
  for (size_t i = 0; name == "unnest" && given.size() > 1 && i < given.size(); ++i) {
    const Resolved one = resolve(name, {given[i]}, conversions_, call.offset());
    out.columns.push_back({"unnest", one.returned()}), out.arrays.push_back(one.arguments.front().sql);
  }
  if (!out.arrays.empty()) return out;
  Resolved resolved = resolve(name, std::move(given), conversions_, call.offset());
  for (const auto& [column, type] : resolved.signature.returns)
    out.columns.push_back({std::string{column}, resolved.returned(out.columns.size())});
  if (name != "generate_series") {
    const bool is_repeated =
        out.columns.size() > 1 && resolved.arguments.size() == 1 && volatility_.varies(resolved.arguments[0].sql);
    const std::string argument = is_repeated ? std::exchange(resolved.arguments[0].sql, "pg_given") : "";
    for (std::string_view rest = resolved.signature.sql; !rest.empty();
         rest.remove_prefix(std::min(rest.find("; "), rest.size() - 2) + 2))
      out.arrays.push_back(resolved.filled(rest.substr(0, rest.find("; "))));
    if (!is_repeated) return out;
    std::string fields;
    for (size_t i = 0; i < out.arrays.size(); ++i) append(fields, unnested_name(i));
    return {.columns = {{"", record_kind(out.columns)}},
            .arrays = {fmt::format("(SELECT pg_array_agg('', pg_record({})) FROM (SELECT {} AS pg_given LIMIT 1 OFFSET 0), {})",
                                   fields, argument, unnested(out.arrays))}};
  }
  const uint32_t type = out.columns.front().kind.type;
  for (Value& argument : resolved.arguments)
    argument = type == oid::numeric ? as_exact(std::move(argument)) : std::move(argument);
  out.series = is_integer(type)       ? resolved.filled(name)
               : type == oid::numeric ? counted(resolved, "pg_numeric_add", " COLLATE decimal")
                                      : counted(resolved, "pg_plus", "");
  out.arrays.push_back(fmt::format("(SELECT pg_array_agg('', value) FROM {})", out.series));
  if (!is_integer(type) && scope.references > references) out.series.clear();  // a subquery does not see the sources beside it
  return out;
}

Value RowFunctionWriter::row_function(const Node& call, Scope& scope) {
  if (!scope.takes_rows || scope.in_aggregate) stop("0A000", "set-returning functions are not allowed here", call.offset());
  const size_t before = scope.row_calls, windows = scope.window_calls;
  const Rows found = rows(call, scope);
  if (scope.window_calls > windows)
    unsupported("a window function within a function that returns rows", call.offset(), "compute it in a subquery");
  // A call within the arguments of another is expanded first.
  const size_t generation = scope.row_calls == before ? 0 : scope.row_generation + 1;
  ++scope.row_calls, ++scope.references;
  scope.row_generation = generation;
  if (generation == scope.row_functions.size())
    scope.row_functions.push_back({.alias = aliases_.add("pg_rows"), .series = found.series});
  RowFunctions& together = scope.row_functions.at(generation);
  Value row{.sql = "", .kind = record_kind(found.columns, false), .form = Form::whole};
  for (size_t i = 0; i < found.arrays.size(); ++i) {
    const size_t place = static_cast<size_t>(std::ranges::find(together.arrays, found.arrays[i]) - together.arrays.begin());
    if (place == together.arrays.size()) together.arrays.push_back(found.arrays[i]);
    row.parts.push_back(of_element(fmt::format("{}.{}", together.alias, unnested_name(place)), found.columns[i].kind));
  }
  return row.parts.size() == 1 ? row.parts.front() : row;
}

std::string RowFunctionWriter::join_row_functions(Scope& scope, bool has_from) {
  std::string out;
  for (const RowFunctions& together : std::exchange(scope.row_functions, {})) {
    const bool counts = together.arrays.size() == 1 && !together.series.empty();
    out += fmt::format("{}{} AS {}", has_from || !out.empty() ? " CROSS JOIN " : " FROM ",
                       counts ? together.series : unnested(together.arrays), together.alias);
  }
  return out;
}

Select RowFunctionWriter::elements(const Value& array) {
  const std::string alias = aliases_.add("pg_rows");
  return {.targets = {{"value", of_element(alias + ".value", element_kind(array.kind))}},
          .body = fmt::format(" FROM {} AS {}", unnested({array.sql}), alias)};
}

/// json_to_recordset(x) AS t(a int), json_populate_record(NULL::t, x) and their like. nullopt: it is another function.
std::optional<Source> RowFunctionWriter::json_records(const Node& call, const Node& definitions, const std::string& alias,
                                                      Scope& scope, std::string& sql) {
  const std::string_view name = call.is("FuncCall") ? function_name(call) : "";
  const bool populates = name.contains("_populate_record");
  if (!name.starts_with("json") || (!populates && !name.contains("_to_record"))) return std::nullopt;
  const std::vector<Value> given = calls_.arguments(call, scope);
  std::vector<NamedKind> fields;
  for (const Node& column : definitions)
    fields.push_back({std::string{column["colname"].text()}, conversions_.named(column["typeName"])}), column.skip();
  if (const auto of_type = populates && !given.empty() ? record_fields(context_.schema, given.front().kind) : nullptr)
    fields = *of_type;
  if (given.size() != (populates ? 2 : 1) || fields.empty())
    stop("42601", "a column definition list is required for functions returning \"record\"", call.offset());
  const Value json = conversions_.convert(given.back(), name.starts_with("jsonb") ? oid::jsonb : oid::json);
  sql = unnested({fmt::format(fmt::runtime(name.ends_with("set") ? "pg_json_elements({})" : "pg_array({})"), json.sql)});
  Source out;
  for (const auto& [field, kind] : fields) {
    const Value member{.sql = fmt::format("pg_json_get({}.value, {})", alias, sql::quote_text(field))};
    const Value text = is_json(kind.type)
                           ? called("nullif", member, oid::text, ", 'null'")
                           : called(is_array(kind.type) ? "pg_json_array_text" : "pg_json_words", member, oid::text);
    Value value = conversions_.cast(text, {.type = kind.type, .modifier = kind.modifier});
    if (populates && given.front().form != Form::null) {
      std::array both{value, record_field(context_.schema, given.front(), field)};
      value.kind = Comparisons{conversions_}.unify(both);
      value.sql = fmt::format("iif({} IS NULL, {}, {})", member.sql, both[1].sql, both[0].sql);
    }
    out.columns.push_back({field, value.level < Level::atom ? operand(value) : value.sql, value.kind});
  }
  return out;
}

From RowFunctionWriter::function_source(const Node& node, Scope& scope) {
  (void)node["lateral"], (void)node["is_rowsfrom"];
  const Node &calls = node["functions"], &first = calls.at(0).at(0);
  const bool numbered = bool{node["ordinality"]}, alone = calls.size() == 1 && !numbered;
  const std::string name{node["alias"] ? node["alias"]["aliasname"].text() : result_name(first)}, alias = aliases_.add(name);
  std::vector<std::optional<Rows>> of_users;
  const auto definitions = [&](const Node& item) { return node["coldeflist"] ? &node["coldeflist"] : &item.at(1); };
  for (const Node& item : calls) of_users.push_back(user_calls_.user_rows(item.at(0), scope, definitions(item)));
  if (auto own = calls.size() == 1 && !of_users[0] ? dialect_.sqlite_rows(node, alias, scope) : std::nullopt)
    return *std::move(own);
  std::string sql;
  if (auto records = alone && !of_users[0] ? json_records(first, *definitions(calls.at(0)), alias, scope, sql) : std::nullopt) {
    records->name = name;
    return sources_.add_source(*std::move(records), node["alias"], scope), From{fmt::format("{} AS {}", sql, alias)};
  }
  if (node["coldeflist"] && !of_users[0])
    stop("42601", "a column definition list is only allowed for functions returning \"record\"", first.offset());
  Source source{.name = name, .columns = {}};
  std::vector<std::string> arrays;
  for (const Node& item : calls) {
    const Node& call = item.at(0);
    auto& of_user = of_users[static_cast<size_t>(&item - &calls.at(0))];
    const auto known = signatures_of(call.is("FuncCall") && !of_user ? function_name(call) : "");
    Rows found;
    if (of_user || (!known.empty() && known.front().role == Role::rows)) {
      found = of_user ? *std::move(of_user) : rows(call, scope);
    } else {
      const size_t references = scope.references;
      const Value value = conversions_.resolved(expressions_.expression(call, scope));
      found = {.columns = {{"", value.kind}}, .arrays = {fmt::format("pg_array({})", as_element(value).sql)}};
      if (scope.references == references) found.series = fmt::format("(SELECT {} AS value)", value.sql);
    }
    if (alone) sql = found.series;
    for (size_t i = 0; i < found.columns.size(); ++i) {
      const auto& [own_name, kind] = found.columns[i];
      const std::string column = fmt::format("{}.{}", alias, unnested_name(arrays.size()));
      const Value value = sql.empty() ? of_element(column, kind) : Value{.sql = column, .kind = kind};
      arrays.push_back(found.arrays[i]);
      const auto fields = is_record(kind.type) ? record_fields(context_.schema, kind) : nullptr;
      const auto record = context_.resolutions != nullptr ? made_type(context_.schema, kind.type) : std::nullopt;
      if (record) context_.resolutions->types.insert(kind.type);
      for (size_t place = 0; fields && place < fields->size(); ++place) {
        const Value field = record_field(context_.schema, value, place);
        if (record) context_.resolutions->origins[field.sql] = {&node, record->name, (*fields)[place].name};
        source.columns.push_back({(*fields)[place].name, field.sql, field.kind});
      }
      const std::string label = !own_name.empty() ? own_name : calls.size() == 1 ? name : result_name(call);
      if (!fields) source.columns.push_back({label, value.sql, value.kind});
      source.scalar = !fields && !numbered && arrays.size() == 1;
    }
  }
  if (numbered)
    source.columns.push_back(
        {"ordinality", fmt::format("{}.{}", alias, unnested_name(arrays.size())), {.type = oid::int8, .nullable = false}});
  sources_.add_source(std::move(source), node["alias"], scope);
  return {fmt::format("{} AS {}", sql.empty() ? unnested(arrays) : sql, alias)};
}

}  // namespace ddb::pg::queries
