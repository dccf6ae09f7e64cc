#include "pg/query/operators.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

Value infix(const Value& left, std::string_view symbol, const Value& right, Level level) {
  return truth(fmt::format("{} {} {}", operand(left, Level::bits), symbol, operand(right, Level::bits)), level,
               left.kind.nullable || right.kind.nullable);
}

/// For its value SQLite computes all operands of AND and OR. But an earlier one may guard a call that would fail or write.
Value short_circuited(std::span<const Value> operands, Level level) {
  constexpr size_t guards_max = 12, bytes_max = 4096;  // SQLite's parser takes 100 levels, and an operand may be written twice
  const auto is_guarded = [](const Value& one) { return one.sql.contains("pg_") && one.sql.size() <= bytes_max; };
  const size_t first = static_cast<size_t>(std::ranges::find_if(operands.subspan(1), is_guarded) - operands.begin());
  if (first == operands.size() || operands.size() - first > guards_max) return connected(operands, level);
  const bool goes_on = level == Level::ands;
  Value out = connected(operands.first(first), level);
  for (const Value& next : operands.subspan(first)) {
    const std::string unknown =
        out.kind.nullable ? " ELSE " + connected(std::array{next, truth("NULL", Level::atom)}, level).sql : "";
    out = truth(fmt::format("CASE {} WHEN {:d} THEN {:d} WHEN {:d} THEN {}{} END", negated(out).sql, goes_on, !goes_on, !goes_on,
                            negated(negated(next)).sql, unknown),
                Level::atom, out.kind.nullable || next.kind.nullable);
  }
  return out;
}

}  // namespace

bool is_comparison(std::string_view symbol) {
  return symbol == "=" || symbol == "<>" || symbol == "<" || symbol == ">" || symbol == "<=" || symbol == ">=";
}

OperatorWriter::OperatorWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      queries_{all.queries},
      sources_{all.sources},
      expressions_{all.expressions},
      subqueries_{all.subqueries},
      calls_{all.calls},
      dialect_{all.dialect} {}

Value OperatorWriter::operation(const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  if (kind == "AEXPR_OP_ANY" || kind == "AEXPR_OP_ALL") return subqueries_.any_of_array(node, scope);
  if (kind == "AEXPR_LIKE" || kind == "AEXPR_ILIKE") return like(node, scope);
  if (kind.contains("BETWEEN")) return between(node, scope);
  if (kind == "AEXPR_NULLIF") return null_if(node, scope);
  if (!node["lexpr"])
    return resolve(symbol, {expressions_.expression(node["rexpr"], scope)}, conversions_, node.offset()).value();
  Value left = expressions_.expression(node["lexpr"], scope);
  if (kind == "AEXPR_IN") return among(std::move(left), expressions_.expressions(node["rexpr"], scope), symbol == "<>");
  if (left.form == Form::row && node["rexpr"]["subLinkType"].text() == "EXPR_SUBLINK") {
    Select select = sources_.wrapped(queries_.query(node["rexpr"]["subselect"], &scope));
    Value right{.sql = "", .form = Form::row};
    for (const Target& target : select.targets)
      right.parts.push_back(called("pg_sole", target.value, target.value.type())), right.parts.back().kind = target.value.kind;
    Comparisons{conversions_}.compare(left, right, symbol == "=" || symbol == "<>");
    right = {.sql = fmt::format("(SELECT {}{})", right.sql.substr(1, right.sql.size() - 2), select.body)};
    return infix(left, kind == "AEXPR_OP" ? symbol : kind == "AEXPR_DISTINCT" ? "IS NOT" : "IS", right, Level::equality);
  }
  Value right = expressions_.expression(node["rexpr"], scope);
  if (!kind.ends_with("DISTINCT")) return apply(symbol, std::move(left), std::move(right), node.offset());
  if (left.form == Form::null) std::swap(left, right);
  if (right.form == Form::null) left = conversions_.resolved(std::move(left));
  else Comparisons{conversions_}.compare(left, right, true);
  Value out = infix(left, kind == "AEXPR_DISTINCT" ? "IS NOT" : "IS", right, Level::equality);
  return out.kind.nullable = false, out;
}

