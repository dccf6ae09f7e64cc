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

/// SET SESSION AUTHORIZATION is SET ROLE here: whose rights statements have.
std::string authorization_as_role(std::string_view text) {
  const size_t verb = text.find_first_not_of(" \t\r\n");
  if (verb == text.npos || ((text[verb] | 32) != 's' && (text[verb] | 32) != 'r')) return {};
  if (!sql::equal_nocase(text.substr(verb, 3), "SET") && !sql::equal_nocase(text.substr(verb, 5), "RESET")) return {};
  const sql::ParsedStatement s = sql::parse_statement(text);
  const size_t session = s.is(1, "SESSION") ? 1 : 2;  // behind LOCAL
  if (!s.is(session, "SESSION") || !s.is(session + 1, "AUTHORIZATION")) return {};
  const bool back = s.is(0, "RESET") || s.is(session + 2, "DEFAULT");
  return (s.is(1, "LOCAL") ? "SET LOCAL ROLE " : "SET ROLE ") +
         (back ? "NONE" : std::string{s.cut({session + 2, s.tokens.size()})});
}

/// Of a function, a trigger that calls one, a domain, or a materialized view. Other statements may be long, and are not read for it.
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
  if (!is_verb("CREATE") && !is_verb("DROP")) return std::nullopt;
  if (auto schema = schema_with_elements(text)) return Command{*std::move(schema)};
  auto routine = routine_command(text);
  if (!routine) return std::unexpected(routine.error());
  if (*routine) return Command{**std::move(routine)};
  auto domain = domain_command(text);
  if (!domain) return std::unexpected(domain.error());
  if (*domain) return Command{**std::move(domain)};
  return std::nullopt;
}

/// Of functions that have to run before it; nullopt: it calls none.
SqlResult<std::optional<Command>> calls_of(const std::string& text, const sql::Schema& schema) {
  static constexpr std::array<std::string_view, 7> verbs{"SELECT", "INSERT", "UPDATE", "DELETE", "WITH", "VALUES", "CALL"};
  const sql::Token first = sql::Lexer{text}.next();
  const std::string_view verb = std::string_view{text}.substr(first.offset, first.size);
  if (std::ranges::none_of(verbs, [&](auto one) { return sql::equal_nocase(one, verb); })) return std::nullopt;
  const bool procedure = sql::equal_nocase(verb, "CALL");
  CallsCommand command{.text = procedure ? "SELECT * FROM" + text.substr(first.end()) : text, .procedure = procedure};
  const auto calls = routine_calls(command.text, schema);
  if (!calls) return std::unexpected(calls.error());
  if (!calls->empty()) return Command{std::move(command)};
  if (procedure) return refuse("42883", "procedure" + text.substr(first.end()) + " does not exist");
  return std::nullopt;
}

}  // namespace

SqlResult<std::optional<Command>> prepared_command(std::string_view text) {
  const size_t verb = text.find_first_not_of(" \t\r\n");
  if (verb == text.npos || ((text[verb] | 32) != 'p' && (text[verb] | 32) != 'e')) return std::nullopt;  // most are neither
  const sql::ParsedStatement s = sql::parse_statement(text);
  const bool prepares = s.is(0, "PREPARE") && !s.is(1, "TRANSACTION");
  if (!prepares && !s.is(0, "EXECUTE")) return std::nullopt;
  const size_t end = s.symbol(2, "(") ? sql::skip_parentheses(s, 2, s.tokens.size()) : 2;
  std::vector<std::string> list;
  if (end > 4)
    for (const sql::TokenSpan& one : sql::split_row(s, {3, end - 1})) list.emplace_back(s.cut(one));
  const std::string name = s.is_name(1) ? sql::unquote(folded(s.at(1))) : std::string{};
  if (name.empty() || (prepares ? !s.is(end, "AS") || end + 1 >= s.tokens.size() : end < s.tokens.size()))
    return refuse("42601", "syntax error in " + std::string{prepares ? "PREPARE" : "EXECUTE"});
  if (!prepares) return Command{ExecuteCommand{name, std::move(list)}};
  PrepareCommand command{.name = name, .types = {}, .text = std::string{s.cut({end + 1, s.tokens.size()})}};
  for (const std::string& type : list) {
    const bool array = type.ends_with(']');
    constexpr std::string_view own = "pg_catalog.";
    const size_t begin = type.starts_with(own) ? own.size() : 0;
    const std::string_view element = std::string_view{type}.substr(begin, type.find('[') - begin);
    const uint32_t one = type_of_cast(sql::to_lower(element));
    if (one == oid::unknown && !sql::equal_nocase(element, "unknown"))
      return refuse("42704", "type \"" + type + "\" does not exist");
    command.types.push_back(array ? array_type_of(one).oid : one);
  }
  return Command{std::move(command)};
}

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
                                                      std::span<const uint32_t> parameter_types) {
  if (auto checked = check_utf8(text); !checked) return std::unexpected(checked.error());
  if (const std::string role = authorization_as_role(text); !role.empty()) return make(role, schema, zone, path);
  auto block = do_command(text);
  if (!block) return std::unexpected(block.error());
  auto early = *block ? SqlResult<std::optional<Command>>{Command{**std::move(block)}} : prepared_command(text);
  if (!early) return std::unexpected(early.error());
  if (*early) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(early)}};
  std::string plain = folded(text);
  const std::optional<sql::Edits> qualified = path ? qualify(plain, schema, *path) : std::nullopt;
  plain = with_local_defaults(plain, schema, zone);
  auto made = definition(plain);
  if (!made) return std::unexpected(in_text(made.error(), qualified));
  if (*made) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(made)}};
  early = create_as_command(plain, schema);
  if (!early) return std::unexpected(early.error());
  if (*early) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(early)}};
  plain = with_rows_in_from(plain, schema);
  auto calls = calls_of(plain, schema);
  if (!calls) return std::unexpected(calls.error());
  if (*calls) return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), **std::move(calls)}};
  auto translation = Translation::of(plain, &schema, {zone, parameter_types});
  if (!translation) return std::unexpected(in_text(translation.error(), qualified));
  if (qualified) translation->come_after(*qualified);
  auto literals = translation->by_tree() ? sql::Edits{translation->sql()} : typed_literals(translation->sql(), schema, zone);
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
