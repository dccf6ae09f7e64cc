#include "pg/translate/domain.hpp"

#include "pg/parse/scan.hpp"
#include "pg/type/definitions.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"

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
  sql::Edits edits{definition};
  for (size_t i = 0; i < tokens.last(); ++i) {
    if (tokens.is(i, "VALUE")) edits.replace(tokens[i].offset, tokens[i].end(), sql::quote_name(column));
    if (tokens.is(i, "CHECK") && !tokens.is(i - 2, "CONSTRAINT"))
      edits.replace(tokens[i].offset, tokens[i].end(), "CONSTRAINT " + sql::quote_name(constraint()) + " CHECK");
  }
  return edits.apply();
}

}  // namespace ddb::pg
