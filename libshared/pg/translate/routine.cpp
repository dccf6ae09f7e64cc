#include "pg/translate/routine.hpp"

#include <algorithm>
#include <array>

#include "pg/query/type_rules.hpp"
#include "pg/translate/block.hpp"
#include "pg/translate/column_names.hpp"
#include "pg/translate/scan.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

constexpr std::string_view text_column = "function_text";

class RoutineParser {
 public:
  explicit RoutineParser(std::string_view text) : text_{text}, tokens_{scan(text)} {}

  SqlResult<std::optional<RoutineCommand>> parse() {
    const bool creates = accept("CREATE");
    const bool replaces = creates && accept("OR") && accept("REPLACE");
    if (creates && (is("FUNCTION") || is("PROCEDURE"))) {
      FunctionCommand command{.routine = {}, .replaces = replaces};
      command.routine.procedure = accept("PROCEDURE") || !accept("FUNCTION");
      if (auto read = function(command.routine); !read) return std::unexpected(read.error());
      return RoutineCommand{std::move(command)};
    }
    if (creates && accept("RULE")) return rule(replaces);
    if (creates) accept("CONSTRAINT");
    if (creates && accept("TRIGGER") && calls_function()) return trigger(replaces);
    if (!creates && accept("DROP")) {
      if (accept("PROCEDURE")) return drop_functions(true);
      if (accept("FUNCTION") || accept("ROUTINE")) return drop_functions(false);
      if (accept("TRIGGER")) return drop_trigger();
      if (accept("RULE")) return drop_rule();
    }
    return std::nullopt;
  }

  /// Behind CREATE FUNCTION.
  SqlResult<void> function(Routine& out) {
    out.definition = text_;
    out.name = name();
    if (!accept_symbol("(")) return error();
    for (bool more = !symbol(")"); more; more = accept_symbol(",")) {
      const bool gives = accept("OUT");
      const bool both = !gives && (accept("INOUT") || (is("IN") && sql::equal_nocase(at(at_ + 1), "OUT") && (at_ += 2) > 0));
      out.variadic = !gives && !both && accept("VARIADIC");
      if (!gives && !both) accept("IN");
      Routine::Column one = column();
      if (accept("DEFAULT") || accept_symbol("=")) one.fallback = value();
      const bool literal = one.fallback.size() > 1 && one.fallback.starts_with('\'') && one.fallback.ends_with('\'');
      out.shown +=
          (out.shown.empty() ? "" : ", ") +
          std::string{gives           ? "OUT "
                      : both          ? "INOUT "
                      : out.variadic  ? "VARIADIC "
                      : out.procedure ? "IN "
                                      : ""} +
          shown_columns({{one.name, one.type}}) +
          (one.fallback.empty() ? "" : " DEFAULT " + one.fallback + (literal ? "::" + shown_columns({{"", one.type}}) : ""));
      out.declared.push_back(one);
      out.modes += gives ? 'o' : both ? 'b' : out.variadic ? 'v' : 'i';
      if (gives || both) out.columns.push_back(one);
      if (!gives || out.procedure) out.arguments.push_back(std::move(one));  // a procedure is given all
    }
    if (!accept_symbol(")")) return error();
    if (!out.columns.empty()) out.returns = out.columns.size() == 1 ? out.columns.front().type : "record";
    while (more()) {
      if (accept("RETURNS")) {
        if (accept("NULL")) {  // ON NULL INPUT
          at_ += 3;
          out.strict = true;
          continue;
        }
        out.rows = accept("SETOF");
        if (!accept("TABLE")) {
          out.returns = type();
          continue;
        }
        out.rows = out.table = true;
        if (!accept_symbol("(")) return error();
        do {
          out.declared.push_back(out.columns.emplace_back(column()));
          out.modes += 't';
        } while (accept_symbol(","));
        if (!accept_symbol(")")) return error();
      } else if (accept("LANGUAGE")) {
        out.language = sql::to_lower(more() && tokens_[at_].kind == TokenKind::string ? literal(text_, tokens_[at_++]) : name());
      } else if (accept("AS")) {
        if (!more() || tokens_[at_].kind != TokenKind::string) return error();
        out.body = literal(text_, tokens_[at_++]);
      } else if (accept("STRICT")) {
        out.strict = true;
      } else if (is("SET")) {
        out.settings.push_back(setting());
      } else if (is("RETURN") || is("BEGIN")) {
        return refuse("0A000", "a function's body without quotes is not supported", "write AS $$ ... $$");
      } else {
        ++at_;  // IMMUTABLE, COST 100, SECURITY DEFINER, SET search_path ...
      }
    }
    if (out.procedure && out.columns.empty()) out.returns = "void";
    if (out.name.empty() || out.body.empty() || out.language.empty()) return error();
    if (out.language != "sql" && out.language != "plpgsql")
      return refuse("0A000", "functions in " + out.language + " are not supported", "write it in sql or plpgsql");
    return {};
  }

