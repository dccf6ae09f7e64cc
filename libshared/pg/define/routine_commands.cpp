// Functions, procedures, the triggers that call them, rules and DO. A routine and a trigger are stored as their text: this gives the
// names in it their stored form, and ../translate/routine.cpp reads it, now and whenever it is used.
#include <fmt/format.h>

#include <map>
#include <set>

#include "pg/define/command_readers.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/names.hpp"
#include "pg/define/rule.hpp"
#include "pg/define/targets.hpp"
#include "pg/parse/escaped_strings.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/fixed_moments.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::commands {

namespace {

Routine::Column argument_of_type(const Node& type, const Reading& reading) {
  SourceEditor editor{reading.text};
  fix_names(type, reading, editor);
  return {{}, sql::to_lower(editor.type_text(type))};
}

DropFunctionCommand::Name named_routine(const Node& function, std::string_view kind, const Reading& reading) {
  Routine named{};
  for (const Node& argument : function["objfuncargs"]) {
    if (argument["mode"].text() == "FUNC_PARAM_OUT" && kind != "PROCEDURE") continue;
    named.arguments.push_back(argument_of_type(argument["argType"], reading));
  }
  for (const Node& type : function["objargs"])
    if (kind == "OPERATOR" && type["names"]) named.arguments.push_back(argument_of_type(type, reading));
  DropFunctionCommand::Name first{routine_name(function["objname"], reading.schema, reading.path),
                                  function["args_unspecified"] ? std::nullopt : std::optional{named.signature()}};
  for (const queries::Callee& one : routines_named(function["objname"], reading.schema, reading.path)) {
    if (sql::same_name(one.name, first.name)) continue;  // the others are overloads further along the path
    if (!first.types) stop("42725", fmt::format("function name \"{}\" is not unique", function["objname"].back().text()));
    if (DropFunctionCommand::Name other{one.name, first.types};
        first.views_in(reading.schema).empty() && !other.views_in(reading.schema).empty())
      return other;
  }
  return first;
}

/// The stored name of the view that holds it. 42883, 42725.
std::string sole_routine(const Node& function, std::string_view kind, const Reading& reading) {
  const auto named = named_routine(function, kind, reading);
  const std::vector<std::string> found = named.views_in(reading.schema);
  if (found.empty()) stop("42883", "function " + named.name + "(" + named.types.value_or("") + ") does not exist");
  if (found.size() > 1) stop("42725", "function name \"" + named.name + "\" is not unique");
  return found.front();
}

/// True of the stored name of a twin, or of an object outside public.
bool differs_from_own(const std::string& stored, const Reading& reading) {
  return place_of(reading.schema, stored).name != stored;
}

/// The names in RETURN and BEGIN ATOMIC mean what they do now, whatever the search path of a caller is.
void fix_body(const Node& body, const Reading& reading, SourceEditor& editor) {
  fix_names(body, reading, editor);
  std::set<const Node*> aliases;
  std::set<std::string_view> parts;
  for (const Node* const part : nodes_with(body, "ctename")) parts.insert((*part)["ctename"].text());
  for (const Node* const clause : nodes_with(body, "lockedRels"))
    for (const Node& alias : (*clause)["lockedRels"]) aliases.insert(&alias);
  for (const Node* const relation : nodes_with(body, "relname")) {
    if ((*relation)["schemaname"] || aliases.contains(relation) || parts.contains((*relation)["relname"].text())) continue;
    if (const std::string stored = existing_name(*relation, reading); has_relation(reading.schema, stored))
      editor.replace_name(*relation, qualified_name(reading.schema, stored));
  }
}

/// CREATE FUNCTION, PROCEDURE or AGGREGATE.
Command create_routine(const Node& node, const Reading& reading) {
  node.skip();
  const std::string text = folded(reading.text);
  SourceEditor editor{text};
  const Node& names = node[node.is("DefineStmt") ? "defnames" : "funcname"];
  const std::string space = schema_for_new(names.at(names.size() - 2).text(), reading);
  const std::string name = reading.state(sql::stored_name_of_routine(reading.schema, {space, names.back().text()}),
                                         {sql::ObjectKind::routine, space, std::string{names.back().text()}});
  if (differs_from_own(name, reading)) editor.replace_object(sql::quote_name(name));
  fix_names(node[node.is("DefineStmt") ? "args" : "parameters"], reading, editor);
  const bool table = node["parameters"].back()["mode"].text() == "FUNC_PARAM_TABLE";  // whose type stands there only
  fix_body(node["sql_body"], reading, editor);
  if (!table) fix_names(node["returnType"], reading, editor);
  for (const Node& option : node["definition"]) {  // of an aggregate
    const Node& value = option["arg"];
    if (option["defname"].text().contains("type")) {
      fix_names(value, reading, editor);
    } else if (value["names"]) {
      const std::string function = routine_name(value["names"], reading.schema, reading.path);
      if (differs_from_own(function, reading)) editor.replace_name(value, sql::quote_name(function));
    }
  }
  return RoutineCommand{FunctionCommand{must(Routine::read(editor.text())), says(node, "replace")}};
}

/// An operator is stored as a function that has the symbol as its name, and calls the operator's function.
Command create_operator(const Node& node, const Reading& reading) {
  node.skip();
  const Node& names = node["defnames"];
  const std::string_view symbol = names.back().text();
  std::map<std::string_view, const Node*> options;
  for (const Node& option : node["definition"])
    if (option["arg"]["names"]) options[option_name(option) == "procedure" ? "function" : option_name(option)] = &option["arg"];
  if (!options.contains("function") || !options.contains("rightarg")) stop("42P13", "an operator needs FUNCTION and RIGHTARG");
  if (!options.contains("leftarg") || queries::is_comparison(symbol)) unsupported("CREATE OPERATOR for a prefix or a comparison");
  Routine wanted{};
  for (const char* const side : {"leftarg", "rightarg"}) wanted.arguments.push_back(argument_of_type(*options.at(side), reading));
  const std::string function = routine_name((*options.at("function"))["names"], reading.schema, reading.path);
  const auto found = DropFunctionCommand::Name{function, wanted.signature()}.views_in(reading.schema);
  const auto callee = found.empty() ? std::nullopt : Routine::of(*reading.schema.find_routine(found.front()));
  if (!callee || callee->rows || callee->returns.empty())
    unsupported("CREATE OPERATOR without a user's function that returns one value");
  const std::string space = schema_for_new(names.at(names.size() - 2).text(), reading);
  const std::string name = reading.state(sql::stored_name_of_routine(reading.schema, {space, symbol}),
                                         {sql::ObjectKind::routine, space, std::string{symbol}});
  const std::string body = fmt::format("SELECT {}($1, $2)", shown_place(place_of(reading.schema, function), true));
  const char* const volatility = callee->volatility == 'i' ? "IMMUTABLE" : callee->volatility == 's' ? "STABLE" : "VOLATILE";
  const bool is_created_type = reading.schema.find_type(callee->returns) != nullptr;
  const std::string text =
      fmt::format("CREATE FUNCTION {}({}, {}) RETURNS {} LANGUAGE sql {} AS {}", sql::quote_name(name), wanted.arguments[0].type,
                  wanted.arguments[1].type, is_created_type ? sql::quote_name(callee->returns) : callee->returns, volatility,
                  sql::quote_text(body));
  return as_command({"CREATE OPERATOR", name, {PlainStep{RoutineCommand{FunctionCommand{must(Routine::read(text))}}}}});
}

Command drop_operators(const Node& node, const Reading& reading) {
  node.skip();
  DropFunctionCommand out{.tag = "DROP FUNCTION", .names = {}, .if_exists = says(node, "missing_ok"), .cascades = cascades(node)};
  for (const Node& one : node["objects"]) out.names.push_back(named_routine(one, "OPERATOR", reading));
  return as_command({"DROP OPERATOR", "", {PlainStep{RoutineCommand{std::move(out)}}}});
}

/// The SQL session knows a function by the name of its view.
Command grant_on_routines(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "objtype"), tag = node["is_grant"] ? "GRANT" : "REVOKE";
  std::string views;
  for (const Node& object : node["objects"]) {
    if (node["targtype"].text() != "ACL_TARGET_ALL_IN_SCHEMA") {
      const bool is_built_in = named_routine(object, kind, reading).views_in(reading.schema).empty() &&
                               !queries::signatures_of(object["objname"].back().text()).empty();
      const auto is_public = [](const Node& role) { return role["roletype"].text() == "ROLESPEC_PUBLIC"; };
      if (!is_built_in) append(views, sql::quote_name(sole_routine(object, kind, reading)));
      else if (!node["is_grant"] && std::ranges::any_of(node["grantees"], is_public))
        unsupported("revoking a built-in function from PUBLIC");
      continue;
    }
    schema_for_new(object.text(), reading);  // the schema has to exist
    for (const auto& [id, view] : reading.schema.routines)
      if (const auto one = Routine::of(view);
          one && view.identity.schema == object.text() && (kind == "ROUTINE" || one->procedure == (kind == "PROCEDURE")))
        append(views, sql::quote_name(view.name));
  }
  if (views.empty()) return NoCommand{tag};
  const DefinitionSource source = source_of(reading);
  const Extent objects = granted_objects(source);
  return AccessCommand{
      .sql = source.text({0, objects.begin}) + "FUNCTION " + views + " " + source.text({objects.end, reading.text.size()}),
      .tag = tag};
}

