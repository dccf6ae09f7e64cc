#include "pg/translate/routine.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <set>
#include <utility>

#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/query/print/printer.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/access/rights.hpp"
#include "sql/access/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg {

namespace {

/// A stored text with its tree. It holds names as they are stored, so it needs no schema.
struct StoredText {
  std::string text;
  Tree tree;

  static SqlResult<StoredText> of(std::string text, std::string_view node);
};

SqlResult<StoredText> StoredText::of(std::string text, std::string_view node) {
  auto tree = tree_of_stored_command(text);
  if (!tree) return tree.error().position.reset(), std::unexpected(tree.error());
  if (!tree->root().is(node) && (node != "CreateFunctionStmt" || !tree->root().is("DefineStmt")))
    return refuse("42601", "syntax error in the definition of a function or a trigger");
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

void read_parameters(const StoredText& stored, const Node& parameters, Routine& out) {
  const SourceText source{stored.text};
  for (const Node& parameter : parameters) {
    const std::string_view said = parameter["mode"].text();
    const char mode = said == "FUNC_PARAM_INOUT"      ? 'b'
                      : said == "FUNC_PARAM_OUT"      ? 'o'
                      : said == "FUNC_PARAM_VARIADIC" ? 'v'
                      : said == "FUNC_PARAM_TABLE"    ? 't'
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

void read_hint(std::string_view name, std::string_view value, Routine::Hints& hints) {
  if (name == "cost") std::from_chars(value.begin(), value.end(), hints.cost);
  else if (name == "rows") std::from_chars(value.begin(), value.end(), hints.rows);
  else if (name == "parallel") hints.parallel = value == "safe" ? 's' : value == "restricted" ? 'r' : 'u';
}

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
    else read_hint(name, value.text(), out.hints);
  }
}

/// Options for moving frames, parallel plans and sizes only make PostgreSQL faster.
SqlResult<Routine> read_aggregate(const StoredText& stored, Routine out) {
  const Node& node = stored.tree.root();
  const SourceText source{stored.text};
  out.name = spelled_name(node["defnames"]), out.language = "sql", out.volatility = 'i';
  if (!node["oldstyle"] && CommandLayout::of(source).is_ordered_set)
    return refuse("0A000", "ordered-set aggregates are not supported");
  read_parameters(stored, node["args"].at(0), out);
  Routine::Aggregate& aggregate = out.aggregate.emplace(Routine::Aggregate{});
  for (const Node& option : node["definition"]) {
    const std::string_view name = option["defname"].text();
    const Node& value = option["arg"];
    const auto words = [&] {
      if (value.is("String") || !value) return std::string{value.text()};
      return source.text(source.items(token_behind(stored.text, option.offset(), 2)).at(0));
    };
    const auto function = [&] { return value["names"] ? spelled_name(value["names"]) : words(); };
    if (name == "sfunc" || name == "sfunc1") aggregate.step = function();
    if (name == "finalfunc") aggregate.final = function();
    if (name == "stype" || name == "stype1") aggregate.state = sql::to_lower(words());
    if (name == "initcond" || name == "initcond1") aggregate.initial = words();
    if (name == "finalfunc_extra") aggregate.final_extra = !sql::equal_nocase(words(), "false");
    if (name != "basetype" || sql::equal_nocase(sql::unquote(words()), "any")) continue;
    out.declared = out.arguments = {{"", sql::to_lower(words())}};
    out.modes = "i", out.shown = shown_columns(out.arguments);
  }
  if (aggregate.step.empty() || aggregate.state.empty()) return refuse("42P13", "aggregate sfunc and stype must be specified");
  if (aggregate.state == "internal") return refuse("0A000", "aggregates with a state of type internal are not supported");
  if (!out.columns.empty()) return refuse("0A000", "aggregates cannot have output arguments");
  out.returns = aggregate.state;
  out.body = "SELECT " + queries::aggregate_part(aggregate.step, out.arguments.size() + 1);
  return out;
}

SqlResult<void> add_transition(const Node& transition, TriggerCommand& trigger) {
  const bool is_new = bool{transition["isNew"]};
  const std::string& event = trigger.events.back();
  const std::string words = is_new ? "NEW TABLE" : "OLD TABLE";
  if (!transition["isTable"]) return refuse("0A000", "ROW variable naming in the REFERENCING clause is not supported");
  if (trigger.timing != "AFTER") return refuse("42P17", "transition table name can only be specified for an AFTER trigger");
  if (event == "TRUNCATE") return refuse("0A000", "TRUNCATE triggers with transition tables are not supported");
  if (trigger.events.size() > 1)
    return refuse("0A000", "transition tables cannot be specified for triggers with more than one event");
  if (event != "INSERT" && event != "UPDATE" && event != "DELETE")
    return refuse("0A000", "transition tables cannot be specified for triggers with column lists");
  if (event == (is_new ? "DELETE" : "INSERT")) return refuse("42P17", words + " cannot be specified for a trigger on " + event);
  if (!std::exchange(is_new ? trigger.new_table : trigger.old_table, transition["name"].text()).empty())
    return refuse("42P17", words + " cannot be specified multiple times");
  if (trigger.old_table == trigger.new_table) return refuse("42P17", "OLD TABLE name and NEW TABLE name cannot be the same");
  return {};
}

bool is_users_type(std::string_view written) {
  return type_of_cast(sql::unquote(written.substr(0, written.find('[')))) == oid::unknown;
}

/// A stored name has no schema if that is public. A type that is called as a built-in one needs it all the same.
std::string without_public(const std::string& type) {
  for (const std::string_view prefix : {"public.", "\"public\"."})
    if (type.starts_with(prefix) && is_users_type(type.substr(prefix.size()))) return type.substr(prefix.size());
  return type;
}

bool calls_users_function(const Node& node) {
  return (node.is("FuncCall") && queries::signatures_of(node["funcname"].back().text()).empty()) ||
         std::ranges::any_of(node, calls_users_function);
}

/// Visits what a condition in either dialect reads of NEW and OLD, with its place there.
void for_each_row_field(const std::string& condition, const std::function<void(TriggerCommand::RowField, Extent)>& visit) {
  if (condition.empty()) return;
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select} + condition;
  const SourceText source{condition};
  Draft draft{query};
  const auto tree = draft.parsed({});
  if (!tree) return;
  for (const Node* const column : nodes_with(tree->root(), "fields")) {
    const Node &row = (*column)["fields"].at(0), &field = (*column)["fields"].at(1);
    const size_t begin = draft.original_offset(column->offset()) - select.size();
    if (row.text() == "new" || row.text() == "old")
      visit({row.text() == "new", std::string{field.is("String") ? field.text() : "*"}}, {begin, source.behind_name(begin)});
  }
}

constexpr size_t row_name_size = 3;  // of NEW and OLD

/// What sql::FunctionTrigger::columns stands for. The choice is a stored format, and leaves out rows in quotes.
std::vector<sql::RowReference> row_columns(std::string_view condition) {
  const sql::ParsedStatement s = sql::parse_statement(condition);
  std::vector<sql::RowReference> out = sql::row_references(s, s.all());
  std::erase_if(out, [&](const sql::RowReference& one) {
    return !sql::equal_nocase(condition.substr(one.begin, row_name_size), one.is_new ? "new" : "old") ||
           condition[one.end - 1] == '*' || sql::same_name(one.column, "tableoid");
  });
  return out;
}

}  // namespace

