#include "pg/translate/routine.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/translate/block.hpp"
#include "pg/translate/column_names.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

constexpr std::string_view text_column = "function_text";

/// A stored text with its tree. It holds names as they are stored, so it needs no schema.
struct StoredText {
  std::string text;
  Tree tree;

  static SqlResult<StoredText> of(std::string text, std::string_view node);
  DefinitionSource source() const {
    static const sql::Schema none;
    static const std::optional<std::vector<std::string>> nowhere;
    return {text, none, nowhere};
  }
};

SqlResult<Tree> tree_in_any_spelling(std::string_view text) {
  auto tree = Tree::of(text);
  auto other = tree ? SqlResult<Tree>{std::unexpect} : respelled_tree(text);
  return other ? std::move(other) : std::move(tree);
}

/// Earlier releases took keywords for names, as in f(offset int, time time): the grammar stops at such a word, or behind it.
SqlResult<StoredText> StoredText::of(std::string text, std::string_view node) {
  const auto reach = [](const SqlResult<Tree>& tree) {
    return tree ? SIZE_MAX : tree.error().position.value_or(sql::Position{}).offset;
  };
  auto tree = tree_in_any_spelling(text);
  for (size_t back = 0; !tree && back < 2; ++back) {
    const Tokens tokens = scan(text);
    const Token& word = tokens[std::ranges::lower_bound(tokens, reach(tree), {}, &Token::offset) - tokens.begin() - back];
    if (word.kind != TokenKind::word) continue;
    std::string quoted = std::string{text}.insert(word.end(), "\"").insert(word.offset, "\"");
    auto again = tree_in_any_spelling(quoted);
    if (reach(again) > reach(tree) + 2) text = std::move(quoted), tree = std::move(again), back = SIZE_MAX;
  }
  if (!tree) return tree.error().position.reset(), std::unexpected(tree.error());
  if (!tree->root().is(node)) return refuse("42601", "syntax error in the definition of a function or a trigger");
  return StoredText{std::move(text), *std::move(tree)};
}

std::string written_type(const Node& type, std::string_view text) {
  return sql::to_lower(text.substr(type.offset(), behind_type(text, type) - type.offset()));
}

/// As pg_get_function_arguments() has it.
std::string shown_argument(const Routine::Column& one, char mode, bool procedure) {
  const std::string word = mode == 'o' ? "OUT " : mode == 'b' ? "INOUT " : mode == 'v' ? "VARIADIC " : procedure ? "IN " : "";
  const bool literal = one.fallback.size() > 1 && one.fallback.starts_with('\'') && one.fallback.ends_with('\'');
  return word + shown_columns({one}) +
         (one.fallback.empty() ? "" : " DEFAULT " + one.fallback + (literal ? "::" + shown_columns({{"", one.type}}) : ""));
}

void read_parameters(const StoredText& stored, Routine& out) {
  const DefinitionSource source = stored.source();
  for (const Node& parameter : stored.tree.root()["parameters"]) {
    const std::string_view said = parameter["mode"].text();
    const char mode = said.ends_with("INOUT")      ? 'b'
                      : said.ends_with("OUT")      ? 'o'
                      : said.ends_with("VARIADIC") ? 'v'
                      : said.ends_with("TABLE")    ? 't'
                                                   : 'i';
    const Node& type = parameter["argType"];
    Routine::Column one{std::string{parameter["name"].text()}, written_type(type, stored.text)};
    if (parameter["defexpr"])
      one.fallback = source.text(source.items(token_behind(stored.text, behind_type(stored.text, type))).at(0));
    out.modes += mode;
    out.declared.push_back(one);
    out.table = mode == 't';
    out.variadic = out.variadic || mode == 'v';
    if (mode != 'i' && mode != 'v') out.columns.push_back(one);
    if (out.table) continue;
    out.shown += (out.shown.empty() ? "" : ", ") + shown_argument(one, mode, out.procedure);
    if (mode != 'o' || out.procedure) out.arguments.push_back(std::move(one));  // a procedure is given all
  }
}

/// Those that only tell PostgreSQL's planner something, such as COST and PARALLEL, mean nothing here.
void read_options(const Node& options, Routine& out) {
  for (const Node& option : options) {
    const std::string_view name = option["defname"].text();
    const Node& value = option["arg"];
    if (name == "as") out.body = value.at(0).text();
    else if (name == "language") out.language = sql::to_lower(value.text());
    else if (name == "strict") out.strict = value.text() == "true";
    else if (name == "volatility") out.volatility = value.text().front();
    else if (name == "security") out.definer = value.text() == "true";
    else if (name == "set" && value["kind"].text() == "VAR_SET_VALUE")
      out.settings.emplace_back(value["name"].text() == "timezone" ? "TimeZone" : value["name"].text(), setting_value(value));
  }
}

