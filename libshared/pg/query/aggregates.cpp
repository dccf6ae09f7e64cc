#include "pg/query/aggregates.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg::queries {

namespace {

// WindowDef.frameOptions
constexpr int64_t frame_given = 0x1, frame_range = 0x2, frame_rows = 0x4, from_first = 0x20, to_last = 0x100,
                  from_current = 0x200, to_current = 0x400, from_preceding = 0x800, to_preceding = 0x1000, without_row = 0x8000,
                  without_group = 0x10000, without_ties = 0x20000;

/// SQLite counts a RANGE in numbers, and whole ones are exact: millionths of a numeric, or of a second.
constexpr int64_t range_units = 1'000'000;

Value range_key(Value key) {
  if (key.type() == oid::numeric) key.sql = called("pg_frame_key", key, oid::numeric).sql, key.level = Level::atom;
  if (is_time(key.type())) key = called("pg_extract", {.sql = "'epoch', " + key.sql, .kind = key.kind}, oid::numeric);
  if (key.type() != oid::numeric) return key;
  return as_number(called("pg_numeric_multiply", key, oid::numeric, fmt::format(", {}", range_units)));
}

}  // namespace

AggregateWriter::AggregateWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      selects_{all.selects},
      expressions_{all.expressions},
      calls_{all.calls},
      user_calls_{all.user_calls},
      volatility_{all.volatility} {}

Value AggregateWriter::aggregate(const Node& node, Scope& scope) {
  if (node["over"]) return ++scope.window_calls, aggregate_call(node, scope);
  if (scope.in_aggregate) stop("42803", "aggregate function calls cannot be nested", node.offset());
  std::vector<size_t> before;
  for (Scope* level = &scope; level != nullptr; level = level->outer) before.push_back(level->references);
  scope.in_aggregate = true;
  Value value = aggregate_call(node, scope);
  scope.in_aggregate = false;
  // It belongs to the innermost query whose columns it reads.
  Scope* owner = &scope;
  for (size_t i = 0; owner != nullptr && owner->references == before[i]; ++i) owner = owner->outer;
  if (owner == nullptr) owner = &scope;
  ++owner->aggregates;
  if (owner->grouping) owner->grouping->note_aggregate(node);
  if (owner == &scope) return scope.groups ? scope.groups->lift(value) : value;
  owner->needs_groups = true;
  if (!owner->groups) return value;
  owner->in_aggregate = true;
  value = aggregate_call(node, *owner);
  owner->in_aggregate = false;
  return owner->groups->lift(value);
}