 private:
  static std::unexpected<SqlError> error() {
    return refuse("42601", "syntax error in the definition of a function or a trigger");
  }

  bool more() const { return tokens_[at_].kind != TokenKind::end && tokens_[at_].kind != TokenKind::semicolon; }
  std::string_view at(size_t i) const { return text_.substr(tokens_[i].offset, tokens_[i].size); }
  bool is(std::string_view word) const { return tokens_[at_].kind == TokenKind::word && sql::equal_nocase(at(at_), word); }
  bool symbol(std::string_view text) const { return tokens_[at_].kind == TokenKind::symbol && at(at_) == text; }
  bool accept(std::string_view word) { return is(word) && ++at_ > 0; }
  bool accept_symbol(std::string_view text) { return symbol(text) && ++at_ > 0; }
  bool at_name() const { return tokens_[at_].kind == TokenKind::word || tokens_[at_].kind == TokenKind::quoted; }
  std::string name() {
    std::string out = at_name() ? sql::unquote(at(at_++)) : std::string{};
    while (accept_symbol(".")) {
      std::string last = at_name() ? sql::unquote(at(at_++)) : std::string{};
      if (out == "public" || out == "pg_catalog") out = std::move(last);
      else out.append(".").append(last);
    }
    return out;
  }
  bool calls_function() const {
    for (size_t i = at_; i < tokens_.size(); ++i)
      if (tokens_[i].kind == TokenKind::word && sql::equal_nocase(at(i), "EXECUTE")) return true;
    return false;
  }