Command drop_routines(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "removeType");
  DropFunctionCommand out{.tag = "DROP " + kind, .names = {}, .if_exists = says(node, "missing_ok"), .cascades = cascades(node)};
  for (const Node& function : node["objects"])
    if (!define::skips_object(node, function, reading)) out.names.push_back(named_routine(function, kind, reading));
  return RoutineCommand{std::move(out)};
}

/// A function has the owner of the view that holds it.
Command change_routine_owner(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "objectType");
  const std::string found = sole_routine(node["object"], kind, reading);
  const std::string owner = text_of(node["newowner"], "rolename");
  return AccessCommand{
      .sql = "ALTER VIEW " + sql::quote_name(found) + " OWNER TO " + (owner.empty() ? "CURRENT_USER" : sql::quote_name(owner)),
      .tag = "ALTER " + kind,
      .owner = owner};
}

Command alter_routine(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "objtype");
  define::skips_object(node, node["func"], reading);
  return as_command(
      {"ALTER " + kind, sole_routine(node["func"], kind, reading), {AlterRoutine{routine_options(node, reading.text)}}});
}

Command rename_routine(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, node["newschema"] ? "objectType" : "renameType");
  define::skips_object(node, node["object"], reading);
  const std::string view = sole_routine(node["object"], kind, reading);
  const std::string wanted = changed_name(node, view, reading);
  if (node["newschema"] && wanted == sql::without_arguments(view)) return NoCommand{"ALTER " + kind};
  return as_command({"ALTER " + kind, view, {RenameObject{wanted}}});
}