Value AggregateWriter::aggregate_call(const Node& node, Scope& scope) {
  if (auto own = user_calls_.user_aggregate(node, scope)) return *std::move(own);
  const std::string_view name = function_name(node);
  const bool distinct = bool{node["agg_distinct"]}, within = bool{node["agg_within_group"]};
  std::vector<Value> given = calls_.arguments(node, scope);
  std::vector<SortKey> keys = selects_.sort_keys(node["agg_order"], scope, nullptr);
  if (within && (name.ends_with("rank") || name == "cume_dist"))
    unsupported(fmt::format("{}() WITHIN GROUP", name), node.offset(), "count the rows that come before the value");
  if (within != (name.starts_with("percentile_") || name == "mode"))
    stop("42809", fmt::format("WITHIN GROUP does not go with {}", name), node.offset());
  if (within) given.push_back(keys.front().value);
  for (Value& argument : given) {  // one that is also a key is passed twice
    if (!name.ends_with("_agg") || node["over"] || scope.row_calls > 0 || !volatility_.varies(argument.sql)) continue;
    const auto same = std::ranges::find(keys, argument.sql, [](const SortKey& key) { return key.value.sql; });
    if (distinct || same != keys.end()) scope.once += volatility_.computed_once(std::array{&argument});
    if (same != keys.end()) same->value = argument;
  }
  for (size_t i = 0; distinct && i < given.size(); ++i) keys.push_back({conversions_.resolved(given[i])});
  const Kind first = given.empty() ? Kind{} : given.front().kind;
  // These functions take numbers of any scale, which the result gets at the end.
  const bool adds_column =
      (name == "sum" || name == "avg") && first.type == oid::numeric && !first.exact && given.front().form == Form::column;
  const bool averages_integers = name == "avg" && is_integer(first.type) && given.front().form == Form::column && !distinct &&
                                 !context_.view && !context_.is_stored();
  if (adds_column) given.front().kind.modifier = -1;
  Resolved resolved = resolve(name, std::move(given), conversions_, node.offset());
  std::vector<Value>& arguments = resolved.arguments;
  std::string function{resolved.signature.sql}, list;
  if (resolved.signature.role == Role::window && !node["over"])
    stop("42809", fmt::format("window function {} requires an OVER clause", name), node.offset());
  if ((name == "min" || name == "max") && is_record(first.type))
    stop("42883", fmt::format("function {}({}) does not exist", name, words_of(first.type)), node.offset());
  if ((name == "lag" || name == "lead") && arguments.size() == 3) {
    std::array both{arguments[0], arguments[2]};
    const Kind kind = Comparisons{conversions_}.unify(both);
    arguments[0] = both[0], arguments[0].kind = kind, arguments[2] = both[1];
  }
  // SQLite's lag() finds no row behind the present one. Its lead() looks both ways.
  if (name == "lag" && arguments.size() > 1 && (arguments[1].form != Form::constant || arguments[1].said.starts_with('-')))
    function = "lead", arguments[1].sql = "-" + operand(arguments[1]);
  if (node["over"] && (function == "pg_real_sum" || function == "pg_real_avg")) function += "_over";
  // SQLite 3.40 ignores the FILTER of a moving min() or max().
  const bool filters_argument = node["over"] && node["agg_filter"] && (function == "min" || function == "max");
  if (filters_argument)
    arguments.front() = {
        .sql = fmt::format("iif({}, {}, NULL)", expressions_.condition(node["agg_filter"], scope).sql, arguments.front().sql),
        .kind = arguments.front().kind};
  if (function == "pg_string_agg" && keys.empty() && context_.view) function = "group_concat";    // which other clients have
  if (function == "pg_integer_sum" && (context_.view || context_.is_stored())) function = "sum";  // they expect a number
  if (function.ends_with("_agg")) {
    // SQLite cannot sort for an aggregate: see function/functions_sorted.cpp.
    const bool structured = name == "json_agg" && (is_record(first.type) || is_array(first.type));
    const std::string how = sorted_as(fmt::format("{}{}", distinct ? "D" : "", structured ? "n" : ""), keys);
    if (function == "pg_pick_agg") std::swap(arguments[0], arguments[1]);
    list = fmt::format("{}, {}", how, listed(arguments));
    for (const SortKey& key : keys) append(list, conversions_.resolved(key.value).sql);
  } else {
    if (!arguments.empty() && (distinct || name == "min" || name == "max"))
      arguments.front() = ordered(Comparisons{conversions_}.in_one_form(std::move(arguments.front())));
    list = node["agg_star"] ? "*"
                            : fmt::format("{}{}{}", distinct ? "DISTINCT " : "", listed(arguments),
                                          within && keys.front().descending ? ", 1" : "");
  }
  const std::string clauses =
      filters_argument ? fmt::format(" OVER ({})", window(node["over"], scope)) : filter_and_window(node, scope);
  Value out = resolved.result(fmt::format("{}({}){}", function, list, clauses));
  // Nodes can compute these two.
  if (averages_integers && clauses.empty()) out.sql = fmt::format("pg_numeric_divide(pg_integer_sum({0}), count({0}))", list);
  out.kind.nullable = name != "count" && name != "row_number" && !name.ends_with("rank");
  if (function == "sum") out.kind.exact = false;
  if (out.type() == oid::varchar)
    out.kind = {.type = name == "min" || name == "max" ? oid::text : oid::varchar, .collation = out.kind.collation};
  if (out.type() == oid::jsonb && function.ends_with("_agg")) return called("pg_jsonb", out, oid::jsonb);
  if (adds_column && name == "sum" && first.modifier >= 4)
    return called("pg_numeric", out, oid::numeric, fmt::format(", {}", (first.modifier - 4) & 0x7ff));
  if (is_real(out.type()) && (name.starts_with("stddev") || name.starts_with("var") || out.type() == oid::float4))
    return called(fmt::format("pg_{}", type_of(out.type()).name), out, out.type());
  return out;
}

std::string AggregateWriter::sorted_as(std::string how, const std::vector<SortKey>& keys) {
  for (const SortKey& key : keys) how += key.nulls_first ? (key.descending ? '-' : '<') : key.descending ? '>' : '+';
  for (const SortKey& key : keys) how += "|" + sql::unquote(order_of(key.value.kind));
  return sql::quote_text(how);
}

std::string AggregateWriter::filter_and_window(const Node& call, Scope& scope) {
  std::string out;
  if (const Node& filter = call["agg_filter"]) out = fmt::format(" FILTER (WHERE {})", expressions_.condition(filter, scope).sql);
  if (const Node& over = call["over"]) out += fmt::format(" OVER ({})", window(over, scope));
  return out;
}