Value OperatorWriter::apply(std::string_view symbol, Value left, Value right, size_t offset) {
  const bool equality = symbol == "=" || symbol == "<>";
  if (is_comparison(symbol)) {
    if (left.type() != oid::unknown) left.offset = offset;
    if (symbol == "=") return equal(std::move(left), std::move(right));
    Comparisons{conversions_}.compare(left, right, equality);
    return infix(left, symbol, right, equality ? Level::equality : Level::order);
  }
  const bool is_byte_order = symbol == "~<~" || symbol == "~<=~" || symbol == "~>~" || symbol == "~>=~";
  if (is_byte_order && left.form == Form::row && right.form == Form::row) {
    for (Value* const row : {&left, &right}) {
      for (Value& part : row->parts) {
        if (part.type() != oid::unknown && !is_string(part.type()))
          stop("42883", fmt::format("operator does not exist: {0} {1} {0}", words_of(part.type()), symbol), offset);
        part = collated(conversions_.convert(std::move(part), oid::text), "BINARY");
        part.kind.collation.clear();
      }
    }
    return apply(symbol.substr(1, symbol.size() - 2), std::move(left), std::move(right), offset);
  }
  if (symbol.starts_with("!~")) return negated(apply(symbol.substr(1), std::move(left), std::move(right), offset));
  // ddb-pg(7) promises these types for a parameter, where PostgreSQL takes the other side's or finds several.
  if ((symbol == "+" || symbol == "-") && right.form == Form::parameter && right.type() == oid::unknown && is_time(left.type()))
    right = conversions_.convert(std::move(right), left.type() == oid::date ? oid::int4 : oid::interval);
  // PostgreSQL finds these literals malformed. Releases have taken them.
  for (const auto& [array, item] : {std::pair{&left, &right}, std::pair{&right, &left}})
    if (symbol == "||" && item->form == Form::untyped && is_array(array->type()) && !item->said.contains('{'))
      *item = conversions_.convert(std::move(*item), element_kind(array->kind).type);
  if (symbol == "-" && is_time(left.type()) && right.form == Form::untyped && !is_named_moment(right.said) &&
      !take_value(right.said, left.type(), Format::text) && interval_of(right.said))
    right = conversions_.convert(std::move(right), oid::interval);
  if ((symbol == "+" || symbol == "-") && left.form == Form::untyped && right.type() == oid::interval && !interval_of(left.said))
    left = conversions_.convert(std::move(left), oid::timestamp);
  if (symbol == "#=") return calls_.populated(std::move(left), std::move(right));
  if (symbol == "@@@") symbol = "@@";
  std::vector<Value> both;
  both.push_back(std::move(left)), both.push_back(std::move(right));
  return resolve(symbol, std::move(both), conversions_, offset).value();
}

