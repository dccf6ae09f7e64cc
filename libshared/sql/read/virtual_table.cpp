#include "sql/read/virtual_table.hpp"

#include <string>

#include "sql/parse/schema.hpp"
#include "sql/parse/text_definition.hpp"

namespace ddb::sql {

bool is_statistics_table(std::string_view name) {
  constexpr std::string_view stem = "sqlite_stat";
  return name.size() == stem.size() + 1 && same_name(name.substr(0, stem.size()), stem) && is_digit(name.back());
}

std::optional<Error> virtual_table(const ParsedStatement& s) {
  if (!s.is(0, "CREATE") || !s.is(1, "VIRTUAL") || !s.is(2, "TABLE")) return std::nullopt;
  size_t name = s.is(3, "IF") ? 6 : 3;
  if (s.symbol(name + 1, ".")) name += 2;
  const size_t module = find_word(s, {name, s.tokens.size()}, "USING") + 1;
  if (!s.is_name(name) || !s.is_name(module)) return std::nullopt;
  if (same_name(s.name(module), "fts5")) return std::nullopt;
  const bool older_text = same_name(s.name(module), "fts3") || same_name(s.name(module), "fts4");
  return Error{Code::refused, "virtual tables of this kind are not supported: " + s.name(name) + " USING " + s.name(module),
               std::string{older_text ? "use fts5; or " : ""} + "ddb-route --skip-virtual leaves it out", s.name(name)};
}

std::optional<Error> written_virtual_table(const ParsedStatement& s) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.tokens[i].kind != TokenKind::string) continue;
    const std::string text = s.name(i);
    if (auto error = virtual_table(parse_statement(text))) return error;
    if (const auto table = parse_text_definition(text))
      return Error{Code::refused, "a full-text table cannot be written into sqlite_schema: " + table->name,
                   "give the whole dump to ddb-route, or the file to ddb-route import", table->name};
  }
  return std::nullopt;
}

}  // namespace ddb::sql
