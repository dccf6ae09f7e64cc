#include "pg/translate/temporary_names.hpp"

#include <algorithm>
#include <vector>

#include "pg/parse/scan.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/folding.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/sources.hpp"

namespace ddb::pg {

namespace {

/// Whether the name in the tokens [first, last] stands where that of a relation does, outside of FROM.
bool is_place_of_relation(const sql::ParsedStatement& s, size_t first, size_t last) {
  for (const char* const word : {"INTO", "UPDATE", "TABLE", "VIEW", "INDEX", "EXISTS", "REFERENCES", "REINDEX", "ANALYZE"})
    if (s.is(first - 1, word)) return true;
  if (s.symbol(last + 1, ".") || s.is(first - 2, "INDEXED") || (s.is(first - 3, "UPDATE") && s.is(first - 2, "OR"))) return true;
  if (s.is(last + 1, "AS") && s.symbol(last + 2, "(")) return true;  // a part of WITH goes on hiding it
  if (s.symbol(first - 1, "(") && s.at(first - 2).starts_with("pragma_")) return true;
  return s.head.kind == sql::StatementKind::pragma ? first > 2 : s.head.tag == "CREATE INDEX" && s.is(first - 1, "ON");
}

}  // namespace

std::string with_temporary_names(std::string_view statement, const Reading& reading) {
  const std::string text = folded(statement);
  const sql::ParsedStatement s = sql::parse_statement(text);
  const DefinitionSource names{"", reading.schema, reading.path};
  const std::vector<sql::SourceName> sources = sql::sources_of(s);
  bool awaits_name = s.head.tag == "CREATE TABLE" || s.head.tag == "CREATE VIEW";
  sql::Edits edits{text};
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const bool is_string = s.tokens[i].kind == sql::TokenKind::string;
    if (!s.is_name(i) && !is_string) continue;
    const size_t first = s.symbol(i - 1, ".") ? i - 2 : i;
    const std::string space = first < i ? sql::to_lower(s.name(first)) : "", name = s.name(i);
    const std::string stored = temporary_name(name);
    bool is_temporary = false;
    if (awaits_name) {
      awaits_name = i + 1 < s.tokens.size() && !s.symbol(i + 1, "(") && !s.is(i + 1, "AS") && !s.is(i + 1, "USING");
      is_temporary = !awaits_name && (s.head.temporary || space == "temp" || space == "pg_temp");
    } else if (s.is(i - 2, "RENAME") && s.is(i - 1, "TO")) {
      is_temporary = !edits.empty() || has_temporary(reading.schema, s.name(i - 3));
    } else if (has_temporary(reading.schema, stored) && names.existing(space, name) == stored) {
      is_temporary = is_place_of_relation(s, first, i) || std::ranges::count(sources, i, &sql::SourceName::name) > 0;
    }
    if (is_temporary)
      edits.replace(s.tokens[i].offset, s.tokens[i].end(), is_string ? sql::quote_text(stored) : sql::quote_name(stored));
  }
  return edits.empty() ? std::string{statement} : edits.apply();
}

bool names_temporary(std::string_view query, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(query);
  return std::ranges::any_of(sql::sources_of(s),
                             [&](const sql::SourceName& one) { return has_temporary(schema, s.name(one.name)); });
}

bool names_only_unqualified(std::string_view statement, std::string_view name, const sql::Schema& schema) {
  const Tokens tokens = scan(statement);
  bool is_named = false;
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (!tokens.is_name(i)) continue;
    const bool is_it = sql::same_name(tokens.name(i), name);
    if (is_it ? tokens.is(i - 1, ".") : schema.find_view(tokens.name(i)) != nullptr) return false;
    is_named = is_named || is_it;
  }
  return is_named;
}

}  // namespace ddb::pg
