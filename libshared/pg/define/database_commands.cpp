// Databases, schemas, extensions, roles and rights.

#include "pg/define/command_readers.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/locales.hpp"
#include "pg/parse/layout.hpp"
#include "pg/type/extensions.hpp"
#include "sql/access/password.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::commands {

namespace {

/// The SQL session has no search path.
void name_relation(const Node& relation, const Reading& reading, SourceEditor& editor) {
  if (!relation["relname"]) return;
  const std::string stored = existing_name(relation, reading);
  if (relation["schemaname"] ? sql::is_twin(stored) : stored != relation["relname"].text())
    editor.replace_name(relation, sql::quote_name(stored));
}

/// Empty if the option is absent or DEFAULT.
std::string database_option(const Node& node, std::string_view name) {
  for (const Node& option : node["options"])
    if (option_name(option) == name) return text_of(option, "arg");
  return {};
}

std::optional<sql::CollationDescriptor> locale_of_database(const Node& node) {
  const auto or_locale = [&](std::string_view name) {
    const std::string own = database_option(node, name);
    return own.empty() ? database_option(node, "locale") : own;
  };
  define::LocaleOptions options{sql::to_lower(database_option(node, "locale_provider")), or_locale("lc_collate"),
                                or_locale("lc_ctype")};
  if (options.provider.empty() && !database_option(node, "icu_locale").empty()) options.provider = "icu";
  if (!or_locale("icu_locale").empty()) options.icu_locale = or_locale("icu_locale");
  return define::database_locale_from(std::move(options));
}

Command create_database(const Node& node, const Reading&) {
  DatabaseCommand out{.name = text_of(node, "dbname"), .creates = true, .locale = locale_of_database(node)};
  for (const Node& option : node["options"]) {
    const std::string_view name = option_name(option);
    const std::string value = sql::to_lower(option["arg"].text());
    if (name == "owner") out.owner = option["arg"].text();
    if (value.empty()) continue;  // DEFAULT
    if (name == "template" && value != "template0" && value != "template1") out.source = option["arg"].text();
    if (name == "encoding" && value != "utf8" && value != "utf-8" && value != "unicode") unsupported("an encoding but UTF8");
  }
  return out;
}

Command drop_database(const Node& node, const Reading&) {
  node["options"].skip();  // the grammar has only FORCE
  return DatabaseCommand{
      .name = text_of(node, "dbname"), .if_exists = says(node, "missing_ok"), .forces = node["options"].size() > 0};
}

Command rename_database(const Node& node, const Reading&) {
  node.skip();
  return DatabaseCommand{.name = text_of(node, "newname"), .alters = true, .source = text_of(node, "subname")};
}

Command defaults(const Node& node, const Reading& reading) {
  const bool of_role = node.is("AlterRoleSetStmt");
  DefaultsCommand out{.tag = of_role ? "ALTER ROLE" : "ALTER DATABASE",
                      .database = text_of(node, of_role ? "database" : "dbname"),
                      .role = role_name(node["role"]),
                      .setting = ShowCommand{text_of(node["setstmt"], "name")}};
  out.own_role = node["role"] && out.role.empty();
  Command said = set(node["setstmt"], reading);
  if (auto* const value = std::get_if<SetCommand>(&said)) out.setting = std::move(*value);
  if (auto* const reset = std::get_if<ResetCommand>(&said)) out.setting = std::move(*reset);
  if (std::holds_alternative<SetTransactionCommand>(said))
    unsupported(out.tag + " ... SET TRANSACTION", "set default_transaction_isolation or default_transaction_read_only");
  return out;
}

Command create_schema(const Node& node, const Reading& reading) {
  const std::string owner = role_name(node["authrole"]);
  SchemaCommand out{.names = {node["schemaname"] ? text_of(node, "schemaname") : owner},
                    .creates = true,
                    .conditional = says(node, "if_not_exists"),
                    .owner = owner};
  node["schemaElts"].skip();
  const SourceText source{reading.text};
  const std::vector<Extent> elements = schema_elements(source);
  for (const char* const kind : {"CreateSeqStmt", "CreateStmt", "ViewStmt", "IndexStmt", "CreateTrigStmt", "GrantStmt"})
    for (size_t i = 0; i < elements.size(); ++i)
      if (node["schemaElts"].at(i).is(kind)) out.elements.push_back(source.text(elements[i]));
  return out;
}

Command drop_schemas(const Node& node, const Reading&) {
  SchemaCommand out{.names = {}, .conditional = says(node, "missing_ok"), .cascades = cascades(node)};
  for (const Node& name : node["objects"]) out.names.emplace_back(name.text());
  return out;
}

Command create_extension(const Node& node, const Reading& reading) {
  node.skip();
  const std::string name = text_of(node, "extname");
  if (find_extension(name) == nullptr) unsupported("CREATE EXTENSION " + name);
  const bool language = CommandLayout::of(SourceText{reading.text}).kind == "language";  // which has the same tree
  if (language && !node["if_not_exists"]) stop("42710", "extension \"" + name + "\" already exists");
  return ExtensionCommand{.names = {name}, .creates = true};
}

Command drop_extensions(const Node& node, const Reading&) {
  node.skip();
  ExtensionCommand out{.names = {}, .cascades = cascades(node)};
  for (const Node& name : node["objects"]) {
    if (find_extension(name.text()) != nullptr) out.names.emplace_back(name.text());
    else if (!node["missing_ok"]) stop("42704", "extension \"" + std::string{name.text()} + "\" does not exist");
  }
  return out;
}

/// Only databases, schemas, relations and functions have owners here.
Command change_owner(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, "objectType");
  if (kind == "DATABASE")
    return DatabaseCommand{.name = text_of(node, "object"), .owner = role_name(node["newowner"]), .alters = true};
  if (kind == "SCHEMA")
    return AccessCommand{.sql = std::string{reading.text}, .tag = "ALTER SCHEMA", .owner = role_name(node["newowner"])};
  if (kind != "TYPE" && kind != "DOMAIN") unsupported("the owner of such an object");
  return NoCommand{"ALTER " + kind};
}

