#include "sqlite/endless_queries.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "sql/parse/lexer.hpp"
#include "sql/parse/sources.hpp"

namespace ddb::sqlite {

namespace {

struct CommonTable {
  std::string name;
  sql::TokenSpan body;
};

/// name [(columns)] AS [[NOT] MATERIALIZED] (body)
std::vector<CommonTable> common_tables(const sql::ParsedStatement& s) {
  std::vector<CommonTable> all;
  const size_t last = s.tokens.size();
  for (size_t i = 1; i < last; ++i) {
    if (!s.is_name(i) || !(s.is(i - 1, "WITH") || s.is(i - 1, "RECURSIVE") || s.symbol(i - 1, ","))) continue;
    size_t next = s.symbol(i + 1, "(") ? sql::skip_parentheses(s, i + 1, last) : i + 1;
    if (!s.is(next++, "AS")) continue;
    while (s.is(next, "NOT") || s.is(next, "MATERIALIZED")) ++next;
    if (s.symbol(next, "(")) all.push_back({s.name(i), {next, sql::skip_parentheses(s, next, last)}});
  }
  return all;
}

bool has_keyword(const sql::ParsedStatement& s, std::string_view word) {
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is(i, word)) return true;
  return false;
}

/// LIKE depends on PRAGMA case_sensitive_like.
bool uses_session_state(const sql::ParsedStatement& s) {
  constexpr std::array<std::string_view, 4> words{"LIKE", "changes", "total_changes", "last_insert_rowid"};
  return std::ranges::any_of(words, [&](std::string_view word) { return has_keyword(s, word); });
}

/// REGEXP, MATCH, LIKE and GLOB call functions without parentheses.
bool calls_any(const sql::ParsedStatement& s, const std::set<std::string>& functions) {
  for (size_t i = 0; i < s.tokens.size() && !functions.empty(); ++i) {
    const bool may_call = s.symbol(i + 1, "(") || s.is(i, "REGEXP") || s.is(i, "MATCH") || s.is(i, "LIKE") || s.is(i, "GLOB");
    if (may_call && s.is_identifier(i) && functions.contains(sql::to_lower(s.name(i)))) return true;
  }
  return false;
}

}  // namespace

bool may_be_endless(const sql::ParsedStatement& s) {
  if (has_keyword(s, "generate_series")) return true;
  if (!has_keyword(s, "UNION")) return false;
  const auto sources = sql::sources_of(s);
  return std::ranges::any_of(common_tables(s), [&](const CommonTable& table) {
    return std::ranges::any_of(sources, [&](const sql::SourceName& source) {
      return source.name > table.body.first && source.name < table.body.last && sql::same_name(s.name(source.name), table.name);
    });
  });
}

bool is_generator(const sql::ParsedStatement& s) {
  if (s.head.kind != sql::StatementKind::select || !s.is(0, "WITH") || !may_be_endless(s) || uses_session_state(s)) return false;
  const auto tables = common_tables(s);
  return std::ranges::all_of(sql::sources_of(s), [&](const sql::SourceName& source) {
    const auto is_named = [&](const CommonTable& table) { return sql::same_name(s.name(source.name), table.name); };
    return s.is(source.name, "SELECT") || s.is(source.name, "VALUES") ||
           (source.schema == source.name && std::ranges::any_of(tables, is_named));
  });
}

bool begins_like_generator(std::string_view sql) {
  const sql::Token first = sql::Lexer{sql}.next();
  return sql::equal_nocase(sql.substr(first.offset, first.size), "WITH");
}

QueryTraits traits_of(std::string_view sql, const sql::Schema& schema, const std::set<std::string>& functions) {
  std::vector<std::string_view> texts{sql};
  QueryTraits traits;
  for (size_t i = 0; i < texts.size(); ++i) {
    const sql::ParsedStatement s = sql::parse_statement(texts[i]);
    if (calls_any(s, functions)) traits.calls_program = true;
    if (uses_session_state(s) || traits.calls_program) traits.is_portable = false;
    if (may_be_endless(s)) traits.may_be_endless = true;
    for (const sql::SourceName& source : sql::sources_of(s)) {
      const sql::View* const view = schema.find_view(s.name(source.name));
      if (view != nullptr && std::ranges::count(texts, view->sql) == 0) texts.emplace_back(view->sql);
    }
  }
  return traits;
}

}  // namespace ddb::sqlite
