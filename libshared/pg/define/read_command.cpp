#include "pg/define/read_command.hpp"

#include <algorithm>
#include <array>

#include "pg/define/command_readers.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/translate/respelling.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

namespace commands {

namespace {

struct CommandKind {
  std::string_view node;
  std::string_view object;  // that it is about; empty: any
  Read (*read)(const Node&, const Reading&) = nullptr;
  const char* refused = nullptr;  // in place of a reader
  const char* remedy = "";
};

constexpr const char* other_search = "use the configuration simple or english";
constexpr const char* other_type_change = "ALTER TYPE but for labels, attributes and OWNER TO";
constexpr const char* other_domain_change = "alter the constraints of its columns";

constexpr auto command_kinds = std::to_array<CommandKind>({
    {"TransactionStmt", "", transaction},
    {"VariableSetStmt", "", set},
    {"VariableShowStmt", "", show},
    {"DiscardStmt", "", discard},
    {"ConstraintsSetStmt", "", set_constraints},
    {"LockStmt", "", lock},
    {"ListenStmt", "", listen},
    {"UnlistenStmt", "", listen},
    {"NotifyStmt", "", notify},
    {"VacuumStmt", "", upkeep},
    {"ClusterStmt", "", upkeep},
    {"CheckPointStmt", "", upkeep},
    {"ReindexStmt", "", reindex},

    {"CopyStmt", "", copy},
    {"DeclareCursorStmt", "", declare},
    {"FetchStmt", "", fetch},
    {"ClosePortalStmt", "", close},
    {"PrepareStmt", "", prepare},
    {"ExecuteStmt", "", execute},
    {"DeallocateStmt", "", deallocate},

    {"CreatedbStmt", "", create_database},
    {"DropdbStmt", "", drop_database},
    {"AlterDatabaseSetStmt", "", defaults},
    {"AlterRoleSetStmt", "", defaults},
    {"AlterDatabaseStmt", "", nullptr, "ALTER DATABASE but OWNER TO and SET"},
    {"RenameStmt", "OBJECT_DATABASE", nullptr, "renaming a database", "load a dump into a new one"},
    {"CreateSchemaStmt", "", create_schema},
    {"DropStmt", "OBJECT_SCHEMA", drop_schemas},
    {"RenameStmt", "OBJECT_SCHEMA", nullptr, "renaming a schema", "ALTER TABLE ... SET SCHEMA moves tables to another one"},
    {"CreateExtensionStmt", "", create_extension},
    {"DropStmt", "OBJECT_EXTENSION", drop_extensions},
    {"DefineStmt", "OBJECT_TSCONFIGURATION", nullptr, "CREATE TEXT SEARCH", other_search},
    {"DefineStmt", "OBJECT_TSDICTIONARY", nullptr, "CREATE TEXT SEARCH", other_search},
    {"AlterTSConfigurationStmt", "", nullptr, "ALTER TEXT SEARCH", other_search},
    {"AlterTSDictionaryStmt", "", nullptr, "ALTER TEXT SEARCH", other_search},

    {"AlterOwnerStmt", "", change_owner},
    {"CreateRoleStmt", "", roles_or_rights},
    {"AlterRoleStmt", "", roles_or_rights},
    {"RenameStmt", "OBJECT_ROLE", roles_or_rights},
    {"DropRoleStmt", "", roles_or_rights},
    {"GrantStmt", "OBJECT_FUNCTION", grant_on_routines},
    {"GrantStmt", "OBJECT_PROCEDURE", grant_on_routines},
    {"GrantStmt", "OBJECT_ROUTINE", grant_on_routines},
    {"GrantStmt", "", roles_or_rights},
    {"GrantRoleStmt", "", roles_or_rights},
    {"AlterDefaultPrivilegesStmt", "", roles_or_rights},
    {"DropOwnedStmt", "", roles_or_rights},
    {"ReassignOwnedStmt", "", roles_or_rights},

    {"CreateEnumStmt", "", create_enumeration},
    {"AlterEnumStmt", "", alter_enumeration},
    {"CompositeTypeStmt", "", create_composite},
    {"CreateRangeStmt", "", create_range},
    {"DropStmt", "OBJECT_TYPE", drop_types},
    {"DefineStmt", "OBJECT_COLLATION", nullptr, "CREATE COLLATION", "use one of pg_collation, such as \"sv-x-icu\""},
    {"DefineStmt", "OBJECT_TYPE", nullptr, "CREATE TYPE but AS ENUM, AS RANGE and AS (columns)"},
    {"RenameStmt", "OBJECT_TYPE", nullptr, other_type_change},
    {"RenameStmt", "OBJECT_ATTRIBUTE", nullptr, "RENAME ATTRIBUTE", "drop it, and add another"},
    {"AlterObjectSchemaStmt", "OBJECT_TYPE", nullptr, other_type_change},
    {"CreateDomainStmt", "", create_domain},
    {"DropStmt", "OBJECT_DOMAIN", drop_domains},
    {"AlterDomainStmt", "", nullptr, "ALTER DOMAIN", other_domain_change},
    {"RenameStmt", "OBJECT_DOMAIN", nullptr, "ALTER DOMAIN", other_domain_change},

    {"CreateFunctionStmt", "", create_routine},
    {"DefineStmt", "OBJECT_AGGREGATE", create_aggregate},
    {"DropStmt", "OBJECT_AGGREGATE", drop_routines},
    {"DropStmt", "OBJECT_FUNCTION", drop_routines},
    {"DropStmt", "OBJECT_PROCEDURE", drop_routines},
    {"DropStmt", "OBJECT_ROUTINE", drop_routines},
    {"AlterFunctionStmt", "", nullptr, "ALTER FUNCTION but OWNER TO", "use CREATE OR REPLACE FUNCTION"},
    {"CreateTrigStmt", "", create_trigger},
    {"DropStmt", "OBJECT_TRIGGER", drop_trigger_or_rule},
    {"RuleStmt", "", create_rule},
    {"DropStmt", "OBJECT_RULE", drop_trigger_or_rule},
    {"DoStmt", "", run_block},
});

const CommandKind* kind_of_command(const Node& root) {
  static constexpr CommandKind of_table{"AlterTableStmt", "", roles_or_rights};
  if (root.is(of_table.node)) return alters_access(root) ? &of_table : nullptr;
  const auto is_about = [&](std::string_view object) {
    return std::ranges::any_of(std::array{"removeType", "renameType", "objectType", "objtype", "kind"},
                               [&](const char* member) { return root[member].text() == object; });
  };
  const auto* const found = std::ranges::find_if(
      command_kinds, [&](const CommandKind& one) { return root.is(one.node) && (one.object.empty() || is_about(one.object)); });
  return found == command_kinds.end() ? nullptr : found;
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
  if (space == "pg_catalog" || space == "pg_temp") return std::string{name};
  return DefinitionSource{"", reading.schema, reading.path}.existing(space, name);
}

std::string existing_name(const Node& names, const Reading& reading) {
  names.skip();
  if (names["relname"]) return existing_name(names["schemaname"].text(), names["relname"].text(), reading);
  return existing_name(names.at(names.size() - 2).text(), names.back().text(), reading);
}

SqlResult<std::string> created_name(std::string_view space, std::string_view name, const Reading& reading) {
  if (space.empty() && reading.path && !reading.path->empty()) space = reading.path->front();
  if (space.empty() || space == "public" || space == "pg_catalog") return std::string{name};
  if (space != "pg_temp" && find_namespace(reading.schema, space) == nullptr)
    return refuse("3F000", "schema \"" + std::string{space} + "\" does not exist");
  return stored_name(space, name);
}

SqlResult<std::string> created_name(const Node& names, const Reading& reading) {
  return created_name(names.at(names.size() - 2).text(), names.back().text(), reading);
}

}  // namespace commands

SqlResult<std::shared_ptr<Statement>> command_statement(const Node& root, const Reading& reading) {
  if (root["savepoint_name"]) return Statement::of(reading.text, {.sql = commands::savepoint_sql(root)});
  const auto* const kind = commands::kind_of_command(root);
  if (kind == nullptr) return nullptr;
  if (kind->read == nullptr) return commands::unsupported(kind->refused, kind->remedy);
  auto command = kind->read(root, reading);
  if (!command) return std::unexpected(std::move(command.error()));
  if (const std::string_view clause = root.unread(); !clause.empty())
    return commands::unsupported(std::string{clause} + " in this statement");
  return Statement::of_command(reading.text, *std::move(command));
}

/// Releases have taken CREATE FUNCTION both(offset int). Null: it is no such command.
static std::shared_ptr<Statement> with_keywords_as_names(const Reading& reading, const SqlError& refusal) {
  Draft draft{reading.text};
  SqlResult<Tree> tree = std::unexpected(refusal);
  while (!tree && !draft.is_exhausted() && draft.edit(respelled_at(draft.text(), tree.error()))) tree = Tree::of(draft.text());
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
  const auto word = [&](size_t number) {
    const sql::Token token = sql::Lexer{reading.text, token_behind(reading.text, 0, number)}.next();
    return sql::to_lower(reading.text.substr(token.offset, token.size));
  };
  const std::string verb = word(0);
  const bool defines = verb == "create" || verb == "alter" || verb == "drop";
  const bool own = defines ? std::ranges::count(objects, word(word(1) == "or" ? 3 : 1)) > 0 : std::ranges::count(verbs, verb) > 0;
  if (!defines && !own) return nullptr;
  if (const auto tree = respelled_tree(reading.text))
    if (auto read = command_statement(tree->root(), reading); !read || *read) return read;
  if (!own || (verb == "reindex" && word(2).empty())) return nullptr;  // SQLite's has a name alone, or none
  if (auto read = with_keywords_as_names(reading, refusal)) return read;
  return std::unexpected(refusal);
}

}  // namespace ddb::pg
