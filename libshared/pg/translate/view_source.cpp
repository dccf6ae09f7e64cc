#include "pg/translate/view_source.hpp"

#include <algorithm>
#include <cctype>
#include <set>

#include "pg/parse/scan.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/temporary_names.hpp"

namespace ddb::pg {

namespace {

/// The tables and views that the SQL names, and with `columns` those of their columns, in lower case.
std::set<std::string> objects_in(std::string_view sql, const sql::Schema& schema, bool columns) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::set<std::string> names, out;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_identifier(i) && !s.symbol(i + 1, ".")) names.insert(sql::to_lower(s.name(i)));
  for (const std::string& name : names) {
    const sql::Table* const table = schema.find_table(name);
    if (table != nullptr || schema.find_object(name) != nullptr) out.insert(name);
    for (size_t i = 0; columns && table != nullptr && i < table->columns.size(); ++i)
      if (std::string column = sql::to_lower(table->columns[i].name); names.contains(column)) out.insert(std::move(column));
  }
  return out;
}

/// Its tokens in lower case, without an AS that repeats the name of a column.
std::vector<std::string> telling_words(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::vector<std::string> out;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.is(i, "AS") && s.symbol(i - 2, ".") && s.at(i - 1) == s.at(i + 1)) ++i;
    else out.push_back(s.is_identifier(i) ? sql::to_lower(s.name(i)) : std::string{s.at(i)});
  }
  return out;
}

/// Whether the source of a view without a binding, which now gives the SQL `again`, still means the view. Other releases wrote other SQL
/// for it. But SQLite puts new names into the SQL alone: then that names an object which the source does not, or the same ones in other places.
bool still_means(const sql::ViewText& view, const std::string& again, const sql::Schema& schema) {
  const std::vector<std::string> was = telling_words(view.sql), is = telling_words(again);
  if (was == is || view.query.source.empty()) return was == is;
  const bool columns = !lists_all_columns(view.query.source);
  const std::set<std::string> named = objects_in(again, schema, columns);
  const auto is_alike = [&](const std::string& a, const std::string& b) {
    return a == b || (named.contains(a) && named.contains(b));
  };
  return std::ranges::includes(named, objects_in(view.sql, schema, columns)) && !std::ranges::equal(was, is, is_alike);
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

std::string view_body(const StoredQuery& query, const Reading& reading) {
  const sql::ViewText plain{.query = {query.source}, .sql = query.sql};
  const bool binds = !query.columns.empty() && !names_temporary(query.sql, reading.schema);
  return (binds ? bound_view(plain, reading).value_or(plain) : plain).body();
}

SqlResult<sql::ViewText> bound_view(sql::ViewText view, Reading reading, std::string_view earlier) {
  reading.text = view.query.source;
  reading.path.reset();
  const auto write = [&](const Node& root, queries::Context context) {
    context.view = true;
    auto written = queries::write_statement(root, reading.text.size(), context);
    if (!written) queries::stop(std::move(written.error().error));
    view.results.clear();
    for (const auto& [name, kind] : written->columns) view.results.push_back({name, kind.type, kind.modifier, kind.exact});
    return view.sql = std::move(written->sql);
  };
  auto bound = bound_text(reading, write, earlier);
  if (!bound) return std::unexpected(std::move(bound.error()));
  view.query = *std::move(bound);
  return view;
}

std::optional<sql::ViewText> adopted_view(const sql::ViewText& view, Reading reading) {
  const std::vector<std::string> callees = callees_in(view.sql);
  reading.callees = &callees;
  const auto again = stored_query(view.query.source.empty() ? view.sql : view.query.source, reading, true);
  if (!again || !still_means(view, again->sql, reading.schema)) return std::nullopt;
  auto bound = bound_view({view.name, view.columns, {again->source}}, reading, view.sql);
  return bound ? std::optional{*std::move(bound)} : std::nullopt;
}

std::optional<std::string> present_source(const sql::ViewText& view, const sql::Schema& schema, const Zone& zone) {
  if (view.is_bound()) return printed_text(view.query, schema);
  if (view.query.source.empty()) return std::nullopt;
  const auto again = stored_query(view.query.source, {.text = "", .schema = schema, .zone = zone}, true);
  return again && still_means(view, again->sql, schema) ? std::optional{view.query.source} : std::nullopt;
}

std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  const sql::ViewText text = sql::ViewText::decode(view.sql);
  const auto source = present_source(text, schema, zone);
  if (!source) return shown_query(view.sql, schema);
  const bool renames = !text.columns.empty() && !lists_all_columns(*source);  // so that it stays updatable
  if (const auto named = renames ? with_result_names(*source, text.columns) : std::nullopt)
    return " " + shown_definition(*named, schema) + ";";
  const sql::ParsedStatement s = sql::parse_statement(view.sql);
  return shown_query(std::string{s.cut({0, sql::find_word(s, {0, s.tokens.size()}, "AS") + 1})} + " " + *source, schema);
}

std::vector<std::string> column_names_of(const sql::View& view, const Reading& reading) {
  std::vector<std::string> out;
  (void)reading.with_context([&](const queries::Context& context) {
    for (NamedKind& column : context.columns_of_view(view)) out.push_back(std::move(column.name));
  });
  return out;
}

bool lists_all_columns(std::string_view query) {
  const Tokens tokens = scan(query);
  for (size_t i = 1; i < tokens.last(); ++i)
    if (tokens.is(i, "*") && tokens.is_any(i + 1, {"FROM", ","})) return true;
  return false;
}

}  // namespace ddb::pg
