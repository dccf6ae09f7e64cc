// CREATE, ALTER, DROP and COMMENT ON COLLATION.
#include <fmt/format.h>

#include <map>

#include "pg/define/command_readers.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/locales.hpp"
#include "pg/define/names.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::commands {

namespace {

/// 42704, or 42501 for one of pg_catalog.
const sql::SchemaObject& users_collation(const Node& names, const Reading& reading) {
  const auto* const found = find_created_collation(reading.schema, queries::collation_named(reading.schema, reading.path, names));
  if (found == nullptr) stop("42501", fmt::format("collation {} belongs to the database system", names.back().text()));
  return *found;
}

std::string new_collation_name(std::string_view space, std::string_view name, const Reading& reading) {
  const sql::ObjectIdentity identity{sql::ObjectKind::collation, schema_for_new(space, reading),
                                     std::string{name}.append(sql::collation_suffix)};
  if (identity.schema == temporary_schema) unsupported("a temporary collation");
  if (sql::same_name(name, "default")) stop("42710", exists_already("collation", std::string{name}));
  return reading.state(sql::new_twin_or_same(reading.schema, sql::stored_name_of(reading.schema, identity.place())), identity);
}

sql::CollationDescriptor copied_collation(const Node& names, const Reading& reading) {
  const std::string order = queries::collation_named(reading.schema, reading.path, names);
  if (order.empty()) stop("42P17", "collation \"default\" cannot be copied");
  if (const auto* const created = find_created_collation(reading.schema, order))
    return *sql::object_as<sql::CollationDescriptor>(*created);
  if (order.ends_with(language_suffix)) return {order, "", "", order.substr(0, order.size() - language_suffix.size())};
  const std::string locale = collation_identity(reading.schema, order).name;
  return define::collation_from({"libc", locale, locale});
}

define::LocaleOptions collation_options(const Node& list) {
  std::map<std::string_view, std::string> given;
  for (const Node& option : list) {
    const Node& value = option["arg"];
    if (!given.emplace(option_name(option), value["names"] ? value["names"].back().text() : value.text()).second)
      stop("42601", "conflicting or redundant options");
  }
  if (given.contains("from") || (given.contains("locale") && (given.contains("lc_collate") || given.contains("lc_ctype"))))
    stop("42601", "conflicting or redundant options");
  const auto take = [&](std::string_view name) {
    auto found = given.extract(name);
    return found ? std::optional{std::move(found.mapped())} : std::nullopt;
  };
  const auto locale = take("locale");
  const std::string deterministic = sql::to_lower(take("deterministic").value_or(""));
  const bool is_loose = deterministic == "false" || deterministic == "off" || deterministic == "0";
  if (!is_loose && !deterministic.empty() && deterministic != "true" && deterministic != "on" && deterministic != "1")
    stop("42601", "deterministic requires a Boolean value");
  define::LocaleOptions out{sql::to_lower(take("provider").value_or("")), take("lc_collate").value_or(locale.value_or("")),
                            take("lc_ctype").value_or(locale.value_or("")), locale, !is_loose};
  given.erase("version");  // each table records its own
  if (given.contains("rules")) unsupported("a collation with rules");
  if (!given.empty()) stop("42601", fmt::format("collation attribute \"{}\" not recognized", given.begin()->first));
  return out;
}

Command create_collation(const Node& node, const Reading& reading) {
  node.skip();
  const Node &names = node["defnames"], &options = node["definition"];
  const std::string_view space = names.at(names.size() - 2).text(), name = names.back().text();
  CollationCommand out{.conditional = says(node, "if_not_exists")};
  if (space == "pg_catalog" && name == "default") {
    define::LocaleOptions locale = collation_options(options);
    if (locale.provider == "icu") locale.lc_collate = locale.lc_ctype = "";
    define::collation_from(locale);  // it refuses what CREATE DATABASE only warns of
    out.names.emplace_back(sql::default_collation_name);
    out.definition = define::database_locale_from(std::move(locale)).value_or(sql::CollationDescriptor{});
    return out;
  }
  out.names.push_back(new_collation_name(space, name, reading));
  const Node& source = options.at(0)["arg"];
  out.definition = options.size() == 1 && option_name(options.at(0)) == "from"
                       ? copied_collation(source["names"] ? source["names"] : source, reading)
                       : define::collation_from(collation_options(options));
  return out;
}

Command drop_collations(const Node& node, const Reading& reading) {
  node.skip();
  CollationCommand out{.kind = CollationCommand::Kind::drop, .cascades = cascades(node)};
  for (const Node& names : node["objects"])
    if (!node["missing_ok"] || queries::find_collation_named(reading.schema, reading.path, names))
      out.names.push_back(users_collation(names, reading).name);
  return out;
}

Command rename_collation(const Node& node, const Reading& reading) {
  node.skip();
  const sql::SchemaObject& collation = users_collation(node["object"], reading);
  const std::string name{(node["newname"] ? node["newname"] : node["object"].back()).text()};
  const std::string wanted =
      new_collation_name(node["newname"] ? collation.identity.schema : text_of(node, "newschema"), name, reading);
  if (!node["newname"] && wanted == collation.name) return NoCommand{"ALTER COLLATION"};
  if (has_relation(reading.schema, wanted)) stop("42710", exists_already("collation", name));
  return as_command({"ALTER COLLATION", collation.name, {RenameObject{wanted}}});
}

Command change_collation_owner(const Node& node, const Reading& reading) {
  node.skip();
  const std::string owner = role_name(node["newowner"]), view = sql::quote_name(users_collation(node["object"], reading).name);
  return AccessCommand{
      .sql = fmt::format("ALTER VIEW {} OWNER TO {}", view, owner.empty() ? "CURRENT_USER" : sql::quote_name(owner)),
      .tag = "ALTER COLLATION",
      .owner = owner};
}

Command comment_on_collation(const Node& node, const Reading& reading) {
  node.skip();
  return as_command({"COMMENT", users_collation(node["object"], reading).name, {SetComment{text_of(node, "comment")}}});
}

Command refresh_collation(const Node& node, const Reading& reading) {
  node.skip();
  CollationCommand out{.kind = CollationCommand::Kind::refresh};
  if (node["dbname"]) out.names.push_back(text_of(node, "dbname"));
  else queries::collation_named(reading.schema, reading.path, node["collname"]);
  return out;
}

}  // namespace

const CommandKinds collation_commands{
    {{"DefineStmt"}, {"OBJECT_COLLATION"}, create_collation},
    {{"DropStmt"}, {"OBJECT_COLLATION"}, drop_collations},
    {{"RenameStmt", "AlterObjectSchemaStmt"}, {"OBJECT_COLLATION"}, rename_collation},
    {{"AlterOwnerStmt"}, {"OBJECT_COLLATION"}, change_collation_owner},
    {{"CommentStmt"}, {"OBJECT_COLLATION"}, comment_on_collation},
    {{"AlterCollationStmt", "AlterDatabaseRefreshCollStmt"}, {}, refresh_collation},
};

}  // namespace ddb::pg::commands