/// In a function in SQL a column hides an argument of its name, and the function's name before it says that it is the argument.
void number_arguments(Routine& routine, const sql::Schema& schema) {
  if (routine.language != "sql" || std::ranges::all_of(routine.arguments, &std::string::empty, &Routine::Column::name)) return;
  const Place place = pg::place_of(schema, routine.name);
  std::string body;
  bool needed = false;
  for (const std::string_view statement : split(routine.body)) {
    const auto columns = column_names(statement, schema, {std::string{place.schema}});
    const auto number = [&](const std::string& name, const std::string& field, size_t offset) -> std::optional<std::string> {
      if (!field.empty() && !sql::same_name(name, place.name)) return std::nullopt;
      const auto is_it = [&](const Routine::Column& one) { return sql::same_name(one.name, field.empty() ? name : field); };
      const auto argument = std::ranges::find_if(routine.arguments, is_it);
      if (argument == routine.arguments.end()) return std::nullopt;
      needed = needed || !field.empty() || columns.contains(offset);
      if (columns.contains(offset)) return std::nullopt;
      return "$" + std::to_string(argument - routine.arguments.begin() + 1);
    };
    body += with_variables(statement, number) + "\n;";
  }
  if (!needed) return;
  routine.body = std::move(body);
  routine.numbered = true;
}

}  // namespace

SqlResult<Routine> Routine::read(std::string definition) {
  const auto stored = StoredText::of(definition, "CreateFunctionStmt");
  if (!stored) return std::unexpected(stored.error());
  const Node& node = stored->tree.root();
  Routine out{.name = spelled_name(node["funcname"]),
              .procedure = static_cast<bool>(node["is_procedure"]),
              .definition = std::move(definition)};
  read_parameters(*stored, out);
  read_options(node["options"], out);
  out.rows = static_cast<bool>(node["returnType"]["setof"]);
  if (node["returnType"]) out.returns = out.table ? "" : written_type(node["returnType"], stored->text);
  else if (!out.columns.empty()) out.returns = out.columns.size() == 1 ? out.columns.front().type : "record";
  else if (out.procedure) out.returns = "void";
  if (node["sql_body"]) return refuse("0A000", "a function's body without quotes is not supported", "write AS $$ ... $$");
  if (out.language.empty()) return refuse("42P13", "no language specified");
  if (out.body.empty()) return refuse("42P13", "no function body specified");
  if (out.language != "sql" && out.language != "plpgsql")
    return refuse("0A000", "functions in " + out.language + " are not supported", "write it in sql or plpgsql");
  return out;
}

SqlResult<TriggerCommand> TriggerCommand::read(std::string definition) {
  constexpr int64_t before = 2, inserts = 4, deletes = 8, updates = 16, truncates = 32, instead = 64;  // pg_trigger.h
  const auto stored = StoredText::of(definition, "CreateTrigStmt");
  if (!stored) return std::unexpected(stored.error());
  const Node &node = stored->tree.root(), &table = node["relation"];
  const int64_t timing = node["timing"].number(), events = node["events"].number();
  TriggerCommand out{.name = std::string{node["trigname"].text()},
                     .table = std::string{table["relname"].text()},
                     .timing = timing == before    ? "BEFORE"
                               : timing == instead ? "INSTEAD OF"
                                                   : "AFTER",
                     .function = spelled_name(node["funcname"]),
                     .definition = std::move(definition),
                     .replaces = static_cast<bool>(node["replace"]),
                     .each_row = static_cast<bool>(node["row"])};
  if (table["schemaname"] && table["schemaname"].text() != "pg_temp")
    out.table = pg::stored_name(table["schemaname"].text(), table["relname"].text());
  if ((events & truncates) != 0) return refuse("0A000", "triggers on TRUNCATE are not supported");
  if (node["transitionRels"]) return refuse("0A000", "REFERENCING is not supported in triggers");
  if (!out.each_row && node["whenClause"])
    return refuse("0A000", "WHEN is not supported in triggers FOR EACH STATEMENT", "let the function look with IF");
  if (!out.each_row && timing == instead) return refuse("0A000", "INSTEAD OF triggers must be FOR EACH ROW");
  std::string columns;
  for (const Node& column : node["columns"]) columns += (columns.empty() ? " OF " : ", ") + shown_identifier(column.text());
  if ((events & inserts) != 0) out.events.emplace_back("INSERT");
  if ((events & deletes) != 0) out.events.emplace_back("DELETE");
  if ((events & updates) != 0) out.events.push_back("UPDATE" + columns);
  for (const Node& argument : node["args"]) out.arguments.emplace_back(argument.text());
  const DefinitionSource source = stored->source();
  if (node["whenClause"]) out.condition = source.text(source.list_at(source.find(table.offset(), "WHEN")).at(0));
  return out;
}

std::string routine_name(const Node& names, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path) {
  if (names.size() > 1 || !path) return spelled_name(names);
  for (const std::string& space : *path) {
    const std::string stored = stored_name(space, names.back().text()), begin = stored + "(";
    if (std::ranges::any_of(schema.views, [&](const auto& entry) { return entry.second.name.starts_with(begin); })) return stored;
  }
  return spelled_name(names);
}

