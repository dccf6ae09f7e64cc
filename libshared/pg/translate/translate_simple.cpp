// PostgreSQL's constructs that it has simpler words for itself: DISTINCT ON is a window, a function in FROM a query. One step rewrites one
// of them; the result is PostgreSQL's still, and is looked at again.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/translate/plpgsql.hpp"
#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/type/array.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// Functions that return rows, as unnest() of others that return arrays; `columns`: of what they return, if they say so.
struct RowsFunction {
  std::string_view name;
  std::array<std::string_view, 2> arrays;
  std::string_view columns;
};
constexpr std::array rows_functions{
    RowsFunction{"json_array_elements", {"pg_json_elements"}, "value"},
    RowsFunction{"jsonb_array_elements", {"pg_jsonb_elements"}, "value"},
    RowsFunction{"json_array_elements_text", {"pg_json_element_texts"}, "value"},
    RowsFunction{"jsonb_array_elements_text", {"pg_json_element_texts"}, "value"},
    RowsFunction{"jsonb_path_query", {"pg_json_path_rows"}, ""},
    RowsFunction{"json_object_keys", {"pg_json_keys"}, ""},
    RowsFunction{"jsonb_object_keys", {"pg_json_keys"}, ""},
    RowsFunction{"jsonb_each", {"pg_json_keys", "pg_json_values"}, "key, value"},
    RowsFunction{"json_each", {"pg_json_each_keys", "pg_json_each_values"}, "key, value"},
    RowsFunction{"json_each_text", {"pg_json_keys", "pg_json_value_texts"}, "key, value"},
    RowsFunction{"jsonb_each_text", {"pg_json_keys", "pg_json_value_texts"}, "key, value"},
    RowsFunction{"regexp_split_to_table", {"regexp_split_to_array"}, ""},
    RowsFunction{"string_to_table", {"string_to_array"}, ""},
    RowsFunction{"generate_subscripts", {"pg_subscripts"}, ""},
    RowsFunction{"regexp_matches", {"pg_regexp_matches"}, ""},
};

/// What jsonb's functions give is in its spelling.
std::string binary(std::string_view function, const std::string& argument) {
  return function.starts_with("jsonb") && function != "jsonb_path_query" ? "(" + argument + ")::jsonb" : argument;
}

/// Where a function stands that is called for its value alone, as drivers do.
bool is_called_in_from(std::string_view name) {
  static constexpr std::array<std::string_view, 12> others{
      "nextval",  "currval", "setval", "pg_advisory_lock", "pg_advisory_unlock", "coalesce", "to_json", "to_jsonb",
      "greatest", "least",   "abs",    "pg_sleep"};
  static constexpr std::array<std::string_view, 3> tables{"current_schema", "current_database", "version"};  // see one_row()
  return std::ranges::count(tables, name) == 0 &&
         (type_of_function(name) != oid::unknown || std::ranges::count(others, name) > 0);
}

}  // namespace

/// Whether token i begins a source of a query's FROM, or of a JOIN: EXTRACT(day FROM now()) has another FROM.
bool Translator::is_source(size_t i) const {
  static constexpr std::array<std::string_view, 5> calls{"EXTRACT", "SUBSTRING", "TRIM", "OVERLAY", "POSITION"};
  static constexpr std::array<std::string_view, 13> others{"SELECT", "WHERE",     "GROUP",  "ORDER", "HAVING", "SET", "VALUES",
                                                           "BY",     "RETURNING", "WINDOW", "LIMIT", "ARRAY",  "INTO"};
  if (i == 0) return false;
  if (is(i - 1, "JOIN") || is(i - 1, "LATERAL")) return true;
  bool found = is(i - 1, "FROM");
  if ((!found && !symbol(i - 1, ",")) || (found && i > 1 && is(i - 2, "DISTINCT"))) return false;
  for (size_t at = i - 1; at > 0 && at < i; --at) {  // the first token may be a bracket
    if ((symbol(at, ")") || symbol(at, "]")) && match(at) != last()) at = match(at);
    else if (symbol(at, "(")) return found && std::ranges::none_of(calls, [&](auto call) { return is(at - 1, call); });
    else if (symbol(at, "[")) return false;
    else if (is(at, "FROM")) found = !is(at - 1, "DISTINCT");
    else if (std::ranges::any_of(others, [&](auto word) { return is(at, word); })) return found;
  }
  return found || is(0, "FROM");
}

