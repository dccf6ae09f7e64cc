// Statements that have nothing to do in ddb, and change no answer in PostgreSQL.
#include "pg/define/command_readers.hpp"
#include "pg/define/names.hpp"
#include "pg/parse/layout.hpp"
#include "pg/type/extensions.hpp"

namespace ddb::pg::commands {

namespace {

Command do_nothing(const Node& node, const Reading& reading) {
  node.skip();
  return NoCommand{CommandLayout::of(SourceText{reading.text}).title};
}

Command create_statistics(const Node& node, const Reading& reading) {
  const std::string name = existing_name(node["relations"].at(0), reading);
  const sql::Table* const table = reading.schema.find_table(name);
  if (table == nullptr) stop("42P01", is_missing("relation", name));
  for (const Node& item : node["exprs"])
    if (item["name"] && table->find_column(item["name"].text()) == nullptr)
      stop("42703", is_missing("column", text_of(item, "name")));
  return do_nothing(node, reading);
}

/// Each has one version.
Command update_extension(const Node& node, const Reading& reading) {
  const Extension* const extension = find_extension(node["extname"].text());
  if (extension == nullptr) stop("42704", is_missing("extension", text_of(node, "extname")));
  for (const Node& version : node["options"])
    if (version["arg"].text() != extension->version) unsupported("version " + text_of(version, "arg") + " of this extension");
  return do_nothing(node, reading);
}

}  // namespace

const CommandKinds idle_commands{
    {{"CreateStatsStmt"}, {}, create_statistics},
    {{"AlterStatsStmt"}, {}, do_nothing},
    {{"DropStmt", "RenameStmt", "AlterObjectSchemaStmt", "AlterOwnerStmt"}, {"OBJECT_STATISTIC_EXT"}, do_nothing},
    {{"AlterOwnerStmt"}, {"OBJECT_LANGUAGE"}, do_nothing},
    {{"GrantStmt"},
     {"OBJECT_TABLESPACE", "OBJECT_PARAMETER_ACL", "OBJECT_FOREIGN_SERVER", "OBJECT_FDW", "OBJECT_LARGEOBJECT"},
     nullptr,
     "a right on a tablespace, a parameter, a large object or foreign data"},
    {{"AlterExtensionStmt"}, {}, update_extension},
};

}  // namespace ddb::pg::commands
