#include "pg/translate/domain.hpp"

#include "pg/parse/scan.hpp"
#include "pg/type/definitions.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view definition_column = "domain_definition";

}  // namespace

std::optional<Domain> Domain::of(const sql::View& view) {
  if (!view.sql.contains(definition_column)) return std::nullopt;
  return decoded(view.sql, [&]() -> std::optional<Domain> {
    const sql::ParsedStatement s = sql::parse_statement(view.sql);
    if (s.tokens.size() < 8 || s.name(4) != definition_column || s.tokens.back().kind != sql::TokenKind::string)
      return std::nullopt;
    return Domain{view.name, s.name(s.tokens.size() - 1)};
  });
}

std::optional<Domain> Domain::find(const sql::Schema& schema, std::string_view name) {
  const sql::View* const view = schema.find_view(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::string Domain::create_text() const {
  return "CREATE VIEW " + sql::quote_name(name) + " (" + std::string{definition_column} + ") AS SELECT " +
         sql::quote_text(definition);
}

std::string Domain::of_column(std::string_view column) const {
  const Tokens tokens = scan(definition);
  std::string out;
  size_t behind = 0;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const std::string_view text = std::string_view{definition}.substr(tokens[i].offset, tokens[i].size);
    const bool check = sql::equal_nocase(text, "CHECK") &&
                       (i < 2 || !sql::equal_nocase(std::string_view{definition}.substr(tokens[i - 2].offset, tokens[i - 2].size),
                                                    "CONSTRAINT"));
    const bool value = tokens[i].kind == sql::TokenKind::word && sql::equal_nocase(text, "VALUE");
    if (!check && !value) continue;
    out += definition.substr(behind, tokens[i].offset - behind) +
           (check ? "CONSTRAINT " + sql::quote_name(constraint()) + " CHECK" : sql::quote_name(column));
    behind = tokens[i].end();
  }
  return out + definition.substr(behind);
}

}  // namespace ddb::pg