/// An index of a citext finds the values that begin with the same ASCII characters.
Value OperatorWriter::equal(Value left, Value right) {
  std::vector<Value> all;
  for (const auto& [column, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
    if (!Comparisons{conversions_}.has_index_without_case(*column)) continue;
    if (other->type() == oid::unknown) *other = conversions_.convert(std::move(*other), oid::citext);
    if (other->type() == oid::citext && other->form != Form::computed)
      all.push_back(truth(fmt::format("{0} BETWEEN pg_citext_bound({1}, 0) AND pg_citext_bound({1}, 1)", column->sql, other->sql),
                          Level::equality));
  }
  Comparisons{conversions_}.compare(left, right, true);
  all.push_back(infix(left, "=", right, Level::equality));
  return connected(all, Level::ands);
}

Value OperatorWriter::logic(const Node& node, Scope& scope) {
  const bool is_tested = expressions_.is_tested(node) || context_.is_stored();
  std::vector<Value> conditions;
  for (const Node& one : node["args"])
    conditions.push_back(is_tested ? expressions_.condition(one, scope)
                                   : conversions_.condition(expressions_.expression(one, scope)));
  const std::string_view what = node["boolop"].text();
  if (what == "NOT_EXPR") return negated(conditions.front());
  const Level level = what == "AND_EXPR" ? Level::ands : Level::ors;
  return is_tested ? connected(conditions, level) : short_circuited(conditions, level);
}

Value OperatorWriter::null_test(const Node& node, Scope& scope) {
  const bool filled = node["nulltesttype"].text() == "IS_NOT_NULL";
  const auto test = [&](Value value) {
    return truth(fmt::format("{} IS {}NULL", operand(checked(std::move(value)), Level::bits), filled ? "NOT " : ""),
                 Level::equality, false);
  };
  Value value = expressions_.expression(node["arg"], scope);
  if (!value.is_row() && is_record(value.type()))
    return truth(fmt::format("pg_record_is({}, {:d})", value.sql, filled), Level::atom, false);
  if (!value.is_row()) return test(std::move(value));
  for (Value& part : value.parts) part = test(std::move(part));
  return connected(value.parts, Level::ands);
}

Value OperatorWriter::truth_test(const Node& node, Scope& scope) {
  std::string test{node["booltesttype"].text()};  // IS_NOT_TRUE
  std::ranges::replace(test, '_', ' ');
  if (test.ends_with("UNKNOWN")) test.replace(test.rfind(' ') + 1, test.npos, "NULL");
  return truth(fmt::format("{} {}", operand(expressions_.condition(node["arg"], scope), Level::bits), test), Level::equality,
               false);
}

Value OperatorWriter::like(const Node& node, Scope& scope) {
  const std::string_view symbol = node["name"].back().text();
  const Node& right = node["rexpr"];
  const bool escapes = right.is("FuncCall") && function_name(right) == "like_escape";
  std::vector<Value> both{expressions_.expression(node["lexpr"], scope),
                          expressions_.expression(escapes ? right["args"].at(0) : right, scope)};
  const bool is_column = both[0].form == Form::column && is_string(both[0].type()) && both[0].type() != oid::bpchar &&
                         both[0].type() != oid::citext && both[0].kind.collation.empty();
  Resolved resolved = resolve(symbol.substr(symbol.find('~')), std::move(both), conversions_, node.offset());
  if (escapes) {
    Value escape = expressions_.expression(right["args"].at(1), scope);
    resolved.arguments.push_back(escape.type() == oid::bytea ? called("CAST", escape, oid::text, " AS text")
                                                             : conversions_.convert(std::move(escape), oid::text));
  }
  Value matches = resolved.value();
  const Value &text = resolved.arguments[0], &pattern = resolved.arguments[1];
  if (symbol.starts_with('!')) return negated(matches);
  const std::string start =
      symbol == "~~" && is_column && pattern.form == Form::constant && !escapes ? like_start(pattern.said) : "";
  if (start.empty()) return matches;
  // An index can find these.
  return connected(std::array{matches, infix(text, ">=", text_constant(start), Level::order),
                              infix(text, "<", text_constant(behind(start)), Level::order)},
                   Level::ands);
}

std::optional<Value> OperatorWriter::compare_each(const Value& left, std::vector<Value>& others, bool equality) {
  std::optional<Value> shared;
  std::vector<Value> prepared = others;
  for (Value& other : prepared) {
    Value own = left;
    Comparisons{conversions_}.compare(own, other, equality);
    if (shared && shared->sql != own.sql) return std::nullopt;
    if (!shared) shared = std::move(own);
  }
  others = std::move(prepared);
  return shared;
}

Value OperatorWriter::between(const Node& node, Scope& scope) {
  if (auto match = dialect_.sqlite_match(node, scope)) return *std::move(match);
  const std::string_view kind = node["kind"].text();
  const Value value = expressions_.expression(node["lexpr"], scope);
  const std::vector<Value> bounds = expressions_.expressions(node["rexpr"], scope);
  const auto within = [&](const Value& low, const Value& high) {
    std::vector<Value> both{low, high};
    if (const auto shared = compare_each(value, both, false))
      return truth(fmt::format("{} BETWEEN {} AND {}", operand(*shared, Level::bits), operand(both[0], Level::bits),
                               operand(both[1], Level::bits)),
                   Level::equality);
    return connected(std::array{apply(">=", value, low, node.offset()), apply("<=", value, high, node.offset())}, Level::ands);
  };
  Value out = within(bounds[0], bounds[1]);
  if (kind.ends_with("_SYM")) out = connected(std::array{out, within(bounds[1], bounds[0])}, Level::ors);
  return kind.contains("_NOT_") ? negated(out) : out;
}

Value OperatorWriter::among(Value left, std::vector<Value> items, bool negate) {
  const auto has_number = [](const Value& value) { return is_number(value.type()); };
  // 1 IN ('1.0', 2.5): literals get the type that all share.
  const bool mixed =
      !context_.is_loose() && (has_number(left) || left.type() == oid::unknown) && std::ranges::any_of(items, has_number);
  uint32_t shared_number = left.type();
  for (const Value& item : items)
    shared_number = mixed ? shared_type(shared_number, item.type()).value_or(shared_number) : shared_number;
  if (left.type() == oid::unknown) left = conversions_.convert(std::move(left), Comparisons{conversions_}.common(items).type);
  for (Value& item : items)
    if (mixed && (item.form == Form::untyped || (item.form == Form::constant && shared_number == oid::float4)))
      item = conversions_.convert(std::move(item), shared_number);
  // So do citexts: beside a text, case counts for the whole list. Columns are no part of that list.
  const auto is_listed_text = [](const Value& item) {
    return item.form != Form::column && (item.type() == oid::text || item.type() == oid::varchar);
  };
  if (left.type() == oid::citext && std::ranges::any_of(items, is_listed_text))
    for (Value& item : items)
      if (item.form != Form::column) item = conversions_.convert(std::move(item), oid::text);
  for (Value& item : items) {  // SQLite ignores the affinities of a list
    item.kind.is_copy = true;
    for (Value& part : item.parts) part.kind.is_copy = true;
  }
  constexpr size_t lookups_max = 100;  // SQLite's expressions are not much deeper
  const bool each = Comparisons{conversions_}.has_index_without_case(left) && items.size() <= lookups_max;
  if (const auto shared = each ? std::nullopt : compare_each(left, items, true))
    return truth(fmt::format("{} {}IN ({}{})", operand(*shared, Level::bits), negate ? "NOT " : "",
                             left.form == Form::row ? "VALUES " : "", listed(items)),
                 Level::equality);
  for (Value& item : items) item = apply("=", left, std::move(item), left.offset);
  return negate ? negated(connected(items, Level::ors)) : connected(items, Level::ors);
}

/// Its result is the first value, as its comparison has converted it.
Value OperatorWriter::null_if(const Node& node, Scope& scope) {
  Value first = expressions_.expression(node["lexpr"], scope), second = expressions_.expression(node["rexpr"], scope);
  const bool keeps_type = (is_integer(first.type()) && is_integer(second.type())) || first.type() == dynamic ||
                          is_real(first.type()) || is_time(first.type());
  const uint32_t type = shared_type(first.type(), second.type()).value_or(first.type());
  if (type == oid::unknown || first.type() == oid::varchar) first = conversions_.convert(std::move(first), oid::text);
  else if (!keeps_type) first = conversions_.convert(first, is_real(type) && first.type() != oid::unknown ? oid::float8 : type);
  first = conversions_.resolved(std::move(first));
  Value left = first, right = second;
  left.kind.is_copy = right.kind.is_copy = true;  // arguments of a function have no affinity
  Comparisons{conversions_}.compare(left, right, true);
  const bool same_value = left.sql == first.sql || left.sql == ordered(first).sql;
  Value out{.sql = same_value ? fmt::format("nullif({}, {})", left.sql, right.sql)
                              : fmt::format("CASE WHEN {} THEN NULL ELSE {} END", infix(left, "=", right, Level::equality).sql,
                                            first.sql),
            .kind = first.kind};
  out.kind.nullable = true, out.kind.table = 0;
  return out;
}

}  // namespace ddb::pg::queries