SqlResult<Routine> Routine::read(std::string definition) {
  const auto stored = StoredText::of(definition, "CreateFunctionStmt");
  if (!stored) return std::unexpected(stored.error());
  const Node& node = stored->tree.root();
  Routine out;
  out.name = spelled_name(node["funcname"]);
  out.procedure = static_cast<bool>(node["is_procedure"]);
  out.definition = std::move(definition);
  if (node.is("DefineStmt")) return read_aggregate(*stored, std::move(out));
  read_parameters(*stored, node["parameters"], out);
  read_options(node["options"], out);
  out.rows = static_cast<bool>(node["returnType"]["setof"]);
  if (node["returnType"]) out.returns = out.table ? "" : written_type(node["returnType"], stored->text);
  else if (!out.columns.empty()) out.returns = out.columns.size() == 1 ? out.columns.front().type : "record";
  else if (out.procedure) out.returns = "void";
  if (node["sql_body"]) out.language = "sql", out.body = BodyLayout::of(SourceText{stored->text}, node["sql_body"]).script;
  if (out.language.empty()) return refuse("42P13", "no language specified");
  if (out.body.empty() && !node["sql_body"]) return refuse("42P13", "no function body specified");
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
                     .each_row = static_cast<bool>(node["row"]),
                     .deferrable = static_cast<bool>(node["deferrable"]),
                     .deferred = static_cast<bool>(node["initdeferred"])};
  if (table["schemaname"] && table["schemaname"].text() != "pg_temp")
    out.table = sql::plain_stored_name({table["schemaname"].text(), table["relname"].text()});
  if (!sql::fits_in_comment(fit_for_comment(out.definition)))
    return refuse("0A000", "a name with */ in it is not supported in a trigger");
  if ((events & truncates) != 0 && out.each_row) return refuse("0A000", "TRUNCATE FOR EACH ROW triggers are not supported");
  if (timing == instead && (node["whenClause"] || node["columns"]))
    return refuse("0A000", "INSTEAD OF triggers cannot have WHEN conditions or column lists");
  if (!out.each_row && timing == instead) return refuse("0A000", "INSTEAD OF triggers must be FOR EACH ROW");
  std::string columns;
  for (const Node& column : node["columns"]) columns += (columns.empty() ? " OF " : ", ") + shown_identifier(column.text());
  if ((events & inserts) != 0) out.events.emplace_back("INSERT");
  if ((events & deletes) != 0) out.events.emplace_back("DELETE");
  if ((events & updates) != 0) out.events.push_back("UPDATE" + columns);
  if ((events & truncates) != 0) out.events.emplace_back("TRUNCATE");
  for (const Node& transition : node["transitionRels"])
    if (auto added = add_transition(transition, out); !added) return std::unexpected(added.error());
  out.condition_calls = calls_users_function(node["whenClause"]);
  for (const Node& argument : node["args"]) out.arguments.emplace_back(argument.text());
  const SourceText source{stored->text};
  if (node["whenClause"]) out.condition = source.text(source.enclosed(node["whenClause"]));
  for (const Node& column : node["columns"]) out.columns.emplace_back(column.text());
  for_each_row_field(out.condition, [&](TriggerCommand::RowField field, Extent) { out.row_fields.push_back(std::move(field)); });
  return out;
}

