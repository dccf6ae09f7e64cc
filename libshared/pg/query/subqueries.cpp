#include "pg/query/subqueries.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

namespace {

/// The type of an untyped operand to the right of `left`: the same one, unless the operator takes only others, as jsonb ? text.
Kind right_operand_kind(std::string_view symbol, const Kind& left) {
  if (is_string(left.type)) return left.type == oid::bpchar ? left : Kind{.type = oid::text};
  std::optional<Kind> other;
  for (const Signature& one : signatures_of(symbol.starts_with("!~") ? symbol.substr(1) : symbol)) {
    if (one.takes.size() != 2 || one.takes[0] != left.type) continue;
    if (one.takes[1] == left.type) return left;
    if (!other) other = Kind{.type = one.takes[1]};
  }
  return other.value_or(left);
}

}  // namespace

SubqueryWriter::SubqueryWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      queries_{all.queries},
      sources_{all.sources},
      expressions_{all.expressions},
      operators_{all.operators},
      row_functions_{all.row_functions},
      volatility_{all.volatility} {}

Value SubqueryWriter::subquery(const Node& node, Scope& scope) {
  const std::string_view kind = node["subLinkType"].text();
  const bool compares = kind == "ANY_SUBLINK" || kind == "ALL_SUBLINK";
  const std::string_view symbol = node["operName"] ? node["operName"].back().text() : "=";
  const bool moves = !is_comparison(symbol) || (node["testexpr"].is("RowExpr") && symbol != (kind == "ALL_SUBLINK" ? "<>" : "="));
  Value left = compares ? movable(node["testexpr"], scope, moves) : Value{};
  Select select = queries_.query(node["subselect"], &scope);
  // Of a query that gives one value, SQLite leaves DISTINCT out, or takes a row that OFFSET skips.
  if (select.distinct && select.limit.contains(" OFFSET ")) select = sources_.wrapped(std::move(select));
  if (kind == "EXISTS_SUBLINK") {
    sources_.edit(select,
                  [&](Value value, size_t) { return value.is_row() ? number_constant("1", oid::int4) : std::move(value); });
    return truth(fmt::format("EXISTS ({})", select.text()), Level::atom, false);
  }
  const size_t wanted = left.form == Form::row ? left.parts.size() : 1;
  if (select.targets.size() != wanted)
    stop("42601", fmt::format("subquery has too {} columns", select.targets.size() > wanted ? "many" : "few"), node.offset());
  // Releases have taken n = ANY ((SELECT an array)) as it is meant; PostgreSQL compares n with the array, and fails.
  if (compares && left.form != Form::row && is_array(select.targets.front().value.type()) && !is_array(left.type()) &&
      left.type() != oid::unknown) {
    Value array = sole_value(std::move(select));
    array.sql = fmt::format("coalesce({}, '{{NULL}}')", array.sql);
    select = row_functions_.elements(array);
  }
  if (compares) return quantified(symbol, kind == "ALL_SUBLINK", std::move(left), std::move(select), node.offset());
  if (kind == "EXPR_SUBLINK") return sole_value(std::move(select));
  const Select rows = sources_.wrapped(std::move(select));
  const Value& element = rows.targets.front().value;
  Value out{.sql = fmt::format("pg_array_of((SELECT pg_array{}_agg('', {}){}))", is_array(element.type()) ? "s" : "",
                               as_element(element).sql, rows.body),
            .kind = array_kind(element.kind)};
  return out.kind.nullable = false, out;
}

/// SQLite takes the first of several rows, where PostgreSQL fails. That stays so if ORDER BY says which is the first.
Value SubqueryWriter::sole_value(Select select) {
  sources_.edit(select, [&](Value value, size_t) {
    return conversions_.resolved(value.type() == oid::unknown ? conversions_.convert(value, oid::text) : value);
  });
  Kind kind = select.targets.front().value.kind;
  kind.nullable = true, kind.table = 0;
  if (select.single || context_.view || context_.is_stored() || (!select.order.empty() && select.limit.empty()))
    return {.sql = fmt::format("({})", select.text()), .kind = kind};
  if (!select.is_editable() || !select.limit.empty() || select.aggregates || select.windows || !select.targets.front().is_own)
    select = sources_.wrapped(std::move(select));
  Value& value = select.targets.front().value;
  value = called("pg_sole", value, kind.type);
  return {.sql = fmt::format("({})", select.text()), .kind = kind};
}

/// An expression whose SQL is put into a subquery, where an aggregate or a window call would become that subquery's.
Value SubqueryWriter::movable(const Node& node, Scope& scope, bool moves) {
  const size_t aggregates = scope.aggregates, windows = scope.window_calls;
  Value value = expressions_.expression(node, scope);
  if (moves && scope.window_calls > windows)
    unsupported("a window function in this ANY or ALL", node.offset(), "compute it in a subquery");
  if (moves && scope.aggregates > aggregates) scope.needs_groups = true;
  return value;
}