/// A comment on a built-in function is discarded.
Command comment_on_routine(const Node& node, const Reading& reading) {
  node.skip();
  const auto found = named_routine(node["object"], object_of(node, "objtype"), reading).views_in(reading.schema);
  if (found.empty() && !queries::signatures_of(node["object"]["objname"].back().text()).empty()) return NoCommand{"COMMENT"};
  if (found.size() != 1) {
    queries::check_unless_lenient(reading.strictness, sql::Leniency::discarded_comment,
                                  [&] { sole_routine(node["object"], object_of(node, "objtype"), reading); });
    return NoCommand{"COMMENT"};
  }
  return as_command({"COMMENT", found.front(), {SetComment{text_of(node, "comment")}}});
}

Command rename_trigger_or_rule(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "renameType");
  return as_command({"ALTER " + kind,
                     existing_name(node["relation"], reading),
                     {RenameTrigger{text_of(node, "subname"), text_of(node, "newname"), kind == "RULE"}}});
}

Command create_trigger(const Node& node, const Reading& reading) {
  node.skip();
  const std::string text = folded(reading.text);
  SourceEditor editor{text};
  const std::string table = existing_name(node["relation"], reading);
  const std::string function = routine_name(node["funcname"], reading.schema, reading.path);
  if (differs_from_own(table, reading)) editor.replace_name(node["relation"], sql::quote_name(table));
  if (differs_from_own(function, reading)) editor.replace_trigger_function(sql::quote_name(function));
  fix_names(node["whenClause"], reading, editor, true);
  if (const sql::Table* const rows = reading.schema.find_table(table))
    fix_moments(reading, node["whenClause"], *rows, {"new", "old"}, editor);
  return RoutineCommand{must(TriggerCommand::read(editor.text()))};
}