std::string routine_name(const Node& names, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path) {
  const std::string_view space = names.at(names.size() - 2).text(), name = names.back().text();
  if (space == stored_routines) return std::string{name};
  if (space.empty()) return NameResolver{schema, path}.routine(name);
  return sql::stored_name_of_routine(schema, {space == "pg_catalog" ? "public" : space, name});
}

std::string Routine::signature() const {
  std::vector<Column> types;
  for (const Column& argument : arguments) {
    std::string type = argument.type.substr(0, argument.type.find('['));
    if (const size_t open = type.find('('); open != std::string::npos) type.erase(open, type.find(')') + 1 - open);
    type = shown_columns({{{}, type}});
    if (std::ranges::count(type, '"') == 2 && type.starts_with('"') && type.ends_with('"') && is_users_type(type))
      type = sql::unquote(type);
    types.push_back({{}, type + (argument.type.ends_with(']') ? "[]" : "")});
  }
  return shown_columns(types);
}

Routine Routine::transition() const {
  Routine out = *this;
  out.arguments.insert(out.arguments.begin(), {"", aggregate->state});
  out.declared = out.arguments, out.modes.insert(0, "i"), out.volatility = 'v';
  out.aggregate.reset();
  return out;
}

std::optional<Routine> Routine::of(const sql::SchemaObject& view) {
  const auto* const stored = sql::object_as<sql::RoutineDescriptor>(view);
  if (stored == nullptr) return std::nullopt;
  auto routine = decoded(stored->source, [&] { return read(stored->source); });
  if (!routine) return std::nullopt;
  routine->definer = routine->definer && stored->definer;
  return *std::move(routine);
}

