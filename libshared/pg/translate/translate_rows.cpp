// Functions that return rows where PostgreSQL takes them and SQLite does not: SELECT unnest(a), generate_series(date, date, interval).
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/translate/translator.hpp"
#include "pg/query/unnest.hpp"

namespace ddb::pg {

namespace {

constexpr size_t nested_rows_max = 5;  // each one within another is translated anew

constexpr std::string_view moments_open = "(WITH RECURSIVE pg_written(first, last, step) AS (SELECT ";
constexpr std::string_view moments_close =
    "), pg_bounds(first, last, step) AS (SELECT pg_moment(first, last), pg_moment(last, first), step FROM pg_written), pg_moments(value) AS ("
    "SELECT first FROM pg_bounds WHERE iif(pg_plus(first, step) < first, first >= last, first <= last) UNION ALL "
    "SELECT pg_plus(value, step) FROM pg_moments, pg_bounds WHERE iif(pg_plus(value, step) < value, pg_plus(value, step) >= last, pg_plus(value, step) <= last)) "
    "SELECT value FROM pg_moments)";

/// Their elements are pg_value0, pg_value1 and so on, counted by pg_number.
std::string side_by_side(const std::vector<std::string>& arrays, uint64_t texts) {
  std::vector<std::string> columns;
  for (size_t i = 0; i < arrays.size(); ++i) columns.push_back("pg_value" + std::to_string(i));
  columns.emplace_back("pg_number");
  return fmt::format("{}({})", unnest_function(arrays.size(), columns, texts), fmt::join(arrays, ", "));
}

}  // namespace

/// The expression of tokens [first, end), translated for itself.
SqlResult<std::string> Translator::translated(size_t first, size_t end) {
  if (nested_ >= nested_rows_max) return refuse("54001", "functions that return rows are nested too deeply");
  if (first >= end) return std::string{};
  Translator inner{text_.substr(tokens_[first].offset, tokens_[end - 1].end() - tokens_[first].offset), schema_};
  inner.nested_ = nested_ + 1;
  inner.tables_ = tables();
  auto edits = inner.run();
  if (!edits) return std::unexpected(edits.error());
  parameter_types_.merge(inner.parameter_types_);
  exact_parameters_.merge(inner.exact_parameters_);
  return edits->apply();
}

/// Whether the generate_series( at token i counts dates, not numbers.
bool Translator::counts_moments(size_t i) const {
  const size_t close = match(i + 1);
  const size_t second = operand_end(i + 2) + 1;
  const size_t third = operand_end(second) + 1;
  return is_moment(i + 2) || (second < close && is_moment(second)) || (third < close && is_interval(third));
}

/// The parenthesis of the query within another, to which the SELECT at token i belongs, if that stands for a value; last(): it does not.
size_t Translator::value_around(size_t i) const {
  static constexpr std::array<std::string_view, 14> others{"IN",      "EXISTS", "ARRAY",     "ANY",   "ALL",  "SOME",         "AS",
                                                           "LATERAL", "UNION",  "INTERSECT", "EXCEPT", "INTO", "MATERIALIZED", "EXPLAIN"};
  size_t open = i;
  do {
    if (open == 0) return last();
    open = symbol(open - 1, ")") ? match(open - 1) : open - 1;
  } while (!symbol(open, "("));
  const size_t found = open;
  while (open > 0 && symbol(open - 1, "(")) --open;
  const bool inserts = is(0, "INSERT") && (is(open - 2, "INTO") || (symbol(open - 1, ")") && is(match(open - 1) - 2, "INTO")));
  const bool rows = open == 0 || inserts || is_source(open) || std::ranges::any_of(others, [&](auto word) { return is(open - 1, word); });
  return rows ? last() : found;
}

/// SELECT unnest(a), unnest(b) FROM t becomes SELECT pg_rows.pg_value0 AS unnest, pg_rows.pg_value1 AS unnest FROM t, pg_unnest(a, b) AS pg_rows:
/// side by side, NULL where one is longer. No column of t is called so.
SqlResult<size_t> Translator::row_functions(size_t i) {
  if (!is(i, "SELECT")) return 0;
  static constexpr std::array<std::string_view, 14> clauses{"FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "OFFSET", "FETCH",
                                                            "UNION", "EXCEPT", "INTERSECT", "WINDOW", "RETURNING", "ON"};
  const auto ends = [&](size_t at) {
    return at >= last() || symbol(at, ")") || tokens_[at].kind == sql::TokenKind::semicolon ||
           (std::ranges::any_of(clauses, [&](std::string_view word) { return is(at, word); }) && !(is(at, "FROM") && is(at - 1, "DISTINCT")));
  };
  std::vector<size_t> calls;
  size_t end = i + 1;
  for (; !ends(end); ++end) {
    if (!symbol(end, "(") || match(end) == last()) continue;
    if (named(end + 3, "_pg_expandarray") && symbol(match(end) + 1, ".")) calls.push_back(end + 3);
    if (named(end - 1, "_pg_expandarray") || is(end - 1, "UNNEST") || is(end - 1, "GENERATE_SERIES") || is(end - 1, "GENERATE_SUBSCRIPTS")) calls.push_back(end - 1);
    end = match(end);
  }
  std::vector<std::string> arrays;
  std::string numbers;  // that are counted, by generate_series()
  uint64_t texts = 0;
  for (const size_t call : calls) {
    const size_t close = match(call + 1);
    const bool series = is(call, "GENERATE_SERIES");
    const bool subscripts = is(call, "GENERATE_SUBSCRIPTS");
    // information_schema._pg_expandarray(a) and (information_schema._pg_expandarray(a)).n
    const bool expands = named(call, "_pg_expandarray");
    const bool part = expands && symbol(close + 1, ")") && symbol(close + 2, ".");
    const size_t first = expands ? call - (part ? 3 : 2) : call;
    const size_t behind = part ? close + 4 : close + 1;
    const auto arguments = translated(call + 2, subscripts ? operand_end(call + 2) : close);
    if (!arguments) return std::unexpected(arguments.error());
    const auto known = static_cast<size_t>(std::ranges::find(arrays, *arguments) - arrays.begin());
    if (series) {
      const std::string counted = counts_moments(call) ? std::string{moments_open} + *arguments + std::string{moments_close} : "generate_series(" + *arguments + ")";
      if (numbers.empty()) numbers = counted;
      if (numbers != counted) arrays.push_back(counted);  // more than there is one source for
    } else if (known == arrays.size()) {
      arrays.push_back(*arguments);
    }
    if (const auto found = texts_.find(call); found != texts_.end()) texts |= (found->second & 1) << std::min<size_t>(known, 63);
    if (!numbers.empty() && !arrays.empty()) return refuse("0A000", "several functions that return rows are not supported here", "call them in FROM");
    const bool alone = (symbol(first - 1, ",") || is(first - 1, "SELECT")) && (symbol(behind, ",") || ends(behind));
    const std::string value = subscripts                      ? "pg_number - ((" + *arguments + ") NOT LIKE '{%')"
                              : part && named(close + 3, "n") ? "pg_number"
                              : series                        ? "value"
                                                              : "pg_value" + std::to_string(known);
    const bool named = std::ranges::any_of(typed_around_, [&](const auto& one) { return one.last == behind && one.close.starts_with(" AS "); });
    replace(first, behind, "pg_rows." + value + (alone && !named ? " AS " + sql::to_lower(at(call)) : ""));
  }
  if (calls.empty()) return 0;
  const bool joins = is(end, "FROM");
  // Behind the others: SQLite takes no ON whose tables come later.
  if (joins) ++end;
  while (joins && (!ends(end) || (is(end, "ON") && !is(end + 1, "CONFLICT")))) end = symbol(end, "(") && match(end) != last() ? match(end) + 1 : end + 1;
  const size_t value = value_around(i);
  surround(i, end, "", (joins ? ", " : " FROM ") + (numbers.empty() ? side_by_side(arrays, texts) : numbers) + " AS pg_rows");
  if (value < last())
    surround(value + 1, match(value), "WITH pg_sole_rows(value) AS (", ") SELECT pg_sole(value) FROM pg_sole_rows");  // SQLite takes the first of several
  return 1;
}

/// What names a source behind token i; i: nothing does.
size_t Translator::alias_of(size_t i) const {
  static constexpr std::array<std::string_view, 10> clauses{"CROSS", "INNER", "LEFT", "NATURAL", "GROUP", "ORDER", "UNION", "EXCEPT", "INTERSECT", "USING"};
  const size_t alias = is(i + 1, "AS") ? i + 2 : i + 1;
  const bool found = is_name(alias) && ends_operand(alias) && std::ranges::none_of(clauses, [&](std::string_view word) { return is(alias, word); });
  return found ? alias : i;
}

/// FROM unnest(a, b) WITH ORDINALITY AS t(x, y, n), where not all of that needs to be there.
size_t Translator::unnested(size_t i) {
  const size_t close = match(i + 1);
  size_t arrays = 1;
  for (size_t at = i + 2; at < close; ++at) {
    if (symbol(at, ",")) ++arrays;
    if ((symbol(at, "(") || symbol(at, "[")) && match(at) != last()) at = match(at);
  }
  const bool numbered = is(close + 1, "WITH") && is(close + 2, "ORDINALITY");
  const size_t end = numbered ? close + 2 : close;
  const size_t alias = alias_of(end);
  std::vector<std::string> columns;
  if (alias > end && symbol(alias + 1, "(") && match(alias + 1) != last()) {
    for (size_t name = alias + 2; name < match(alias + 1); name += 2) columns.push_back(sql::unquote(at(name)));
    replace(alias + 1, match(alias + 1) + 1, "");
  }
  if (columns.empty()) columns.push_back(alias > end && arrays == 1 ? sql::unquote(at(alias)) : "unnest");
  while (columns.size() < arrays) columns.push_back("unnest" + std::string(columns.size(), ' '));  // a table has each name once
  if (numbered && columns.size() == arrays) columns.emplace_back("ordinality");
  const auto texts = texts_.find(i);
  replace(i, i + 1, unnest_function(arrays, columns, texts == texts_.end() ? 0 : texts->second));
  if (numbered) remove(close + 1, close + 3);
  if (alias == end) insert_behind(close, " AS \"unnest\"");
  return 1;
}

/// FROM generate_series(1, 5) AS n and FROM unnest(a) n: their one column has the alias for its name, unless it has one of its own, AS s(n).
size_t Translator::table_function(size_t i) {
  if (is(i, "LATERAL") && begins_source(i) && ((is_name(i + 1) && symbol(i + 2, "(")) || named(i + 1, "pg_catalog"))) return remove(i, i + 1), 1;
  const bool unnest = is(i, "UNNEST");
  if ((!unnest && !is(i, "GENERATE_SERIES")) || !symbol(i + 1, "(") || match(i + 1) == last()) return 0;
  if (!begins_source(i)) return 0;
  if (unnest) return unnested(i);
  const size_t close = match(i + 1);
  const size_t alias = alias_of(close);
  const bool named = alias > close && symbol(alias + 1, "(") && match(alias + 1) == alias + 3;
  const std::string name = alias > close ? std::string{at(named ? alias + 2 : alias)} : sql::to_lower(at(i));
  if (named) replace(alias + 1, alias + 4, "");
  insert_before(i, "(SELECT value AS " + name + " FROM ");
  if (counts_moments(i)) {
    replace(i, i + 2, std::string{moments_open});
    replace(close, close + 1, std::string{moments_close} + ")" + (alias > close ? "" : " AS " + name));
    return 2;
  }
  insert_behind(close, std::string{")"} + (alias > close ? "" : " AS " + name));
  return 1;
}

}  // namespace ddb::pg