/// Named windows are written out.
std::string AggregateWriter::window(const Node& definition, Scope& scope) {
  const auto named = [&](const Node& name) -> const Node& {
    for (const Node& one : scope.windows == nullptr ? name["none"] : *scope.windows)
      if (one["name"].text() == name.text()) return one;
    stop("42704", fmt::format("window \"{}\" does not exist", name.text()), definition.offset());
  };
  const Node& own = definition["name"] ? (definition.skip(), named(definition["name"])) : definition;
  const auto clause = [&](std::string_view member) -> const Node& {
    const Node* level = &own;
    for (size_t steps = 0;
         !(*level)[member] && (*level)["refname"] && steps <= (scope.windows == nullptr ? 0 : scope.windows->size()); ++steps)
      level = &named((*level)["refname"]);
    return (*level)[member];
  };
  (void)own["refname"];
  std::string out;
  for (const Node& key : clause("partitionClause"))
    append(out, ordered(conversions_.resolved(expressions_.expression(key, scope))).sql);
  if (!out.empty()) out.insert(0, "PARTITION BY ");
  std::vector<SortKey> keys = selects_.sort_keys(clause("orderClause"), scope, nullptr);
  const std::string extent = frame(own, keys, scope);
  return fmt::format("{}{}{}", out, selects_.sorting(keys), extent);
}

std::string AggregateWriter::frame(const Node& definition, std::vector<SortKey>& keys, Scope& scope) {
  const int64_t options = definition["frameOptions"].number();
  if ((options & frame_given) == 0) return {};
  const bool by_range = (options & frame_range) != 0 && (definition["startOffset"] || definition["endOffset"]);
  if (by_range && keys.size() != 1)
    stop("42P20", "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column", definition.offset());
  const auto edge = [&](std::string_view member, int64_t preceding) {
    const Value offset = expressions_.expression(definition[member], scope);
    const char* const side = (options & preceding) != 0 ? " PRECEDING" : " FOLLOWING";
    if (by_range) return range_offset(offset, keys.front().value.kind) + side;
    const bool is_parameter = offset.form == Form::parameter;
    return operand(as_number(is_parameter ? conversions_.convert(offset, oid::int8)
                                          : conversions_.cast(offset, {.type = oid::int8}))) +
           side;
  };
  const std::string start = (options & from_first) != 0     ? "UNBOUNDED PRECEDING"
                            : (options & from_current) != 0 ? "CURRENT ROW"
                                                            : edge("startOffset", from_preceding);
  const std::string end = (options & to_last) != 0      ? "UNBOUNDED FOLLOWING"
                          : (options & to_current) != 0 ? "CURRENT ROW"
                                                        : edge("endOffset", to_preceding);
  if (by_range) keys.front().value = range_key(conversions_.resolved(std::move(keys.front().value)));
  const char* const without = (options & without_row) != 0     ? " EXCLUDE CURRENT ROW"
                              : (options & without_group) != 0 ? " EXCLUDE GROUP"
                              : (options & without_ties) != 0  ? " EXCLUDE TIES"
                                                               : "";
  const char* const unit = (options & frame_range) != 0 ? "RANGE" : (options & frame_rows) != 0 ? "ROWS" : "GROUPS";
  return fmt::format(" {} BETWEEN {} AND {}{}", unit, start, end, without);
}

std::string AggregateWriter::range_offset(const Value& offset, const Kind& key) {
  const uint32_t type = is_time(key.type) ? oid::interval : is_integer(key.type) ? oid::int8 : key.type;
  const Value given = conversions_.convert(offset, type), &number = is_integer(offset.type()) ? offset : given;
  if (given.sql == "9e999") unsupported("an infinite offset of a RANGE", offset.offset, "write UNBOUNDED");
  if (is_integer(key.type) || is_real(key.type) || key.type == dynamic) return operand(checked(given));
  // SQLite takes only operators and parameters there.
  if (key.type == oid::numeric && given.form != Form::constant && !number.sql.contains("pg_"))
    return fmt::format("{} * {}", operand(number), range_units);
  if (given.form != Form::constant || (key.type != oid::numeric && !is_time(key.type)))
    unsupported("this offset of a RANGE", offset.offset, "write a constant");
  if (key.type == oid::numeric) return Decimal::of(given.said)->times(Decimal{range_units}).text();
  constexpr int64_t day = 86'400 * range_units;
  const Interval length = *interval_of(given.said);
  const bool days_differ = key.type == oid::timestamptz && context_.zone.offset(9000 * day) != context_.zone.offset(9180 * day);
  if (length.months != 0 || (length.days != 0 && days_differ))
    unsupported("a RANGE of months, or of days in a time zone with summer time,", offset.offset, "give it in hours");
  return std::to_string(length.days * day + length.microseconds);
}

}  // namespace ddb::pg::queries
