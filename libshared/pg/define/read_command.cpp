#include "pg/define/read_command.hpp"

#include <algorithm>
#include <array>

#include "pg/define/command_readers.hpp"
#include "pg/define/targets.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

namespace commands {

namespace {

const CommandKind* kind_of_command(const Node& root) {
  if (root.is("AlterTableStmt") && !alters_access(root)) return nullptr;
  const auto is_about = [&](std::string_view object) {
    return std::ranges::any_of(std::array{"removeType", "renameType", "objectType", "objtype", "kind"},
                               [&](const char* member) { return root[member].text() == object; });
  };
  for (const CommandKinds* const kinds : {&idle_commands, &session_commands, &query_commands, &routine_commands,
                                          &collation_commands, &type_commands, &database_commands})
    for (const CommandKind& one : *kinds)
      if (std::ranges::count(one.nodes, root.type()) > 0 && (one.objects.empty() || std::ranges::any_of(one.objects, is_about)))
        return &one;
  return nullptr;
}

/// Savepoints are the SQL session's own.
std::string savepoint_sql(const Node& root) {
  const std::string_view kind = root["kind"].text();
  return (kind == "TRANS_STMT_SAVEPOINT" ? "SAVEPOINT "
          : kind == "TRANS_STMT_RELEASE" ? "RELEASE "
                                         : "ROLLBACK TO ") +
         sql::quote_name(root["savepoint_name"].text());
}

}  // namespace

std::string_view option_name(const Node& option) {
  option.skip();
  return option["defname"].text();
}

std::string role_name(const Node& role) {
  role.skip();
  return text_of(role, "rolename");
}

std::string existing_name(std::string_view space, std::string_view name, const Reading& reading) {
  if (space == "pg_catalog") return std::string{name};
  return DefinitionSource{"", reading.schema, reading.path}.existing(space, name);
}

std::string existing_name(const Node& names, const Reading& reading) {
  names.skip();
  if (names["relname"]) return existing_name(names["schemaname"].text(), names["relname"].text(), reading);
  return existing_name(names.at(names.size() - 2).text(), names.back().text(), reading);
}

std::string schema_for_new(std::string_view space, const Reading& reading) {
  if (space.empty() && reading.path) return creation_schema(*reading.path);
  if (space.empty() || space == "public" || space == "pg_catalog") return "public";
  if (space != "pg_temp" && find_namespace(reading.schema, space) == nullptr)
    stop("3F000", "schema \"" + std::string{space} + "\" does not exist");
  return std::string{space == "pg_temp" ? temporary_schema : space};
}

std::string created_name(sql::ObjectKind kind, std::string_view space, std::string_view name, const Reading& reading) {
  const std::string chosen = schema_for_new(space, reading);
  return reading.state(sql::stored_name_of(reading.schema, {chosen, name}), {kind, chosen, std::string{name}});
}

std::string changed_name(const Node& node, const std::string& stored, const Reading& reading) {
  const Place place = place_of(reading.schema, stored);
  if (place.schema == temporary_schema || node["newschema"].text().starts_with("pg_"))
    stop("0A000", "cannot move objects into or out of temporary and system schemas");
  const std::string space = schema_for_new(node["newschema"] ? node["newschema"].text() : place.schema, reading);
  const Place wanted{space, node["newschema"] ? place.name : node["newname"].text()};
  const auto stored_name = reading.schema.find_routine(stored) != nullptr ? sql::stored_name_of_routine : sql::stored_name_of;
  const sql::SchemaObject* const object = reading.schema.find_object(stored);
  const sql::ObjectKind kind = object != nullptr ? object->kind() : sql::ObjectKind::unstated;
  return reading.state(stored_name(reading.schema, wanted), {kind, space, std::string{wanted.name}});
}

std::string created_name(sql::ObjectKind kind, const Node& names, const Reading& reading) {
  return created_name(kind, names.at(names.size() - 2).text(), names.back().text(), reading);
}

}  // namespace commands

SqlResult<std::shared_ptr<Statement>> command_statement(const Node& root, const Reading& reading) {
  if (root["savepoint_name"]) return Statement::of(reading.text, {.sql = commands::savepoint_sql(root)});
  const auto* const kind = commands::kind_of_command(root);
  if (kind == nullptr) return nullptr;
  return define::caught([&] {
    if (kind->read == nullptr) define::unsupported(kind->refused, kind->remedy);
    if (auto skipped = define::check_targets(root, reading)) return Statement::of_command(reading.text, *std::move(skipped));
    Command command = kind->read(root, reading);
    if (const std::string_view clause = root.unread(); !clause.empty())
      define::unsupported(std::string{clause} + " in this statement");
    return Statement::of_command(reading.text, std::move(command));
  });
}

/// Releases have taken CREATE FUNCTION both(offset int). Null: it is no such command.
static std::shared_ptr<Statement> with_keywords_as_names(const Reading& reading, const SqlError& refusal) {
  Draft draft{reading.text};
  SqlResult<Tree> tree = std::unexpected(refusal);
  while (!tree && !draft.is_exhausted() && draft.respell_at(tree.error())) tree = Tree::of(draft.text());
  Reading quoted = reading;
  quoted.text = draft.text();
  return tree ? command_statement(tree->root(), quoted).value_or(nullptr) : nullptr;
}

SqlResult<std::shared_ptr<Statement>> respelled_command(const Reading& reading, const SqlError& refusal) {
  static constexpr auto verbs = std::to_array<std::string_view>(
      {"begin",   "start",  "commit",   "end",    "abort",  "rollback", "set",     "reset",   "show",
       "discard", "copy",   "declare",  "fetch",  "move",   "close",    "prepare", "execute", "deallocate",
       "lock",    "listen", "unlisten", "notify", "vacuum", "do",       "reindex", "grant",   "revoke"});
  static constexpr auto objects = std::to_array<std::string_view>(
      {"database", "schema", "extension", "type", "domain", "function", "procedure", "rule", "role", "user"});
  const SourceText source{reading.text};
  const CommandLayout head = CommandLayout::of(source);
  const std::string& verb = head.verb;
  const bool defines = verb == "create" || verb == "alter" || verb == "drop";
  const bool own = defines ? std::ranges::count(objects, head.kind) > 0 : std::ranges::count(verbs, verb) > 0;
  if (!defines && !own) return nullptr;
  if (const auto tree = respelled_tree(reading.text))
    if (auto read = command_statement(tree->root(), reading); !read || *read) return read;
  if (!own || (verb == "reindex" && source.at(2).empty())) return nullptr;  // SQLite's has a name alone, or none
  if (auto read = with_keywords_as_names(reading, refusal)) return read;
  return std::unexpected(refusal);
}

}  // namespace ddb::pg