std::optional<Routine> Routine::find(const sql::Schema& schema, std::string_view name) {
  const sql::SchemaObject* const view = schema.find_routine(std::string{name} + "()");
  return view == nullptr ? std::nullopt : of(*view);
}

std::vector<queries::Callee> routines_named(const Node& names, const sql::Schema& schema,
                                            const std::optional<std::vector<std::string>>& path) {
  std::vector<queries::Callee> out;
  if (schema.routines.empty() || names.at(0).text() == "pg_catalog") return out;
  const std::string name = routine_name(names, schema, path);
  // A function of public is found outside the path too, but must not hide a built-in one then.
  if (names.size() == 1 && path && std::ranges::count(*path, "public") == 0 && queries::is_built_in(name)) return out;
  std::set<std::string> signatures;  // a function hides one with the same arguments further along the path
  const auto add_where = [&](const auto& is_meant) {
    for (const auto& [id, view] : schema.routines) {
      auto found = is_meant(view) ? Routine::of(view) : std::nullopt;
      if (!found || !signatures.insert(found->signature()).second) continue;
      found->restricted = schema.access && (sql::is_restricted(*schema.access, id) ||
                                            sql::is_closed(*schema.access, sql::scope_of(schema, view.name)));
      out.push_back(static_cast<queries::Callee&&>(*found));
    }
  };
  add_where([&](const sql::SchemaObject& view) { return sql::same_name(sql::without_arguments(view.name), name); });
  if (out.empty() || names.size() > 1 || !path) return out;
  const std::string_view first = place_of(schema, out.front().stored_name()).schema;
  for (const std::string& space : *path)
    if (const Place place{space, names.back().text()}; space != first && !space.starts_with("pg_"))
      add_where([&](const sql::SchemaObject& view) { return view.identity.place() == place; });
  return out;
}

std::vector<std::string> DropFunctionCommand::Name::views_in(const sql::Schema& schema) const {
  std::vector<std::string> found;
  for (const auto& [id, view] : schema.routines) {
    const auto routine = Routine::of(view);
    if (routine && routine->name == name && (!types || routine->signature() == *types)) found.push_back(view.name);
  }
  return found;
}

std::string TriggerCommand::create_text(const std::string& named, bool temporary) const {
  const std::string verb = named.substr(0, named.find(' '));
  std::string event = verb == "TRUNCATE" ? "DELETE" : verb;
  for (size_t i = 0; verb == "UPDATE" && i < columns.size(); ++i) {
    const bool is_plain = queries::sql_name(columns[i]) == columns[i];  // SQLite reserves other words
    event.append(i == 0 ? " OF " : ", ").append(is_plain ? shown_identifier(columns[i]) : sql::quote_name(columns[i]));
  }
  const std::string stored = fmt::format("{} on {}, {}", name, table, sql::to_lower(verb));
  sql::FunctionTrigger body{fit_for_comment(definition)};
  for (const sql::RowReference& one : row_columns(condition))
    body.columns.push_back({condition.substr(one.begin, row_name_size), sql::quote_name(one.column)});
  // Release 0.3 cannot read these kinds, and would skip them because of pg_fires() (RT4).
  const bool is_new_kind = has_transitions() || events.back() == "TRUNCATE";
  const std::string when = timing == "INSTEAD OF" || (is_new_kind && !temporary)
                               ? ""
                               : fmt::format(" WHEN pg_fires({}{})", sql::quote_text(stored),
                                             temporary && each_row && timing == "BEFORE" ? ", " + sql::quote_text(table) : "");
  return fmt::format("CREATE {}TRIGGER {} {} {} ON {}{} {}", temporary ? "TEMP " : "", sql::quote_name(stored), timing, event,
                     sql::quote_name(table), when, printed_body(body));
}