/// The SQL session reads the text, as it does for its own clients.
Command roles_or_rights(const Node& node, const Reading& reading) {
  node.skip();
  SourceEditor editor{reading.text};
  if (node["objtype"].text() == "OBJECT_MATVIEW") editor.replace_kind("TABLE");
  name_relation(node["relation"], reading, editor);
  for (const Node& object : node["objects"]) name_relation(object, reading, editor);
  AccessCommand out{
      .sql = editor.text(), .owner = role_name(node["cmds"].at(0)["newowner"]), .renamed = text_of(node, "subname")};
  const auto kind = sql::access_statement(sql::parse_statement(out.sql));
  if (!kind) unsupported("this change of rights");
  out.tag = node["objtype"].text() == "OBJECT_MATVIEW" ? "ALTER MATERIALIZED VIEW" : kind->tag;
  for (const Node& option : node["options"])
    out.hashed = out.hashed || (option_name(option) == "password" && sql::is_md5_verifier(option["arg"].text()));
  return out;
}

constexpr const char* other_search = "use the configuration simple or english";

Command rename_schema(const Node& node, const Reading&) {
  node.skip();
  return as_command({"ALTER SCHEMA", text_of(node, "subname"), {RenameSchema{text_of(node, "newname")}}});
}

}  // namespace

bool alters_access(const Node& node) {
  const std::string_view kind = node["objtype"].text();
  const Node& change = node["cmds"].at(0);
  if (node["cmds"].size() != 1 || kind == "OBJECT_INDEX" || kind == "OBJECT_TYPE") return false;
  const std::string_view option = change["def"].at(0)["defname"].text();
  return change["subtype"].text() == "AT_ChangeOwner" || option == "audit";
}

const CommandKinds database_commands{
    {{"CreatedbStmt"}, {}, create_database},
    {{"DropdbStmt"}, {}, drop_database},
    {{"AlterDatabaseSetStmt", "AlterRoleSetStmt"}, {}, defaults},
    {{"AlterDatabaseStmt"}, {}, nullptr, "ALTER DATABASE but OWNER TO, RENAME TO and SET"},
    {{"RenameStmt"}, {"OBJECT_DATABASE"}, rename_database},
    {{"CreateSchemaStmt"}, {}, create_schema},
    {{"DropStmt"}, {"OBJECT_SCHEMA"}, drop_schemas},
    {{"RenameStmt"}, {"OBJECT_SCHEMA"}, rename_schema},
    {{"CreateExtensionStmt"}, {}, create_extension},
    {{"DropStmt"}, {"OBJECT_EXTENSION"}, drop_extensions},
    {{"DefineStmt"}, {"OBJECT_TSCONFIGURATION", "OBJECT_TSDICTIONARY"}, nullptr, "CREATE TEXT SEARCH", other_search},
    {{"AlterTSConfigurationStmt", "AlterTSDictionaryStmt"}, {}, nullptr, "ALTER TEXT SEARCH", other_search},
    {{"AlterOwnerStmt"}, {}, change_owner},
    {{"CreateRoleStmt", "AlterRoleStmt", "DropRoleStmt", "GrantStmt", "GrantRoleStmt", "AlterDefaultPrivilegesStmt",
      "DropOwnedStmt", "ReassignOwnedStmt"},
     {},
     roles_or_rights},
    {{"RenameStmt"}, {"OBJECT_ROLE"}, roles_or_rights},
    {{"AlterTableStmt"}, {}, roles_or_rights},  // if alters_access()
};

}  // namespace ddb::pg::commands