std::string Translator::words(size_t first, size_t end) const {
  return first >= end ? std::string{}
                      : std::string{text_.substr(tokens_[first].offset, tokens_[end - 1].end() - tokens_[first].offset)};
}

/// Whether tokens [first, end) name a column of the query that they stand in.
bool Translator::depends(size_t first, size_t end) const {
  static constexpr std::array<std::string_view, 22> others{"NULL",    "TRUE", "FALSE", "NOT",  "AND",  "OR",   "IS",   "IN",
                                                           "BETWEEN", "LIKE", "ILIKE", "CASE", "WHEN", "THEN", "ELSE", "END",
                                                           "ARRAY",   "ROW",  "AT",    "TIME", "ZONE", "AS"};
  for (size_t i = first; i < end; ++i) {
    if (symbol(i, "(") && (is(i + 1, "SELECT") || is(i + 1, "WITH"))) {
      i = match(i);
    } else if (tokens_[i].form == Form::cast) {
      i = std::max(type_name(i + 1).end, i + 1) - 1;
    } else if (is_name(i) && !symbol(i + 1, "(") && token(i + 1).kind != sql::TokenKind::string) {
      const bool word = std::ranges::any_of(others, [&](auto one) { return is(i, one); }) || type_of_word(at(i)) != oid::unknown;
      const bool label = at(i + 1) == "=>" || at(i + 1) == ":=" || (at(i + 1) == "=" && at(i + 2) == ">") || at(i + 1) == ":";
      if (!word && !label && !symbol(i + 1, ".")) return true;
    }
  }
  return false;
}

/// SELECT generate_series(a.first, a.last, '1 day') FROM a: behind a.
bool Translator::simplify_moments(size_t i) {
  const size_t close = match(i + 1);
  if (!counts_moments(i) || !depends(i + 2, close)) return false;
  size_t select = i;
  while (select > 0 && !is(select, "SELECT") && !symbol(select, "("))
    select = symbol(select - 1, ")") ? match(select - 1) : select - 1;
  size_t end = i;
  while (end < last() && !symbol(end, ")") && (!is(end, "FROM") || is(end - 1, "DISTINCT"))) end = next_outside(end);
  if (!is(select, "SELECT") || !is(end, "FROM")) return false;
  static constexpr std::array<std::string_view, 11> clauses{"WHERE", "GROUP", "HAVING",    "ORDER",  "LIMIT", "OFFSET",
                                                            "FETCH", "UNION", "INTERSECT", "EXCEPT", "WINDOW"};
  while (end < last() && !symbol(end, ")") && std::ranges::none_of(clauses, [&](auto word) { return is(end, word); }))
    end = next_outside(end);
  insert_behind(end - 1, ", LATERAL (SELECT " + words(i, close + 1) + " AS generate_series) AS pg_series");
  return replace(i, close + 1, "pg_series.generate_series"), true;
}

/// FROM a, generate_series(1, a.n) AS g(i): a query that depends on the tables before it.
bool Translator::simplify_series(size_t i) {
  if (!is(i, "GENERATE_SERIES") || !symbol(i + 1, "(") || match(i + 1) == last()) return false;
  if (!is_source(i)) return simplify_moments(i);
  const size_t close = match(i + 1);
  const bool lateral = is(i - 1, "LATERAL");
  bool depends = lateral || ((symbol(i - 1, ",") || is(i - 1, "JOIN")) && this->depends(i + 2, close));
  for (size_t at = i + 2; at < close; ++at) depends = depends || (symbol(at, ".") && !named(at - 1, "pg_catalog"));
  if (!depends) return false;
  const size_t alias = alias_of(close);
  const bool names_column = alias > close && symbol(alias + 1, "(") && match(alias + 1) == alias + 3;
  const std::string called = alias > close ? std::string{at(alias)} : "generate_series";
  const std::string column = names_column ? std::string{at(alias + 2)} : called;
  replace(i, (names_column ? alias + 3 : alias) + 1,
          std::string{lateral ? "" : "LATERAL "} + "(SELECT " + words(i, close + 1) + " AS " + column + ") AS " + called);
  return true;
}