std::string TriggerCommand::condition_with(int64_t tableoid) const {
  sql::Edits edits{condition};
  for_each_row_field(condition, [&](const RowField& field, Extent place) {
    if (field.column == "tableoid") edits.replace(place.begin, place.end, fmt::format("{}::oid", tableoid));
  });
  return edits.apply();
}

std::string TriggerCommand::text_in_place_of(const sql::Trigger& trigger) const {
  const auto is_it = [&](const std::string& event) { return event.starts_with(descriptor_of(trigger).event); };
  const auto event = std::ranges::find_if(events, is_it);
  sql::TriggerMarks marks = descriptor_of(trigger).marks;
  if (!marks.partition.empty()) marks.partition = table;
  return sql::placed_trigger(create_text(event == events.end() ? events.front() : *event, false),
                             marks.partition.empty() ? table : trigger.table, marks);
}

std::string shown_columns(const std::vector<Routine::Column>& columns) {
  std::string out;
  for (const auto& [name, type, fallback] : columns) {
    const size_t begin = type.starts_with("pg_catalog.") ? type.find('.') + 1 : 0;
    const uint32_t known = type_of_cast(type.substr(begin, type.find('[') - begin));
    out += (out.empty() ? "" : ", ") + (name.empty() ? "" : shown_identifier(name) + " ") +
           (known == oid::unknown ? without_public(type) : std::string{type_of(known).words} + (type.contains('[') ? "[]" : ""));
  }
  return out;
}

std::optional<TriggerCommand> trigger_command(const sql::Trigger& trigger) {
  const std::optional<sql::FunctionTrigger>& stored = descriptor_of(trigger).function;
  if (!stored) return std::nullopt;
  return decoded(trigger.sql, [&]() -> std::optional<TriggerCommand> {
    auto command = TriggerCommand::read(from_comment(stored->source));
    if (!command) return std::nullopt;
    const std::vector<sql::RowReference> before = row_columns(command->condition);
    sql::Edits edits{command->condition};
    for (size_t i = 0; i < std::min(before.size(), stored->columns.size()); ++i)
      if (const std::string& now = stored->columns[i].name; before[i].column != sql::unquote(now))
        edits.replace(before[i].begin + row_name_size, before[i].end, "." + now);
    command->condition = edits.apply();
    return *std::move(command);
  });
}

std::optional<Routine> built_in_trigger(const TriggerCommand& trigger) {
  const std::string& name = trigger.function;
  const std::vector<std::string>& arguments = trigger.arguments;
  Routine routine{};
  routine.name = name, routine.language = "plpgsql", routine.returns = "trigger";
  if (name == "suppress_redundant_updates_trigger") {
    routine.body = "BEGIN IF NEW::text = OLD::text THEN RETURN NULL; END IF; RETURN NEW; END";
    return routine;
  }
  if (name != "tsvector_update_trigger" || arguments.size() < 3) return std::nullopt;
  std::string texts;
  for (size_t i = 2; i < arguments.size(); ++i) texts += ", NEW." + sql::quote_name(arguments[i]);
  routine.body = fmt::format("BEGIN NEW.{} := to_tsvector({}, concat_ws(' '{})); RETURN NEW; END", sql::quote_name(arguments[0]),
                             sql::quote_text(arguments[1]), texts);
  return routine;
}

}  // namespace ddb::pg
