#include "pg/translate/prepared.hpp"

#include <algorithm>
#include <array>

#include "pg/translate/local_default.hpp"
#include "pg/translate/names.hpp"
#include "pg/translate/scan.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// A place in the translation becomes one in the client's text.
SqlError in_text(SqlError error, const Translation& translation) {
  if (error.position) error.position->offset = translation.original_offset(error.position->offset);
  return error;
}

SqlError in_text(SqlError error, const std::optional<sql::Edits>& edits) {
  if (error.position && edits) error.position->offset = edits->original_offset(error.position->offset);
  return error;
}

/// Writes the result into `text`.
std::optional<sql::Edits> qualify(std::string& text, const sql::Schema& schema, const std::vector<std::string>& path) {
  auto edits = qualified_names(text, schema, path);
  if (edits) text = edits->apply();
  return edits;
}

/// Of a materialized view. Other statements may be long, and are not read for it.
SqlResult<std::optional<Command>> definition(std::string& text) {
  const sql::Token first = sql::Lexer{text}.next();
  const auto is_verb = [&](std::string_view word) {
    return sql::equal_nocase(std::string_view{text}.substr(first.offset, first.size), word);
  };
  if (is_verb("CREATE") || is_verb("DROP") || is_verb("ALTER") || is_verb("REFRESH")) {
    auto materialized = materialized_command(text);
    if (!materialized) return std::unexpected(materialized.error());
    if (*materialized) return Command{**std::move(materialized)};
  }
  if (is_verb("ALTER")) alter_as_table(text);
  return std::nullopt;
}

}  // namespace

std::string with_present(std::string_view create, int64_t unix_microseconds) {
  std::string out{create};
  if (!sql::to_lower(create).contains("default '")) return out;
  constexpr int64_t day = 86'400'000'000;
  constexpr int64_t epoch = 946'684'800'000'000;  // 2000-01-01
  const Tokens tokens = scan(create);
  const auto at = [&](size_t i) { return create.substr(tokens[i].offset, tokens[i].size); };
  size_t column = 0;
  std::vector<std::pair<Token, std::string>> moments;
  for (size_t i = 1; i + 1 < tokens.size(); ++i) {
    if (at(i) == "," || at(i) == "(") column = i;
    if (!sql::equal_nocase(at(i), "DEFAULT") || tokens[i + 1].kind != sql::TokenKind::string) continue;
    bool moment = false;
    for (size_t word = column; word < i; ++word)
      moment = moment || sql::equal_nocase(at(word), "date") || sql::to_lower(at(word)).starts_with("time");
    const std::string said = sql::to_lower(literal(create, tokens[i + 1]));
    const int64_t days = said == "tomorrow" ? 1 : said == "yesterday" ? -1 : 0;
    const bool whole = days != 0 || said == "today";
    if (!moment || (!whole && said != "now" && said != "now()")) continue;
    const int64_t now = unix_microseconds - epoch;
    const auto text = timestamp_text(whole ? now - now % day + days * day : now, true);
    if (text) moments.emplace_back(tokens[i + 1], *text);
  }
  for (auto one = moments.rbegin(); one != moments.rend(); ++one)
    out.replace(one->first.offset, one->first.size, sql::quote_text(one->second));
  return out;
}

Statement::Statement(std::string source, Translation made, Command what)
    : text{std::move(source)},
      translation{std::move(made)},
      command{std::move(what)},
      kind{sql::parse_statement(sql()).head.kind} {}

SqlResult<std::shared_ptr<Statement>> Statement::make(std::string_view text, const sql::Schema& schema, const Zone& zone,
                                                      const std::optional<std::vector<std::string>>& path,
                                                      std::span<const uint32_t> parameter_types, const queries::Describe& describe) {
  if (auto checked = check_utf8(text); !checked) return std::unexpected(checked.error());
  std::string plain = folded(text);
  const std::optional<sql::Edits> qualified = path ? qualify(plain, schema, *path) : std::nullopt;
  plain = with_local_defaults(plain, schema, zone);
  auto made = definition(plain);
  if (!made) return std::unexpected(in_text(made.error(), qualified));
  if (*made) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(made)}};
  auto early = create_as_command(plain, schema);
  if (!early) return std::unexpected(early.error());
  if (*early) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(early)}};
  const auto calls = routine_calls(plain, schema);
  if (!calls) return std::unexpected(calls.error());
  if (!calls->empty()) return of_command(text, CallsCommand{.text = std::move(plain)});
  auto translation = Translation::of(plain, &schema, {zone, parameter_types, {}, describe});
  if (!translation) return std::unexpected(in_text(translation.error(), qualified));
  if (qualified) translation->come_after(*qualified);
  auto literals = translation->is_typed() ? sql::Edits{translation->sql()} : typed_literals(translation->sql(), schema, zone);
  if (!literals) return std::unexpected(in_text(literals.error(), *translation));
  keep_source(plain, translation->sql(), *literals);
  if (!literals->empty()) translation->change(*std::move(literals));
  if (!translation->quote_as_names()) return refuse("0A000", "a quoted name with both ` and ] in it is not supported");
  auto command = command_of(translation->sql());
  if (!command) return std::unexpected(in_text(command.error(), *translation));
  return std::shared_ptr<Statement>{new Statement{std::string{text}, *std::move(translation), *std::move(command)}};
}

std::shared_ptr<Statement> Statement::of_command(std::string_view text, Command command) {
  return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), std::move(command)}};
}

std::shared_ptr<Statement> Statement::of(std::string_view text, Translation translation, Command command) {
  return std::shared_ptr<Statement>{new Statement{std::string{text}, std::move(translation), std::move(command)}};
}

std::shared_ptr<Statement> Statement::of_sql(std::string_view sql, std::vector<NamedKind> columns) {
  Translation translation = Translation::none(sql);
  translation.set_columns(std::move(columns));
  return std::shared_ptr<Statement>{new Statement{std::string{sql}, std::move(translation), SqlCommand{}}};
}

}  // namespace ddb::pg