/// FROM lower('X') AS a(b), and FROM jsonb_each(x).
bool Translator::simplify_source(size_t i) {
  const size_t name = named(i, "pg_catalog") && symbol(i + 1, ".") ? i + 2 : i;
  if (!is_name(name) || !symbol(name + 1, "(") || match(name + 1) == last() || !is_source(i)) return false;
  const std::string function = sql::to_lower(sql::unquote(at(name)));
  const auto* const rows = std::ranges::find(rows_functions, function, &RowsFunction::name);
  const bool value = rows == rows_functions.end();
  if (value && !is_called_in_from(function)) return false;
  const size_t close = match(name + 1);
  // SQLite's takes text.
  const bool object = token(name + 2).kind == sql::TokenKind::string && trimmed(sql::unquote(at(name + 2))).starts_with('{');
  const bool json = object || operand_type(name + 2) == "json";
  if (function == "json_each" && (!json || operand_end(name + 2) != close)) return false;
  const std::string arguments = words(name + 2, close);
  const bool numbered = is(close + 1, "WITH") && is(close + 2, "ORDINALITY");
  const size_t behind = numbered ? close + 2 : close;
  const size_t alias = alias_of(behind);
  const std::string called = alias > behind ? std::string{at(alias)} : function;
  const bool named_columns = alias > behind && symbol(alias + 1, "(") && match(alias + 1) != last();
  if (numbered && value) return false;
  if (!value) {
    std::string arrays;
    for (const std::string_view array : rows->arrays)
      if (!array.empty()) arrays += (arrays.empty() ? "" : ", ") + std::string{array} + "(" + binary(function, arguments) + ")";
    const std::string columns =
        "(" + (rows->columns.empty() ? called : std::string{rows->columns}) + (numbered ? ", ordinality)" : ")");
    const bool bare = alias == behind;
    replace(i, close + 1, "unnest(" + arrays + ")" + (bare && !numbered ? " AS " + called + columns : ""));
    if (bare && numbered) insert_behind(behind, " AS " + called + columns);
    if (!bare && !named_columns) insert_behind(alias, columns);
    return true;
  }
  const std::string column = named_columns ? std::string{at(alias + 2)} : called;
  bool depends = false;  // on the tables before it
  for (size_t at = name + 2; at < close; ++at) depends = depends || (symbol(at, ".") && !named(at - 1, "pg_catalog"));
  const std::string call = words(name, close + 1);
  const std::string source = depends ? "unnest(ARRAY[" + call + "])" : "(SELECT " + call + " AS " + column + ")";
  const size_t end = named_columns ? match(alias + 1) + 1 : std::max(alias, behind) + 1;
  replace(i, end, source + " AS " + called + (depends ? "(" + column + ")" : ""));
  return true;
}

/// SELECT jsonb_array_elements(x)
bool Translator::simplify_rows(size_t i) {
  const auto* const rows = std::ranges::find_if(rows_functions, [&](const RowsFunction& one) { return is(i, one.name); });
  if (rows == rows_functions.end() || !rows->arrays[1].empty() || i == 0 || is(i - 1, "AS") || ends_operand(i - 1) ||
      !symbol(i + 1, "(") || match(i + 1) == last() || is_source(i))
    return false;
  const size_t close = match(i + 1);
  if (rows->name == "generate_subscripts" && comma_parts(i + 2, close).size() < 3) return false;
  const bool alone = (symbol(i - 1, ",") || is(i - 1, "SELECT")) &&
                     (close + 1 >= last() || symbol(close + 1, ",") || symbol(close + 1, ")") || is(close + 1, "FROM"));
  const bool written = rows->name.starts_with("jsonb") && rows->name != "jsonb_path_query";
  replace(i, i + 2, "unnest(" + std::string{rows->arrays[0]} + (written ? "((" : "("));
  replace(close, close + 1, (written ? ")::jsonb))" : "))") + (alone ? " AS " + std::string{rows->name} : ""));
  return true;
}