  /// Up to a comma, a parenthesis that closes, or a word that no type has in it.
  std::string type() {
    static constexpr std::array<std::string_view, 20> ends{
        "LANGUAGE", "AS",  "IMMUTABLE", "STABLE",  "VOLATILE", "STRICT", "CALLED", "SECURITY", "COST", "ROWS",
        "PARALLEL", "SET", "LEAKPROOF", "DEFAULT", "RETURNS",  "WINDOW", "RETURN", "BEGIN",    "NOT",  "EXTERNAL"};
    const size_t first = at_;
    while (more() && !symbol(",") && !symbol(")") && at(at_) != "=" &&
           std::ranges::none_of(ends, [&](auto word) { return is(word); }))
      if (accept_symbol("(")) {
        while (more() && !accept_symbol(")")) ++at_;
      } else {
        ++at_;
      }
    return first == at_ ? std::string{}
                        : sql::to_lower(text_.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset));
  }
  /// An expression, up to a comma or a parenthesis that closes.
  std::string value() {
    const size_t first = at_;
    for (size_t depth = 0; more() && (depth > 0 || (!symbol(",") && !symbol(")"))); ++at_)
      depth += symbol("(") || symbol("[") ? 1 : symbol(")") || symbol("]") ? SIZE_MAX : 0;
    return first == at_ ? std::string{}
                        : std::string{text_.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset)};
  }

  /// SET name TO value, ... or SET TIME ZONE value, without the SET.
  std::string setting() {
    const size_t first = ++at_;
    if (!accept("TIME") || !accept("ZONE")) {
      (void)name();
      if (!accept("TO") && !accept_symbol("=")) accept("FROM");  // CURRENT
    }
    do {
      accept_symbol("-");
      if (more()) ++at_;
    } while (accept_symbol(","));
    return std::string{text_.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset)};
  }

  /// [name] type
  Routine::Column column() {
    const size_t first = at_;
    std::string all = type();
    const bool sole =
        at_ <= first + 1 || all == "double precision" || all.starts_with("character varying") || all.starts_with("timestamp w") ||
        all.starts_with("time w") ||
        (at_ > first + 1 && !(tokens_[first + 1].kind == TokenKind::word || tokens_[first + 1].kind == TokenKind::quoted));
    if (sole) return {"", std::move(all)};
    return {sql::unquote(at(first)),
            sql::to_lower(text_.substr(tokens_[first + 1].offset, tokens_[at_ - 1].end() - tokens_[first + 1].offset))};
  }

  SqlResult<std::optional<RoutineCommand>> trigger(bool replaces) {
    TriggerCommand out{.name = name(),
                       .table = {},
                       .timing = {},
                       .events = {},
                       .condition = {},
                       .function = {},
                       .arguments = {},
                       .definition = std::string{text_},
                       .replaces = replaces};
    if (accept("BEFORE")) out.timing = "BEFORE";
    else if (accept("AFTER")) out.timing = "AFTER";
    else if (accept("INSTEAD") && accept("OF")) out.timing = "INSTEAD OF";
    else return error();
    do {
      const size_t first = at_;
      if (accept("TRUNCATE")) return refuse("0A000", "triggers on TRUNCATE are not supported");
      while (more() && !is("OR") && !is("ON")) ++at_;
      std::string event{text_.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset)};
      for (size_t c = 0; c < tokens_[first].size; ++c) event[c] = static_cast<char>(event[c] & ~32);
      out.events.push_back(std::move(event));
    } while (accept("OR"));
    if (!accept("ON")) return error();
    out.table = name();
    out.each_row = false;
    while (more() && !is("EXECUTE")) {
      if (accept("REFERENCING")) return refuse("0A000", "REFERENCING is not supported in triggers");
      if (accept("ROW")) out.each_row = true;
      else if (accept("WHEN") && symbol("(")) out.condition = parenthesis();
      else ++at_;
    }
    if (!out.each_row && !out.condition.empty())
      return refuse("0A000", "WHEN is not supported in triggers FOR EACH STATEMENT", "let the function look with IF");
    if (!out.each_row && out.timing == "INSTEAD OF") return refuse("0A000", "INSTEAD OF triggers must be FOR EACH ROW");
    ++at_;
    if (!accept("FUNCTION") && !accept("PROCEDURE")) return error();
    out.function = name();
    if (!accept_symbol("(")) return error();
    for (; more() && !symbol(")"); accept_symbol(","))
      if (tokens_[at_].kind == TokenKind::string) out.arguments.push_back(literal(text_, tokens_[at_++]));
      else out.arguments.emplace_back(at(at_++));
    return RoutineCommand{std::move(out)};
  }

  /// What is inside the one at hand.
  std::string parenthesis() {
    const size_t first = ++at_;
    for (int depth = 1; more(); ++at_) {
      depth += symbol("(") ? 1 : symbol(")") ? -1 : 0;
      if (depth == 0) break;
    }
    const std::string out{text_.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset)};
    accept_symbol(")");
    return out;
  }

  bool if_exists() { return accept("IF") && accept("EXISTS"); }

  SqlResult<std::optional<RoutineCommand>> drop_functions(bool procedures) {
    DropFunctionCommand out{.names = {}, .if_exists = if_exists()};
    do {
      DropFunctionCommand::Name one{name(), std::nullopt};
      if (accept_symbol("(")) {
        Routine named;
        for (bool more = !symbol(")"); more; more = accept_symbol(",")) {
          const bool gives = accept("OUT");
          if (!accept("INOUT") && !accept("VARIADIC")) accept("IN");
          const Routine::Column argument = column();
          if (!gives || procedures) named.arguments.push_back(argument);
        }
        one.types = named.signature();
        if (!accept_symbol(")")) return error();
      }
      out.names.push_back(std::move(one));
    } while (accept_symbol(","));
    out.cascades = accept("CASCADE");
    return RoutineCommand{std::move(out)};
  }

  /// name AS ON event TO table [WHERE condition] DO [ALSO | INSTEAD] { NOTHING | statement | (statement; ...) }
  SqlResult<std::optional<RoutineCommand>> rule(bool replaces) {
    RuleCommand out{.name = name(), .table = {}, .event = {}, .condition = {}, .statements = {}, .replaces = replaces};
    if (!accept("AS") || !accept("ON")) return error();
    if (is("SELECT")) return refuse("0A000", "rules ON SELECT are not supported", "CREATE VIEW makes a view");
    out.event = is("INSERT") ? "INSERT" : is("UPDATE") ? "UPDATE" : is("DELETE") ? "DELETE" : "";
    if (out.event.empty() || !(++at_, accept("TO"))) return error();
    out.table = name();
    const auto text = [&](size_t first, size_t end) {
      return first >= end ? std::string{}
                          : std::string{text_.substr(tokens_[first].offset, tokens_[end - 1].end() - tokens_[first].offset)};
    };
    if (accept("WHERE")) {
      const size_t first = at_;
      while (more() && !is("DO")) ++at_;
      out.condition = text(first, at_);
    }
    if (!accept("DO")) return error();
    out.instead = accept("INSTEAD");
    if (!out.instead) accept("ALSO");
    if (accept("NOTHING")) return RoutineCommand{std::move(out)};
    const bool several = accept_symbol("(");
    size_t first = at_;
    for (size_t depth = 0; tokens_[at_].kind != TokenKind::end; ++at_) {
      const bool closes = several && depth == 0 && symbol(")");
      depth += symbol("(") ? 1 : symbol(")") && !closes ? SIZE_MAX : 0;
      if (!closes && (depth > 0 || tokens_[at_].kind != TokenKind::semicolon)) continue;
      if (at_ > first) out.statements.push_back(text(first, at_));
      first = at_ + 1;
      if (closes) return RoutineCommand{std::move(out)};
    }
    if (at_ > first) out.statements.push_back(text(first, at_));
    return out.statements.empty() ? error() : SqlResult<std::optional<RoutineCommand>>{RoutineCommand{std::move(out)}};
  }

  SqlResult<std::optional<RoutineCommand>> drop_rule() {
    DropRuleCommand out{.name = {}, .table = {}, .if_exists = if_exists()};
    out.name = name();
    if (!accept("ON")) return error();
    out.table = name();
    return RoutineCommand{std::move(out)};
  }

  SqlResult<std::optional<RoutineCommand>> drop_trigger() {
    DropTriggerCommand out{.name = {}, .table = {}, .if_exists = if_exists()};
    out.name = name();
    if (!accept("ON")) return std::nullopt;  // SQLite's
    out.table = name();
    return RoutineCommand{std::move(out)};
  }

  std::string_view text_;
  Tokens tokens_;
  size_t at_ = 0;
};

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
  static constexpr std::array<std::string_view, 4> read{"timezone", "time", "bytea_output", "session_replication_role"};
  // What is in these is found anyway.
  static constexpr std::array<std::string_view, 7> usual{"to", "=", ",", "", "public", "pg_catalog", "pg_temp"};
  return std::ranges::any_of(settings, [&](const std::string& one) {
    const Tokens tokens = scan(one);
    const auto at = [&](size_t i) {
      return sql::to_lower(sql::unquote(std::string_view{one}.substr(tokens[i].offset, tokens[i].size)));
    };
    if (at(0) != "search_path") return std::ranges::count(read, at(0)) > 0 || sql::to_lower(body).contains("current_setting");
    for (size_t i = 1; i + 1 < tokens.size(); ++i)
      if (std::ranges::count(usual, at(i)) == 0) return true;
    return false;
  });
}

