// Forms that PostgreSQL's grammar has for some calls, as plain calls and queries: ROLLUP and its like, WITHIN GROUP, OVERLAPS, and
// functions in FROM that are told their columns. Steps of simplify().
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/translate/domain.hpp"
#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/type/enumeration.hpp"

namespace ddb::pg {

namespace {

constexpr size_t groupings_max = 64;  // each is a query of its own

using Expressions = std::vector<std::string>;

/// Each of one with each of the other.
std::vector<Expressions> crossed(const std::vector<Expressions>& some, const std::vector<Expressions>& others) {
  std::vector<Expressions> out;
  for (const Expressions& one : some) {
    for (const Expressions& other : others) {
      if (out.size() > groupings_max) return out;
      out.push_back(one);
      out.back().insert(out.back().end(), other.begin(), other.end());
    }
  }
  return out;
}

bool is_aggregate(std::string_view name) {
  static constexpr std::array<std::string_view, 25> aggregates{
      "count",    "sum",       "avg",        "min",         "max",      "array_agg",       "string_agg",
      "json_agg", "jsonb_agg", "bool_and",   "bool_or",     "every",    "json_object_agg", "jsonb_object_agg",
      "stddev",   "variance",  "stddev_pop", "var_pop",     "var_samp", "stddev_samp",     "bit_and",
      "bit_or",   "corr",      "pg_mode",    "group_concat"};
  return std::ranges::count(aggregates, name) > 0 || name.starts_with("pg_percentile") || name.starts_with("regr_") ||
         name.starts_with("covar_");
}

}  // namespace

size_t Translator::next_outside(size_t i) const {
  return (symbol(i, "(") || symbol(i, "[")) && match(i) != last() ? match(i) + 1 : i + 1;
}

/// What commas part, outside parentheses.
std::vector<std::pair<size_t, size_t>> Translator::comma_parts(size_t first, size_t end) const {
  std::vector<std::pair<size_t, size_t>> out;
  for (size_t at = first;; at = next_outside(at)) {
    if (at < end && !symbol(at, ",")) continue;
    if (at > first) out.emplace_back(first, std::min(at, end));
    first = at + 1;
    if (at >= end) return out;
  }
}

/// The groupings that tokens [first, end) of GROUP BY ask for: each a list of expressions.
std::vector<std::vector<std::string>> Translator::groupings(size_t first, size_t end) const {
  const auto inside = [&](size_t open) { return comma_parts(open + 1, match(open)); };
  const auto expressions = [&](size_t from, size_t to) {  // a, or (a, b), which go together
    Expressions out;
    if (!symbol(from, "(") || match(from) + 1 != to) return out.push_back(words(from, to)), out;
    for (const auto& [one, behind] : inside(from)) out.push_back(words(one, behind));
    return out;
  };
  if (is(first, "GROUPING") && is(first + 1, "SETS") && symbol(first + 2, "(")) {
    std::vector<Expressions> out;
    for (const auto& [one, behind] : inside(first + 2)) std::ranges::move(groupings(one, behind), std::back_inserter(out));
    return out;
  }
  const bool rollup = is(first, "ROLLUP");
  if ((!rollup && !is(first, "CUBE")) || !symbol(first + 1, "(")) return {expressions(first, end)};
  std::vector<Expressions> units;
  for (const auto& [one, behind] : inside(first + 1)) units.push_back(expressions(one, behind));
  std::vector<Expressions> out;
  for (size_t taken = units.size() + 1; rollup && taken-- > 0;) {
    Expressions& one = out.emplace_back();
    for (size_t i = 0; i < taken; ++i) one.insert(one.end(), units[i].begin(), units[i].end());
  }
  for (size_t left_out = 0; !rollup && units.size() < 16 && left_out < size_t{1} << units.size(); ++left_out) {
    Expressions& one = out.emplace_back();
    for (size_t i = 0; i < units.size(); ++i)
      if ((left_out >> i & 1) == 0) one.insert(one.end(), units[i].begin(), units[i].end());
  }
  return out;
}

/// Tokens [first, end) in a grouping without `absent`, which are NULL there, but within aggregates. `named`: a column that is one of them
/// keeps its name.
std::string Translator::within_grouping(size_t first, size_t end, const std::vector<std::string>& absent, bool named) const {
  const auto column = [](const std::string& text) { return text.substr(text.rfind('.') == text.npos ? 0 : text.rfind('.') + 1); };
  const auto is_absent = [&](const std::string& text) {
    const bool plain = text.find_first_of(" (+-*/|") == text.npos;
    return std::ranges::any_of(absent, [&](const std::string& one) {
      return one == text || (plain && (!one.contains('.') || !text.contains('.')) && column(one) == column(text));
    });
  };
  std::string out;
  const auto add = [&](const std::string& text) { out += (out.empty() ? "" : " ") + text; };
  for (size_t i = first; i < end;) {
    if (is(i, "GROUPING") && symbol(i + 1, "(")) {
      int64_t bits = 0;
      for (const auto& [one, behind] : comma_parts(i + 2, match(i + 1)))
        bits = bits * 2 + (is_absent(words(one, behind)) ? 1 : 0);
      add(std::to_string(bits) + (i == first && match(i + 1) + 1 == end && named ? " AS grouping" : ""));
      i = match(i + 1) + 1;
      continue;
    }
    if (is_name(i) && symbol(i + 1, "(") && is_aggregate(sql::to_lower(at(i)))) {
      size_t behind = match(i + 1) + 1;
      if (is(behind, "FILTER") && symbol(behind + 1, "(")) behind = match(behind + 1) + 1;
      add(words(i, behind));
      i = behind;
      continue;
    }
    size_t behind = 0;  // of the longest expression here that is absent
    for (size_t to = i + 1; to <= end && to <= i + 40; ++to)
      if (is_absent(words(i, to)) && !(is_name(to - 1) && (symbol(to, "(") || symbol(to, ".")))) behind = to;
    if (behind == 0 || (i > first && (symbol(i - 1, ".") || is(i - 1, "AS")))) {
      add(words(i, i + 1));
      ++i;
      continue;
    }
    const bool whole = named && i == first && behind == end && is_name(behind - 1);
    add("NULL" + (whole ? " AS " + std::string{at(behind - 1)} : ""));
    i = behind;
  }
  return out;
}

/// GROUP BY ROLLUP (a, b): a query for each grouping, one behind the other.
SqlResult<bool> Translator::simplify_groupings(size_t i) {
  if (!is(i, "SELECT")) return false;
  static constexpr std::array<std::string_view, 9> clauses{"HAVING", "WINDOW", "ORDER",  "LIMIT",    "OFFSET",
                                                           "FETCH",  "UNION",  "EXCEPT", "INTERSECT"};
  const auto ends = [&](size_t at) {
    return at >= last() || symbol(at, ")") || symbol(at, ";") || is(at, "FOR") ||
           std::ranges::any_of(clauses, [&](std::string_view word) { return is(at, word); });
  };
  size_t from = i + 1;
  while (!ends(from) && !is(from, "FROM") && !is(from, "GROUP")) from = next_outside(from);
  size_t group = from;
  while (!ends(group) && !(is(group, "GROUP") && is(group + 1, "BY"))) group = next_outside(group);
  if (!is(group, "GROUP")) return false;
  size_t having = group;
  bool several = false;
  for (; !ends(having); having = next_outside(having))
    several = several || ((is(having, "ROLLUP") || is(having, "CUBE")) && symbol(having + 1, "(")) ||
              (is(having, "GROUPING") && is(having + 1, "SETS"));
  if (!several) return false;
  size_t end = having;
  while (end < last() && (end == having || !ends(end)) && is(having, "HAVING")) end = next_outside(end);

  const auto items = comma_parts(i + 1, from);
  const auto text_of = [&](const std::pair<size_t, size_t>& item) {
    const size_t name = item.second - 1;
    if (name > item.first + 1 && is(name - 1, "AS")) return words(item.first, name - 1);
    const bool type = is(name, "ZONE") || is(name, "PRECISION") || is(name, "VARYING");  // x::double precision
    return words(item.first, name > item.first && is_name(name) && ends_operand(name - 1) && !type ? name : item.second);
  };
  const auto meant = [&](const std::string& key) {  // GROUP BY 1
    for (size_t place = 0; place < items.size(); ++place)
      if (key == std::to_string(place + 1)) return text_of(items[place]);
    return key;
  };
  for (size_t at = i; at < end; ++at)
    if (is(at, "OVER") || is(at, "DISTINCT"))
      if (is(at, "OVER") || at == i + 1)
        return refuse("0A000", "windows and DISTINCT beside ROLLUP, CUBE and GROUPING SETS are not supported",
                      "put the query into another's FROM");
  std::vector<Expressions> sets{{}};
  for (const auto& [first, behind] : comma_parts(group + 2, having)) sets = crossed(sets, groupings(first, behind));
  if (sets.size() > groupings_max) return refuse("54001", fmt::format("more than {} groupings are not supported", groupings_max));
  Expressions all;
  for (Expressions& set : sets) {
    for (std::string& one : set) {
      one = meant(one);
      if (std::ranges::count(all, one) == 0) all.push_back(one);
    }
  }
  std::string out;
  for (const Expressions& set : sets) {
    Expressions absent;
    std::ranges::copy_if(all, std::back_inserter(absent),
                         [&](const std::string& one) { return std::ranges::count(set, one) == 0; });
    std::string list;
    for (const auto& [first, behind] : items) list += (list.empty() ? "" : ", ") + within_grouping(first, behind, absent, true);
    std::string condition = is(having, "HAVING") ? within_grouping(having + 1, end, absent, false) : "";
    if (set.empty())
      condition = condition.empty() ? "count(*) >= 0" : fmt::format("count(*) >= 0 AND ({})", condition);  // one row, always
    out += fmt::format("{}SELECT {} {}{}{}{}", out.empty() ? "" : " UNION ALL ", list, words(from, group),
                       set.empty() ? "" : fmt::format(" GROUP BY {}", fmt::join(set, ", ")), condition.empty() ? "" : " HAVING ",
                       condition);
  }
  if (is(end, "ORDER") && is(end + 1, "BY")) {  // what it says of results
    size_t behind = end + 2;
    while (!ends(behind)) behind = next_outside(behind);
    for (const auto& [first, to] : comma_parts(end + 2, behind)) {
      size_t key = to;
      if (is(key - 2, "NULLS")) key -= 2;
      if (is(key - 1, "ASC") || is(key - 1, "DESC")) --key;
      for (size_t place = 0; place < items.size(); ++place)
        if (words(first, key) == text_of(items[place])) {
          replace(first, key, std::to_string(place + 1));
          break;
        }
    }
  }
  replace(i, end, "SELECT * FROM (" + out + ") AS pg_groupings");
  return true;
}

/// percentile_cont(0.5) WITHIN GROUP (ORDER BY a DESC), and (a, b) OVERLAPS (c, d).
bool Translator::simplify_ordered(size_t i) {
  if (i < 2 || !symbol(i - 1, ")") || match(i - 1) == last()) return false;
  const size_t open = match(i - 1);
  if (is(i, "OVERLAPS") && symbol(i + 1, "(")) {
    replace(open, open + 1, "pg_overlaps(");
    return replace(i - 1, i + 2, ", "), true;
  }
  if (!is(i, "WITHIN") || !is(i + 1, "GROUP") || !symbol(i + 2, "(") || !is(i + 4, "BY") || open == 0) return false;
  if (!is(open - 1, "PERCENTILE_CONT") && !is(open - 1, "PERCENTILE_DISC") && !is(open - 1, "MODE")) return false;
  const size_t close = match(i + 2);
  const bool down = is(close - 1, "DESC");
  const size_t end = down || is(close - 1, "ASC") ? close - 1 : close;
  if (comma_parts(i + 5, end).size() != 1) return false;
  replace(open - 1, open, "pg_" + sql::to_lower(at(open - 1)));
  replace(i - 1, i + 5, open + 1 == i - 1 ? "" : ", ");
  return replace(end, close + 1, down ? ", 1)" : ")"), true;
}

/// INSERT INTO t SELECT * FROM u, of other types than the columns of t: each one is named, so that it is stored as what t has.
SqlResult<bool> Translator::simplify_star(size_t i, size_t& work) {
  if (i > 0 || schema_ == nullptr || !is(0, "INSERT") || !is(1, "INTO")) return false;
  const size_t name = symbol(3, ".") ? 4 : 2;
  const sql::Table* const table = schema_->find_table(sql::unquote(at(name)));
  const size_t columns = is(name + 1, "AS") ? name + 3 : name + 1;
  const bool listed = symbol(columns, "(") && match(columns) != last();
  const size_t query = listed ? match(columns) + 1 : columns;
  if (table == nullptr || !is(query, "SELECT")) return false;
  bool star = false;
  size_t end = query;
  while (end < last() && !is(end, "RETURNING") && !(is(end, "ON") && is(end + 1, "CONFLICT"))) {
    star = star || (symbol(end, "*") && (symbol(end - 1, ".") || symbol(end - 1, ",") || is(end - 1, "SELECT") ||
                                         is(end - 1, "DISTINCT") || is(end - 1, "ALL")));
    end = next_outside(end);
  }
  if (!star) return false;
  std::vector<const sql::Column*> wanted;
  for (const sql::Column& column : table->columns)
    if (!listed && column.generated == sql::Generated::no) wanted.push_back(&column);
  for (const auto& [first, last] : listed ? comma_parts(columns + 1, match(columns)) : std::vector<std::pair<size_t, size_t>>{})
    wanted.push_back(last == first + 1 ? table->find_column(sql::unquote(at(first))) : nullptr);
  const auto inner = Translation::of(words(query, end), schema_, work);
  if (!inner) return std::unexpected(inner.error());
  if (inner->columns().size() > wanted.size()) return false;  // SQLite says so
  bool fits = true;
  std::string names;
  for (size_t at = 0; at < inner->columns().size(); ++at) {
    const Kind& given = inner->columns()[at].kind;
    const Kind kept = wanted[at] == nullptr ? Kind{} : kind_of(declaration_of(*table, *wanted[at]), true);
    const bool alike = kept.type == given.type || (is_text(kept.type) && is_text(given.type) && !is_enumeration(kept.type));
    const bool known = kept.type != oid::unknown && given.type != oid::unknown;
    fits = fits && (!known || (alike && kept.exact == given.exact && (kept.modifier < 0 || kept.modifier == given.modifier)));
    names += (at == 0 ? "pg_" : ", pg_") + std::to_string(at + 1);
  }
  if (fits) return false;
  return replace(query, end, "SELECT " + names + " FROM (" + words(query, end) + ") AS pg_given (" + names + ")"), true;
}

namespace {

/// Some table's column has this name and a composite type.
bool is_composite_column(const sql::Schema* schema, std::string_view name) {
  if (schema == nullptr) return false;
  return std::ranges::any_of(schema->tables, [&](const auto& entry) {
    const sql::Column* const column = entry.second.find_column(name);
    return column != nullptr && is_composite(declared_type(column->type).oid);
  });
}

}  // namespace

/// (t).a and ROW(a, b) = ROW(c, d), which are t.a and (a, b) = (c, d); enum_range(NULL::mood).
bool Translator::simplify_composite(size_t i) {
  static constexpr std::array<std::string_view, 8> comparisons{"=", "<>", "!=", "<", ">", "<=", ">=", "IN"};
  const auto compares = [&](size_t at) {
    return at < last() &&
           (is(at, "IN") || std::ranges::count(comparisons, text_.substr(tokens_[at].offset, tokens_[at].size)) > 0);
  };
  if (symbol(i, "(") && is_name(i + 1) && symbol(i + 2, ")") && symbol(i + 3, ".") && is_name(i + 4) &&
      (i == 0 || !is_name(i - 1) || !ends_operand(i - 1)) && !is_composite_column(schema_, sql::unquote(at(i + 1))))
    return replace(i, i + 3, std::string{at(i + 1)}), true;
  // (f.a).b, of a function's row within a row: see columns_of()
  if (symbol(i, "(") && is_name(i + 1) && symbol(i + 2, ".") && is_name(i + 3) && symbol(i + 4, ")") && symbol(i + 5, ".")) {
    const std::string field = sql::unquote(at(i + 3)) + "." + sql::unquote(at(i + 6));
    for (size_t one = i + 7; one < last(); ++one)
      if (named(one, field))
        return replace(i, i + 7, words(i + 1, i + 3) + sql::quote_name(field) + " AS " + std::string{at(i + 6)}), true;
  }
  if (!symbol(i + 1, "(") || match(i + 1) == last()) return false;
  const size_t close = match(i + 1);
  if (is(i, "ROW") && (compares(close + 1) || (i > 0 && compares(i - 1)))) return remove(i, i + 1), true;
  const bool range = is(i, "ENUM_RANGE"), first = is(i, "ENUM_FIRST");
  if ((!range && !first && !is(i, "ENUM_LAST")) || !is(i + 2, "NULL") || tokens_[i + 3].form != Form::cast || schema_ == nullptr)
    return false;
  const auto type = Enumeration::find(*schema_, sql::unquote(at(close - 1)));
  if (!type || type->labels.empty()) return false;
  const std::string name = words(i + 4, close);
  std::string labels;
  for (const std::string& label : type->labels) labels += (labels.empty() ? "" : ", ") + sql::quote_text(label);
  const bool alone =
      (is(i - 1, "SELECT") || symbol(i - 1, ",")) && (close + 1 == last() || symbol(close + 1, ",") || is(close + 1, "FROM"));
  replace(i, close + 1,
          (range ? "ARRAY[" + labels + "]::" + name + "[]"
                 : sql::quote_text(first ? type->labels.front() : type->labels.back()) + "::" + name) +
              (alone ? " AS " + sql::to_lower(at(i)) : ""));
  return true;
}

/// FROM json_to_recordset(x) AS t(a int, b text), and json_populate_recordset(NULL::t, x).
bool Translator::simplify_record(size_t i) {
  static constexpr std::array<std::string_view, 4> functions{"to_recordset", "to_record", "populate_recordset",
                                                             "populate_record"};
  if (!is_name(i) || !symbol(i + 1, "(") || match(i + 1) == last() || !is_source(i)) return false;
  const std::string name = sql::to_lower(sql::unquote(at(i)));
  const std::string_view kind = std::string_view{name}.substr(name.find('_') == name.npos ? 0 : name.find('_') + 1);
  if ((!name.starts_with("json_") && !name.starts_with("jsonb_")) || std::ranges::count(functions, kind) == 0) return false;
  const size_t close = match(i + 1);
  std::string columns;
  const auto add = [&](const std::string& column, const std::string& type) {
    const bool json = sql::equal_nocase(type, "json") || sql::equal_nocase(type, "jsonb");
    const bool array = type.ends_with(']');
    columns += fmt::format("{}{}(value {} {})::{} AS {}", columns.empty() ? "" : ", ", array ? "pg_json_element_texts" : "",
                           json || array ? "->" : "->>", sql::quote_text(column), type, sql::quote_name(column));
  };
  size_t first = i + 2;  // of the JSON
  const bool bare_alias = !is(close + 1, "AS") || !symbol(close + 2, "(");
  const size_t alias = bare_alias ? alias_of(close) : close + 1;
  size_t end = std::max(alias, close) + 1;
  if (kind.starts_with("populate")) {
    size_t comma = first;
    while (comma < close && !symbol(comma, ",")) comma = next_outside(comma);
    const sql::Table* const table =
        schema_ == nullptr || comma >= close || !is(first, "NULL") ? nullptr : schema_->find_table(sql::unquote(at(comma - 1)));
    if (table == nullptr) return false;
    for (const sql::Column& column : table->columns) {
      const auto declared = declaration_of(*table, column);
      const uint32_t known = declared_type(declared).oid;
      const std::string made = made_name(declared);
      add(column.name, !made.empty() ? made : known == oid::unknown ? "text" : std::string{type_of(known).name});
    }
    first = comma + 1;
  } else {
    if (alias == close || !symbol(alias + 1, "(") || match(alias + 1) == last()) return false;
    for (const auto& [column, behind] : comma_parts(alias + 2, match(alias + 1)))
      add(sql::unquote(at(column)), words(column + 1, behind));
    end = match(alias + 1) + 1;
  }
  if (columns.empty()) return false;
  bool depends = false;  // on the tables before it
  for (size_t one = first; one < close; ++one)
    depends = depends || (is_name(one) && !symbol(one + 1, "(") && !symbol(one - 1, "::") && tokens_[one - 1].form != Form::cast);
  const std::string json = words(first, close);
  const std::string source = kind.ends_with("set") ? "jsonb_array_elements((" + json + ")::jsonb) AS pg_record"
                                                   : "(SELECT (" + json + ")::jsonb AS value) AS pg_record";
  const std::string called = bare_alias && alias > close ? std::string{at(alias)} : sql::quote_name(name);
  replace(i, end,
          (depends && !is(i - 1, "LATERAL") ? "LATERAL (SELECT " : "(SELECT ") + columns + " FROM " + source + ") AS " + called);
  return true;
}

}  // namespace ddb::pg