/// substring(x FOR 3), overlay(x PLACING y FROM 2), make_interval(days => 3), a[1:2].
bool Translator::simplify_call(size_t i) {
  if (symbol(i, "[") && i > 0 && ends_operand(i - 1) && !is(i - 1, "ARRAY") && match(i) != last()) {
    const std::string_view inside = text_.substr(tokens_[i].end(), tokens_[match(i)].offset - tokens_[i].end());
    const size_t colon = inside.find(':');
    if (colon == inside.npos || inside.substr(colon).starts_with("::")) return false;
    const size_t start = operand_start(i - 1);
    const auto bound = [](std::string_view text) {
      return text.find_first_not_of(' ') == text.npos ? std::string{"NULL"} : std::string{text};
    };
    replace(start, match(i) + 1,
            "pg_slice(" + words(start, i) + ", " + bound(inside.substr(0, colon)) + ", " + bound(inside.substr(colon + 1)) + ")");
    return true;
  }
  if (i >= last() || tokens_[i].kind != sql::TokenKind::word || !symbol(i + 1, "(") || match(i + 1) == last()) return false;
  const size_t close = match(i + 1);
  if (is(i, "SUBSTRING") && find_inside(i + 1, "FROM") == close && find_inside(i + 1, "FOR") < close)
    return insert_before(find_inside(i + 1, "FOR"), "FROM 1 "), true;
  if (is(i, "TIMEZONE") && !symbol(i - 1, ".")) {
    const auto given = comma_parts(i + 2, close);
    if (given.size() != 2) return false;
    return replace(
               i, close + 1,
               "((" + words(given[1].first, given[1].second) + ") AT TIME ZONE " + words(given[0].first, given[0].second) + ")"),
           true;
  }
  if (is(i, "OVERLAY") && find_inside(i + 1, "PLACING") < close) {
    replace(i, i + 1, "pg_overlay");
    for (const std::string_view word : {"PLACING", "FROM", "FOR"})
      if (const size_t at = find_inside(i + 1, word); at < close) replace(at, at + 1, ",");
    return true;
  }
  if (!is(i, "MAKE_INTERVAL") || close == i + 2) return false;
  static constexpr std::array<std::string_view, 7> units{"years", "months", "weeks", "days", "hours", "mins", "secs"};
  std::string sum;
  size_t place = 0;
  for (size_t first = i + 2; first < close; ++place) {
    size_t end = first;
    while (end < close && !symbol(end, ",")) end = symbol(end, "(") ? match(end) + 1 : end + 1;
    const bool says = at(first + 1) == "=" || at(first + 1) == "=>";
    const size_t value = !says ? first : at(first + 1) == "=>" ? first + 2 : first + 3;
    const std::string unit = says ? sql::to_lower(at(first)) : place < units.size() ? std::string{units[place]} : "";
    if (std::ranges::count(units, unit) == 0) return false;
    sum += (sum.empty() ? "((" : " + (") + words(value, end) + ") * interval '1 " + unit + "'";
    first = end + 1;
  }
  return replace(i, close + 1, sum + ")"), true;
}