Value SubqueryWriter::any_of_array(const Node& node, Scope& scope) {
  const std::string_view symbol = node["name"].back().text();
  const bool all = node["kind"].text() == "AEXPR_OP_ALL", is_in = symbol == (all ? "<>" : "=");
  const Node& right = node["rexpr"];
  Value left = movable(node["lexpr"], scope, !is_comparison(symbol));
  const auto each = [&](std::vector<Value> items) {
    if (is_in && !items.empty()) return operators_.among(std::move(left), std::move(items), all);
    for (Value& item : items) item = operators_.apply(symbol, left, std::move(item), node.offset());
    return connected(items, all ? Level::ands : Level::ors);
  };
  if (right.is("A_ArrayExpr") && right["elements"] && !right["elements"].at(0).is("A_ArrayExpr")) {
    std::vector<Value> items = expressions_.expressions(right["elements"], scope);
    // Literals without a type would be texts, which no other type can be compared with.
    const bool typed = std::ranges::any_of(items, [](const Value& item) { return item.type() != oid::unknown; });
    const uint32_t type = Comparisons{conversions_}.common(items).type;
    for (Value& item : items) item = typed ? conversions_.convert(std::move(item), type) : std::move(item);
    if (!is_array(type) && (is_in || !volatility_.varies(left.sql))) return each(std::move(items));
  }
  Value array = movable(right, scope, true);
  if (left.is_row()) left = checked(std::move(left));                                    // it is compared with whole elements
  const bool without_case = left.type() == oid::citext && array.type() == oid::unknown;  // it has no arrays of its own
  if (array.type() == oid::unknown) {
    if (left.type() == oid::unknown) left = conversions_.convert(std::move(left), oid::text);
    array = conversions_.convert(std::move(array), array_kind(right_operand_kind(symbol, left.kind)).type);
  }
  if (is_string(array.type()) || array.type() == dynamic)
    array = conversions_.convert(std::move(array), array_kind(left.kind).type);
  if (!is_array(array.type())) stop("42809", "op ANY/ALL (array) requires array on right side", node.offset());
  const uint32_t element = type_of(array.type()).element;
  if (is_in && is_string(element) && is_integer(left.type())) left = conversions_.convert(std::move(left), oid::text);  // TY3
  // The array may differ for each row, and no index can help: to look through it is faster than a subquery.
  const bool by_text = (is_integer(left.type()) && is_integer(element)) ||
                       (element == oid::text && (left.type() == oid::text || left.form == Form::untyped));
  if (is_in && by_text && left.form != Form::column && array.form == Form::column) {
    const Value found = truth(fmt::format("pg_any({}, {})", checked(left).sql, array.sql), Level::atom);
    return all ? negated(found) : found;
  }
  if (array.kind.nullable) array.sql = fmt::format("coalesce({}, '{{NULL}}')", array.sql);
  Select rows = row_functions_.elements(array);
  if (without_case) sources_.edit(rows, [&](Value value, size_t) { return conversions_.convert(std::move(value), oid::citext); });
  return quantified(symbol, all, std::move(left), std::move(rows), node.offset());
}

Value SubqueryWriter::quantified(std::string_view symbol, bool all, Value left, Select select, size_t offset) {
  if (symbol == (all ? "<>" : "=")) {
    sources_.edit(select, [&](Value value, size_t) { return conversions_.resolved(std::move(value)); });
    std::vector<Value> lefts = left.form == Form::row ? std::move(left.parts) : std::vector{std::move(left)};
    const std::vector<Value> given = lefts;
    sources_.edit(select, [&](Value value, size_t place) {
      return Comparisons{conversions_}.compare(lefts[place] = given[place], value, true), value;
    });
    const std::string sides = lefts.size() == 1 ? operand(lefts.front(), Level::bits) : fmt::format("({})", listed(lefts));
    return truth(fmt::format("{} {}IN ({})", sides, all ? "NOT " : "", select.text()), Level::equality);
  }
  const Select rows = sources_.wrapped(std::move(select));
  Value each = rows.targets.front().value;
  if (is_comparison(symbol) && left.form != Form::row) {
    // Only the least and the greatest count, which SQLite computes once if they do not depend on the row.
    const auto against = [&](std::string_view extreme) {
      Value bound{.sql = fmt::format("(SELECT {}({}){})", extreme, ordered(each).sql, rows.body), .kind = each.kind};
      bound.kind.table = 0;
      return operators_.apply(symbol, left, std::move(bound), offset);
    };
    const Value test = symbol == "=" || symbol == "<>"
                           ? connected(std::array{against("min"), against("max")}, all ? Level::ands : Level::ors)
                           : against(symbol.starts_with('>') == all ? "max" : "min");
    return truth(fmt::format("pg_quantified({:d}, {}, (SELECT max({} IS NULL){}))", all, test.sql, each.sql, rows.body),
                 Level::atom);
  }
  if (left.form == Form::row) {
    each = {.sql = "", .form = Form::row};
    for (const Target& target : rows.targets) each.parts.push_back(target.value);
  }
  const Value test = conversions_.condition(operators_.apply(symbol, std::move(left), std::move(each), offset));
  return truth(fmt::format("(SELECT pg_quantified({:d}, {}(holds), max(holds IS NULL)) FROM (SELECT {} AS holds{}))", all,
                           all ? "min" : "max", test.sql, rows.body),
               Level::atom);
}

}  // namespace ddb::pg::queries
