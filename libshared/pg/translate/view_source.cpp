#include "pg/translate/view_source.hpp"

#include "pg/translate/names.hpp"
#include "pg/translate/prepared.hpp"
#include "sql/parse/head.hpp"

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
  const size_t begin = create.rfind(begin_mark, query);
  if (begin == create.npos) return {};
  std::string out;
  for (size_t i = begin + begin_mark.size(); i + end_mark.size() < query; ++i) {
    if (create[i] == '\\') ++i;
    out += create[i];
  }
  return out;
}

/// Empty: they refuse it.
std::string as_earlier_releases(const std::string& create, const sql::Schema& schema, const Zone& zone) {
  const auto translation = Translation::by_tokens(create, &schema);
  auto literals = translation ? typed_literals(translation->sql(), schema, zone) : std::unexpected(translation.error());
  std::string sql = literals ? literals->apply() : std::string{};
  return quote_as_names(sql) ? sql : std::string{};
}

}  // namespace

void keep_source(std::string_view statement, std::string_view sql, sql::Edits& edits) {
  const sql::ParsedStatement made = sql::parse_statement(sql);
  const size_t at = query_offset(made);
  if (at == sql.npos) return;
  const sql::ParsedStatement source = sql::parse_statement(statement);
  const std::string_view words = query_of(source);
  if (words.empty() || (words == query_of(made) && edits.empty())) return;
  std::string said;
  for (const char c : words) {
    if (c == '\\' || (c == '/' && said.ends_with('*'))) said += '\\';
    said += c;
  }
  edits.insert(at, std::string{begin_mark} + said + std::string{end_mark});
}

std::string kept_query(const sql::View& view) {
  const size_t at = query_offset(sql::parse_statement(view.sql));
  return at == std::string::npos ? std::string{} : kept_source(view.sql, at);
}

std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  const sql::ParsedStatement stored = sql::parse_statement(view.sql);
  const size_t at = query_offset(stored);
  const std::string source = at == std::string::npos ? std::string{} : kept_source(view.sql, at);
  if (source.empty()) return shown_query(view.sql);
  const std::string create = view.sql.substr(0, view.sql.rfind(begin_mark, at)) + source;
  const auto again = Statement::make(create, schema, zone, std::nullopt);
  const auto is_stored = [&](const std::string& sql) { return query_of(sql::parse_statement(sql)) == query_of(stored); };
  const bool same = (again && is_stored((*again)->sql())) || is_stored(as_earlier_releases(create, schema, zone));
  return shown_query(same ? create : view.sql);
}

}  // namespace ddb::pg