/// a LIKE ANY (array), a > ALL (SELECT ...): what compares with one of many. = ANY and <> ALL have ways of their own.
bool Translator::simplify_any(size_t i) {
  const bool any = is(i, "ANY") || is(i, "SOME");
  if ((!any && !is(i, "ALL")) || i < 2 || !symbol(i + 1, "(") || match(i + 1) == last()) return false;
  const bool defines = (is(0, "CREATE") && find_word(0, "AS") == last()) || is(0, "ALTER");
  if (const bool same = symbol(i - 1, any ? "=" : "<>"); defines && same) {  // as PostgreSQL shows IN, where no query may stand
    size_t array = i + 2;
    while (symbol(array, "(")) ++array;
    if (!is(array, "ARRAY") || !symbol(array + 1, "[") || match(array + 1) == last()) return false;
    return replace(i - 1, match(i + 1) + 1, (any ? "IN (" : "NOT IN (") + words(array + 2, match(array + 1)) + ")"), true;
  }
  const bool likes = is(i - 1, "LIKE") || is(i - 1, "ILIKE");
  static constexpr std::array<std::string_view, 6> operators{"<", ">", "<=", ">=", "<>", "="};
  const bool compares = std::ranges::any_of(operators, [&](auto op) { return symbol(i - 1, op); });
  if (!likes && !compares) return false;
  if (compares && ((any && symbol(i - 1, "=")) || (!any && symbol(i - 1, "<>")))) return false;
  const size_t op = likes && is(i - 2, "NOT") ? i - 2 : i - 1;
  if (op == 0 || !ends_operand(op - 1)) return false;
  size_t start = operand_start(op - 1);
  const auto joins = [&](size_t at) {
    return std::ranges::any_of(std::array{"+", "-", "*", "/", "%", "||", "->", "->>"},
                               [&](const char* one) { return symbol(at, one); });
  };
  while (start > 1 && joins(start - 1) && ends_operand(start - 2)) start = operand_start(start - 2);
  const std::string left = "(" + words(start, op) + ")";
  const size_t close = match(i + 1);
  // Written elements are read by what they are compared with: x > '9.5' OR x > '10'. SQLite's expressions are 1000 deep at most.
  constexpr size_t group = 400, written_max = group * group;
  const bool written = compares && close == i + 3 && tokens_[i + 2].kind == sql::TokenKind::string;
  const std::string list = written ? sql::unquote(at(i + 2)) : "";
  const Array elements = array_of(list);
  if (!elements.empty() && elements.size() <= written_max && !holds_arrays(list)) {
    const std::string joint = any ? " OR " : " AND ";
    std::string each = "((";
    for (size_t one = 0; one < elements.size(); ++one) {
      if (one > 0) each += one % group == 0 ? ")" + joint + "(" : joint;
      (each += left + " ").append(words(op, i)) += " " + (elements[one] ? sql::quote_text(*elements[one]) : "NULL");
    }
    return replace(start, close + 1, each + "))"), true;
  }
  const bool query = is(i + 2, "SELECT") || is(i + 2, "WITH") || is(i + 2, "VALUES");
  const bool may_be_null =
      !is(i + 2, "ARRAY") && tokens_[i + 2].kind != sql::TokenKind::string && tokens_[i + 2].kind != sql::TokenKind::parameter;
  const std::string array = may_be_null ? "coalesce(" + words(i + 2, close) + ", '{NULL}')" : words(i + 2, close);
  const std::string source = query ? "(" + words(i + 2, close) + ")" : "unnest(" + array + ")";
  const std::string none = any ? " IS NULL) AND NULL)" : " IS NOT NULL) OR NULL)";
  replace(start, close + 1,
          "(SELECT true AND coalesce(" + std::string{any ? "bool_or(" : "bool_and("} + left + " " + words(op, i) +
              " pg_each.pg_one), (" + left + none + " FROM " + source + " AS pg_each(pg_one))");
  return true;
}

/// BETWEEN SYMMETRIC a AND b
bool Translator::simplify_between(size_t i) {
  if (!is(i, "SYMMETRIC") || i == 0 || !is(i - 1, "BETWEEN")) return false;
  const size_t middle = find_word(i, "AND");
  const size_t end = operand_end(middle + 1);
  if (middle >= last()) return false;
  const std::string both = "(" + words(i + 1, middle) + ", " + words(middle + 1, end) + ")";
  return replace(i, end, "least" + both + " AND greatest" + both), true;
}