std::string Routine::signature() const {
  std::vector<Column> types;
  for (const Column& argument : arguments) {
    const size_t end = std::min(argument.type.find_first_of("(["), argument.type.size());
    types.push_back({{}, shown_columns({{{}, argument.type.substr(0, end)}}) + (argument.type.ends_with(']') ? "[]" : "")});
  }
  return shown_columns(types);
}

std::string Routine::stored_name() const {
  std::string out = name + "(";
  for (const Column& argument : arguments) out += (out.ends_with('(') ? "" : ", ") + argument.type;
  return out + ")";
}

std::string Routine::create_text() const {
  return "CREATE VIEW " + sql::quote_name(stored_name()) + " (" + std::string{text_column} + ") AS SELECT " +
         sql::quote_text(definition);
}

bool Routine::minds_settings() const {
  static constexpr std::array<std::string_view, 3> known{"timezone", "bytea_output", "session_replication_role"};
  // What is in these is found anyway.
  static constexpr std::array<std::string_view, 5> usual{",", "", "public", "pg_catalog", "pg_temp"};
  return std::ranges::any_of(settings, [&](const auto& setting) {
    const std::string what = sql::to_lower(setting.first);
    if (what != "search_path") return std::ranges::count(known, what) > 0 || sql::to_lower(body).contains("current_setting");
    const sql::ParsedStatement s = sql::parse_statement(setting.second);
    for (size_t i = 0; i < s.tokens.size(); ++i)
      if (std::ranges::count(usual, sql::to_lower(sql::unquote(s.at(i)))) == 0) return true;
    return false;
  });
}

std::optional<Routine> Routine::of(const sql::View& view) {
  if (!view.name.ends_with(')') || !view.sql.contains(text_column)) return std::nullopt;
  return decoded(view.sql, [&]() -> std::optional<Routine> {
    const sql::ParsedStatement s = sql::parse_statement(view.sql);
    if (s.tokens.empty() || s.tokens.back().kind != TokenKind::string) return std::nullopt;
    auto routine = read(s.name(s.tokens.size() - 1));
    return routine ? std::optional{*std::move(routine)} : std::nullopt;
  });
}

std::vector<Routine> Routine::all(const sql::Schema& schema, std::string_view name, size_t arguments) {
  std::vector<Routine> out;
  for (const auto& [id, view] : schema.views) {
    if (!view.name.ends_with(')') || !sql::same_name(std::string_view{view.name}.substr(0, view.name.find('(')), name)) continue;
    auto found = of(view);
    if (!found || (found->arguments.size() < arguments && !found->variadic)) continue;
    const auto wanted = std::ranges::count_if(found->arguments, [](const Column& one) { return one.fallback.empty(); });
    if (static_cast<size_t>(wanted) <= arguments + (found->variadic ? 1 : 0))
      number_arguments(out.emplace_back(*std::move(found)), schema);
  }
  return out;
}

std::optional<Routine> Routine::find(const sql::Schema& schema, std::string_view name, size_t arguments) {
  std::vector<Routine> found = all(schema, name, arguments);
  return found.empty() ? std::nullopt : std::optional{std::move(found.front())};
}

bool has_effects(const Routine& routine) {
  static constexpr std::array<std::string_view, 14> words{"INSERT",  "UPDATE", "DELETE", "EXECUTE",   "PERFORM",
                                                          "NEXTVAL", "SETVAL", "NOTIFY", "PG_NOTIFY", "CREATE",
                                                          "DROP",    "ALTER",  "CALL",   "TRUNCATE"};
  for (const Token& token : scan(routine.body)) {
    const std::string_view text = std::string_view{routine.body}.substr(token.offset, token.size);
    if (token.kind == TokenKind::word && std::ranges::any_of(words, [&](auto word) { return sql::equal_nocase(word, text); }))
      return true;
  }
  return false;
}

std::string shown_columns(const std::vector<Routine::Column>& columns) {
  std::string out;
  for (const auto& [name, type, fallback] : columns) {
    const uint32_t known = type_of_cast(type);
    out += (out.empty() ? "" : ", ") + (name.empty() ? "" : shown_identifier(name) + " ") +
           (known == oid::unknown ? type : std::string{type_of(known).words});
  }
  return out;
}

std::optional<TriggerCommand> trigger_command(const sql::Trigger& trigger) {
  const size_t begin = trigger.sql.find("BEGIN /* ");
  const size_t end = begin == std::string::npos ? begin : trigger.sql.find(" */", begin);
  if (end == std::string::npos) return std::nullopt;
  return decoded(trigger.sql, [&]() -> std::optional<TriggerCommand> {
    auto command = TriggerCommand::read(trigger.sql.substr(begin + 9, end - begin - 9));
    return command ? std::optional{*std::move(command)} : std::nullopt;
  });
}

bool has_numbered_parameter(std::string_view statement) {
  return std::ranges::count(scan(statement), Form::numbered, &Token::form) > 0;
}

}  // namespace ddb::pg