Command create_rule(const Node& node, const Reading& reading) {
  node.skip();
  return RoutineCommand{define::read_rule(node, existing_name(node["relation"], reading), reading)};
}

Command drop_trigger_or_rule(const Node& node, const Reading& reading) {
  node.skip();
  const Node& names = node["objects"].at(0);  // [schema,] table, its own
  const std::string name{names.back().text()};
  const std::string table = existing_name(names.at(names.size() - 3).text(), names.at(names.size() - 2).text(), reading);
  if (node["removeType"].text() == "OBJECT_RULE") return RoutineCommand{DropRuleCommand{name, table, says(node, "missing_ok")}};
  return RoutineCommand{DropTriggerCommand{name, table, says(node, "missing_ok")}};
}

Command run_block(const Node& node, const Reading& reading) {
  std::string_view body;
  for (const Node& option : node["args"]) {
    const std::string_view said = option["arg"].text();
    if (option_name(option) == "as") body = said;
    else if (!sql::equal_nocase(said, "plpgsql")) unsupported("DO in the language " + std::string{said}, "write it in plpgsql");
  }
  if (body.empty()) stop("42601", "no inline code specified");
  return DoCommand{must(block_of(reading.escapes ? with_escapes(body) : std::string{body}))};
}

}  // namespace

const CommandKinds routine_commands{
    {{"GrantStmt"}, {"OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE"}, grant_on_routines},
    {{"AlterOwnerStmt"}, {"OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE", "OBJECT_AGGREGATE"}, change_routine_owner},
    {{"DefineStmt"}, {"OBJECT_OPERATOR"}, create_operator},
    {{"DropStmt"}, {"OBJECT_OPERATOR"}, drop_operators},
    {{"AlterOwnerStmt"}, {"OBJECT_OPERATOR"}, change_routine_owner},
    {{"CreateFunctionStmt"}, {}, create_routine},
    {{"DefineStmt"}, {"OBJECT_AGGREGATE"}, create_routine},
    {{"DropStmt"}, {"OBJECT_AGGREGATE", "OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE"}, drop_routines},
    {{"CommentStmt"}, {"OBJECT_AGGREGATE", "OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE"}, comment_on_routine},
    {{"AlterFunctionStmt"}, {}, alter_routine},
    {{"RenameStmt", "AlterObjectSchemaStmt"},
     {"OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE", "OBJECT_AGGREGATE"},
     rename_routine},
    {{"RenameStmt"}, {"OBJECT_TRIGGER", "OBJECT_RULE"}, rename_trigger_or_rule},
    {{"CreateTrigStmt"}, {}, create_trigger},
    {{"DropStmt"}, {"OBJECT_TRIGGER", "OBJECT_RULE"}, drop_trigger_or_rule},
    {{"RuleStmt"}, {}, create_rule},
    {{"DoStmt"}, {}, run_block},
};

}  // namespace ddb::pg::commands