/// WITH c AS (INSERT INTO t (a, b) VALUES (1, DEFAULT) ...): the column goes, with its value. `names`: the parenthesis of the columns.
bool Translator::simplify_defaults(size_t names) {
  const size_t open = match(names) + 2;
  if (!symbol(open, "(") || match(open) == last() || symbol(match(open) + 1, ",")) return false;
  const auto columns = comma_parts(names + 1, match(names)), values = comma_parts(open + 1, match(open));
  std::string kept, given;
  for (size_t one = 0; one < columns.size() && one < values.size(); ++one) {
    if (is(values[one].first, "DEFAULT")) continue;
    kept += (kept.empty() ? "" : ", ") + words(columns[one].first, columns[one].second);
    given += (given.empty() ? "" : ", ") + words(values[one].first, values[one].second);
  }
  if (kept.empty() || comma_parts(open + 1, match(open)).size() != columns.size() ||
      std::ranges::none_of(values, [&](const auto& one) { return is(one.first, "DEFAULT"); }))
    return false;
  return replace(names, match(open) + 1, "(" + kept + ") VALUES (" + given + ")"), true;
}

/// INSERT INTO t VALUES (1, DEFAULT), or with fewer values than there are columns: SQLite wants these named.
bool Translator::simplify_insert(size_t i) {
  if (!is(i, "INSERT") || !is(i + 1, "INTO")) return false;
  const size_t name = symbol(i + 3, ".") ? i + 4 : i + 2;
  const size_t values = is(name + 1, "AS") ? name + 3 : name + 1;
  const sql::Table* table = schema_ == nullptr ? nullptr : schema_->find_table(sql::unquote(at(name)));
  if (table != nullptr && i > 0 && symbol(values, "(") && is(match(values) + 1, "VALUES")) return simplify_defaults(values);
  if (table == nullptr || !is(values, "VALUES") || !symbol(values + 1, "(")) return false;
  size_t count = 1;
  bool defaults = false;
  const size_t close = match(values + 1);
  for (size_t at = values + 2; at < close; ++at) {
    if (symbol(at, "(") || symbol(at, "[")) at = match(at);
    count += symbol(at, ",") ? 1 : 0;
  }
  for (size_t at = values; at < last(); ++at)
    defaults = defaults || (is(at, "DEFAULT") && (symbol(at + 1, ",") || symbol(at + 1, ")")));
  std::vector<std::string> columns;
  for (const sql::Column& column : table->columns)
    if (column.generated == sql::Generated::no || defaults) columns.push_back(sql::quote_name(column.name));
  if (count > columns.size() || (count == columns.size() && !defaults)) return false;
  std::string list;
  for (size_t at = 0; at < count; ++at) list += (at == 0 ? "(" : ", ") + columns[at];
  return insert_before(values, list + ") "), true;
}