std::optional<Routine> Routine::of(const sql::View& view) {
  if (!view.name.ends_with(')') || !view.sql.contains(text_column)) return std::nullopt;
  const sql::ParsedStatement s = sql::parse_statement(view.sql);
  if (s.tokens.empty() || s.tokens.back().kind != TokenKind::string) return std::nullopt;
  const std::string text = s.name(s.tokens.size() - 1);
  const auto command = routine_command(text);
  if (!command || !*command || !std::holds_alternative<FunctionCommand>(**command)) return std::nullopt;
  return std::get<FunctionCommand>(**command).routine;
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

SqlResult<std::vector<std::string>> given_to(const Routine& routine, const std::vector<std::string>& said) {
  const size_t count = routine.arguments.size();
  std::vector<std::string> out(count);
  const auto unknown = [&]() { return refuse("42883", "function " + routine.name + " has no such arguments"); };
  for (size_t i = 0; i < said.size(); ++i) {
    const Tokens tokens = scan(said[i]);
    const auto at = [&](size_t token) { return std::string_view{said[i]}.substr(tokens[token].offset, tokens[token].size); };
    // name => value: one token or two
    const bool whole = tokens.size() > 3 && (at(1) == "=>" || at(1) == ":=");
    const std::string halves = tokens.size() > 4 ? std::string{at(1)} + std::string{at(2)} : std::string{};
    const size_t value = whole ? 2 : halves == "=>" || halves == ":=" ? 3 : 0;
    const std::string text = said[i].substr(tokens[value].offset);
    if (routine.variadic && i + 1 >= count && value == 0) {
      std::string& all = out[count - 1];
      if (sql::equal_nocase(at(0), "VARIADIC")) all = said[i].substr(tokens[1].offset);
      else if (all.empty()) all = "ARRAY[" + text + "]";
      else all.insert(all.size() - 1, ", " + text);
      continue;
    }
    const auto named = std::ranges::find_if(
        routine.arguments, [&](const Routine::Column& one) { return sql::same_name(one.name, sql::unquote(at(0))); });
    const size_t place = value == 0 ? i : static_cast<size_t>(named - routine.arguments.begin());
    if (place >= count) return unknown();
    out[place] = text;
  }
  for (size_t i = 0; i < count; ++i) {
    if (!out[i].empty()) continue;
    const bool none = routine.variadic && i + 1 == count;
    if (routine.arguments[i].fallback.empty() && !none) return unknown();
    out[i] = none ? "'{}'" : routine.arguments[i].fallback;
  }
  return out;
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
  const auto command = routine_command(std::string_view{trigger.sql}.substr(begin + 9, end - begin - 9));
  if (!command || !*command || !std::holds_alternative<TriggerCommand>(**command)) return std::nullopt;
  return std::get<TriggerCommand>(**command);
}

SqlResult<std::optional<RoutineCommand>> routine_command(std::string_view statement) { return RoutineParser{statement}.parse(); }

}  // namespace ddb::pg
