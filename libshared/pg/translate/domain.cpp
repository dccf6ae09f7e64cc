#include "pg/translate/domain.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "pg/type/definitions.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view definition_column = "domain_definition";

}  // namespace

bool draws(std::string_view value) {
  static constexpr std::array<std::string_view, 8> names{"nextval",          "setval",           "random",
                                                         "gen_random_uuid",  "uuid_generate_v1", "uuid_generate_v4",
                                                         "gen_random_bytes", "clock_timestamp"};
  return std::ranges::any_of(scan(value), [&](const Token& token) {
    const std::string name = sql::unquote(value.substr(token.offset, token.size));
    return std::ranges::any_of(names, [&](std::string_view one) { return sql::equal_nocase(one, name); });
  });
}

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

std::string Domain::cast(const std::string& value) const {
  const Tokens tokens = scan(definition);
  const auto is = [&](size_t i, std::string_view word) {
    return i < tokens.size() && sql::equal_nocase(std::string_view{definition}.substr(tokens[i].offset, tokens[i].size), word);
  };
  static constexpr std::array<std::string_view, 6> constraints{"CHECK", "CONSTRAINT", "NOT", "NULL", "DEFAULT", "COLLATE"};
  size_t type = 1;  // its end
  while (type + 1 < tokens.size() && std::ranges::none_of(constraints, [&](std::string_view word) { return is(type, word); }))
    ++type;
  const std::string typed = "(" + value + ")::" + definition.substr(0, tokens[type - 1].end());
  const bool once = draws(value);
  const std::string one = once ? "one.given" : typed;
  std::string holds;
  bool filled = false;
  for (size_t i = type; i + 1 < tokens.size(); ++i) {
    filled = filled || (is(i, "NOT") && is(i + 1, "NULL"));
    if (!is(i, "CHECK") || !is(i + 1, "(")) continue;
    holds += holds.empty() ? "" : " AND ";
    int depth = 0;
    do {
      ++i;
      depth += is(i, "(") ? 1 : is(i, ")") ? -1 : 0;
      const size_t end = i + 1 < tokens.size() ? tokens[i + 1].offset : definition.size();
      holds += is(i, "VALUE") ? "(" + one + ") " : definition.substr(tokens[i].offset, end - tokens[i].offset);
    } while (depth > 0 && i + 2 < tokens.size());
  }
  if (holds.empty() && !filled) return "(" + typed + ")";
  const std::string out =
      "pg_domain(" + one + ", " + (holds.empty() ? "true" : holds) + ", " + sql::quote_text(name) + (filled ? ", 1)" : ")");
  return once ? "(WITH one AS MATERIALIZED (SELECT " + typed + " AS given) SELECT " + out + " FROM one)" : out;
}

}  // namespace ddb::pg