/// SELECT DISTINCT ON (a) b FROM t ORDER BY a, c: the first row of each, in that order.
SqlResult<bool> Translator::simplify_distinct(size_t i, size_t& work) {
  if (!is(i, "SELECT") || !is(i + 1, "DISTINCT") || !is(i + 2, "ON") || !symbol(i + 3, "(") || match(i + 3) == last())
    return false;
  const auto ends = [&](size_t at) {
    return at >= last() || symbol(at, ")") || symbol(at, ";") || is(at, "LIMIT") || is(at, "OFFSET") || is(at, "FETCH") ||
           is(at, "FOR") || is(at, "UNION") || is(at, "EXCEPT") || is(at, "INTERSECT");
  };
  const auto next = [&](size_t at) {
    return (symbol(at, "(") || symbol(at, "[")) && match(at) != last() ? match(at) + 1 : at + 1;
  };
  const auto parts = [&](size_t first, size_t end) {
    std::vector<std::pair<size_t, size_t>> out;
    for (size_t at = first;; at = next(at)) {
      if (at < end && !symbol(at, ",")) continue;
      out.emplace_back(first, at);
      first = at + 1;
      if (at >= end) return out;
    }
  };
  const size_t items = match(i + 3) + 1;
  size_t from = items;
  while (!ends(from) && (!is(from, "FROM") || is(from - 1, "DISTINCT")) && !is(from, "ORDER")) from = next(from);
  size_t order = from;
  while (!ends(order) && !is(order, "ORDER")) order = next(order);
  size_t end = order;
  while (!ends(end)) end = next(end);

  // What its columns are called: of the same query without DISTINCT ON.
  std::string before;
  if (is(0, "WITH")) {
    size_t body = 1;
    while (body < last() && !is(body, "SELECT") && !is(body, "INSERT") && !is(body, "UPDATE") && !is(body, "DELETE"))
      body = next(body);
    if (body <= i) before = words(0, body) + " ";
  }
  const std::string query = words(items, order);
  const auto inner = Translation::of(before + "SELECT " + query, schema_, work);
  if (!inner) return std::unexpected(inner.error());
  const auto& columns = inner->columns();
  if (columns.empty())
    return refuse("0A000", "DISTINCT ON is not supported where the columns of a table are not known",
                  "name the columns instead of *");

  // ORDER BY names results by their number or name, which a window does not know.
  const auto results = parts(items, from);
  const auto meant = [&](const std::string& key) {
    for (size_t place = 0; place < results.size(); ++place) {
      const auto& [first, last] = results[place];
      const bool named = last > first + 2 && is(last - 2, "AS");
      if (key == std::to_string(place + 1) || (named && sql::same_name(sql::unquote(at(last - 1)), sql::unquote(key))))
        return words(first, named ? last - 2 : last);
    }
    return key;
  };
  std::string partition;
  for (const auto& [first, last] : parts(i + 4, match(i + 3)))
    partition += (partition.empty() ? "" : ", ") + meant(words(first, last));
  std::string window;
  std::string keys;
  std::string sorted;
  std::string names;
  std::string shown;
  for (size_t column = 0; column < columns.size(); ++column) {
    const std::string own = "pg_column" + std::to_string(column);
    names += own + ", ";
    shown += (column == 0 ? "" : ", ") + own + " AS " + sql::quote_name(columns[column].name);
  }
  names += "pg_place";
  const auto given = order < end ? parts(order + 2, end) : parts(i + 4, match(i + 3));
  for (size_t key = 0; key < given.size(); ++key) {
    auto [first, last] = given[key];
    const size_t all = last;
    if (is(last - 2, "NULLS")) last -= 2;
    if (is(last - 1, "ASC") || is(last - 1, "DESC")) --last;
    const std::string expression = meant(words(first, last));
    const std::string direction = last < all ? " " + words(last, all) : "";
    const std::string own = "pg_key" + std::to_string(key);
    window += fmt::format("{}{}{}", key == 0 ? "" : ", ", expression, direction);
    keys += fmt::format(", {} AS {}", expression, own);
    names += ", " + own;
    sorted += fmt::format("{}{}{}", key == 0 ? " ORDER BY " : ", ", own, direction);
  }
  std::string body = words(items, from) + ", row_number() OVER (PARTITION BY " + partition + " ORDER BY " + window +
                     ") AS pg_place" + keys + " " + words(from, order);
  replace(i, end, "SELECT " + shown + " FROM (SELECT " + body + ") AS pg_distinct(" + names + ") WHERE pg_place = 1" + sorted);
  return true;
}

SqlResult<std::optional<sql::Edits>> Translator::simplify(size_t& work) {
  if (is(0, "CREATE") && is(1, "TRIGGER")) return std::nullopt;
  if (schema_ != nullptr)
    if (auto step = expanded(text_, *schema_); !step || *step) return step;
  if (simplify_names()) return std::optional{std::move(edits_)};
  for (size_t i = 0; i < last(); ++i) {
    auto found = simplify_distinct(i, work);
    if (!found) return std::unexpected(found.error());
    if (!*found) found = simplify_groupings(i);
    if (!found) return std::unexpected(found.error());
    if (!*found) found = simplify_star(i, work);
    if (!found) return std::unexpected(found.error());
    if (*found || simplify_ordered(i) || simplify_record(i) || simplify_composite(i) || simplify_series(i) ||
        simplify_source(i) || simplify_any(i) || simplify_call(i) || simplify_between(i) || simplify_insert(i) ||
        simplify_rows(i) || simplify_query(i) || simplify_common(i) || simplify_intersection(i) ||
        simplify_returning(i) || simplify_delete(i)) {
      if (tangled_) return refuse("42601", "syntax error");
      return std::optional{std::move(edits_)};
    }
  }
  return std::nullopt;
}

}  // namespace ddb::pg
