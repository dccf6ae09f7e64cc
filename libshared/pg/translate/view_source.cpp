#include "pg/translate/view_source.hpp"

#include <algorithm>
#include <cctype>
#include <set>

#include "pg/parse/scan.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"

namespace ddb::pg {

size_t query_offset(const sql::ParsedStatement& s) {
  const bool replaces = s.is(1, "OR") && s.is(2, "REPLACE");
  size_t at = replaces ? 3 : 1;
  if (s.is(at, "TEMP") || s.is(at, "TEMPORARY")) ++at;
  if (!s.is(0, "CREATE") || !s.is(at, "VIEW")) return std::string_view::npos;
  const size_t as = sql::find_word(s, {at, s.tokens.size()}, "AS");
  return as + 1 < s.tokens.size() ? s.tokens[as + 1].offset : std::string_view::npos;
}

namespace {

constexpr std::string_view begin_mark = "/* query: ";
constexpr std::string_view end_mark = " */ ";

std::string_view query_of(const sql::ParsedStatement& s) {
  const size_t begin = query_offset(s);
  return begin == std::string_view::npos ? std::string_view{} : s.text.substr(begin, s.tokens.back().end() - begin);
}

std::string kept_source(std::string_view create, size_t query) {
  const size_t begin = query == create.npos ? query : create.rfind(begin_mark, query);
  if (begin == create.npos) return {};
  std::string out;
  for (size_t i = begin + begin_mark.size(); i + end_mark.size() < query; ++i) {
    if (create[i] == '\\') ++i;
    out += create[i];
  }
  return out;
}

/// The tables and views that the SQL names, and with `columns` those of their columns, in lower case.
std::set<std::string> objects_in(std::string_view sql, const sql::Schema& schema, bool columns) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::set<std::string> names, out;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_identifier(i) && !s.symbol(i + 1, ".")) names.insert(sql::to_lower(s.name(i)));
  for (const std::string& name : names) {
    const sql::Table* const table = schema.find_table(name);
    if (table != nullptr || schema.find_view(name) != nullptr) out.insert(name);
    for (size_t i = 0; columns && table != nullptr && i < table->columns.size(); ++i)
      if (std::string column = sql::to_lower(table->columns[i].name); names.contains(column)) out.insert(std::move(column));
  }
  return out;
}

/// One that stands in the body of a function is not in the query.
std::string with_stars_listed(const std::string& query, const std::map<size_t, std::string>& stars) {
  const Tokens tokens = scan(query);
  sql::Edits edits{query};
  for (const auto& [offset, columns] : stars) {
    size_t last = tokens.index_at(offset);
    while (tokens.is(last + 1, ".")) last += 2;
    if (!tokens.is(last, "*")) continue;
    const size_t end = tokens[last].end();
    const auto gap = [&](size_t place) {
      return place < query.size() && std::isalpha(static_cast<unsigned char>(query[place])) != 0 ? " " : "";
    };
    edits.replace(offset, end, gap(offset - 1) + columns + gap(end));  // SELECT*FROM
  }
  return edits.apply();
}

}  // namespace

SqlResult<StoredQuery> stored_query(const std::string& query, Reading reading, bool of_view) {
  if (const Token first = first_token(query); of_view && sql::equal_nocase(query.substr(first.offset, first.size), "TABLE"))
    return stored_query("SELECT * FROM" + query.substr(first.end()), std::move(reading), true);
  reading.text = query;
  auto written = read_query(reading, Tree::of(query), of_view);
  if (!written) return std::unexpected(std::move(written.error()));
  const std::string source = with_stars_listed(query, written->stars);
  auto names = of_view && reading.path ? qualified_names(source, reading.schema, *reading.path) : std::nullopt;
  return StoredQuery{names ? names->apply() : source, std::move(written->sql), std::move(written->columns)};
}

std::string with_source(const StoredQuery& query) {
  if (query.source == query.sql) return query.sql;
  std::string said;
  for (const char c : query.source) {
    if (c == '\\' || (c == '/' && said.ends_with('*'))) said += '\\';
    said += c;
  }
  return std::string{begin_mark} + said + std::string{end_mark} + query.sql;
}

std::string kept_query(const sql::View& view) { return kept_source(view.sql, query_offset(sql::parse_statement(view.sql))); }

std::optional<std::string> translated_again(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  const sql::ParsedStatement stored = sql::parse_statement(view.sql);
  const size_t at = query_offset(stored);
  const std::string source = kept_source(view.sql, at);
  if (source.empty()) return std::nullopt;
  // Other releases wrote other SQL for it. But SQLite puts new names into the SQL alone, so then that names an object which the source does not.
  const auto again = stored_query(source, {.text = source, .schema = schema, .zone = zone}, true);
  const bool columns = !source.contains('*');
  const bool same =
      again && std::ranges::includes(objects_in(again->sql, schema, columns), objects_in(query_of(stored), schema, columns));
  return same ? std::optional{view.sql.substr(0, at) + again->sql} : std::nullopt;
}

std::string view_definition(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  if (!translated_again(view, schema, zone)) return view.sql;
  const size_t at = query_offset(sql::parse_statement(view.sql));
  return view.sql.substr(0, view.sql.rfind(begin_mark, at)) + kept_source(view.sql, at);
}

std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  return shown_query(view_definition(view, schema, zone));
}

}  // namespace ddb::pg
