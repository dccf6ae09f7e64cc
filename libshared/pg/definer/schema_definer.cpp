#include "pg/definer/schema_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

/// The statements that give a new schema and all that is in it to a role.
std::vector<std::string> giving_statements(const sql::Schema& schema, const std::string& name, const std::string& role) {
  const std::string to = " OWNER TO " + sql::quote_name(role);
  std::vector<std::string> out{"ALTER TABLE " + sql::quote_name(schema.find_namespace(name)->name) + to};
  const auto add = [&](const auto& objects) {
    for (const auto& [id, object] : objects)
      if (object.identity.schema == name) out.push_back("ALTER TABLE " + sql::quote_name(object.name) + to);
  };
  add(schema.tables);
  add(schema.objects());
  return out;
}

}  // namespace

std::string SchemaDefiner::create_schema(const SchemaCommand& command, bool alone) {
  const std::string& name = command.names.front();
  if (name.empty() && !state().environment.user.empty()) {  // AUTHORIZATION CURRENT_USER
    SchemaCommand named = command;
    named.names = {state().environment.user};
    return create_schema(named, alone);
  }
  const auto schema = this->schema();
  const bool is_public = name == "public";
  const bool exists =
      is_public ? !schema->tables.empty() || schema->objects().size() > schema->extensions.size() + schema->collations.size()
                : find_namespace(*schema, name) != nullptr;
  if (exists || (is_public && command.conditional)) skip(command.conditional, "42P06", exists_already("schema", name));
  if (exists || is_public) return "CREATE SCHEMA";
  if (!sql::can_name_namespace(name) || name.starts_with("pg_"))
    stop("42939", fmt::format("schema name \"{}\" is not supported", name),
         "take one without a point that does not begin with pg_");
  const bool own = is_own(alone);
  const auto roles = state().roles();
  const bool gives = roles && roles->find(command.owner) != nullptr;  // scripts name owners that there are elsewhere
  run_together({stating(sql::new_namespace(*schema, name), {sql::ObjectKind::schema, "", name})},
               alone && command.elements.empty() && !gives);
  create_elements(command);
  if (gives) execute(giving_statements(*this->schema(), name, command.owner));
  if (own) commit();
  return "CREATE SCHEMA";
}

/// As if the new schema was the one that is searched first.
void SchemaDefiner::create_elements(const SchemaCommand& command) {
  if (command.elements.empty()) return;
  const std::string path = *state().settings.get("search_path");
  (void)state().settings.set("search_path", sql::quote_name(command.names.front()) + ", " + path);
  const auto made = define::caught([&] {
    for (const std::string& text : command.elements) perform(*must(unplaced(planner().read(text))));
  });
  (void)state().settings.set("search_path", path);
  must(made);
}

std::string SchemaDefiner::drop_schemas(const SchemaCommand& command, bool alone) {
  bool dropped = false;
  for (const std::string& name : command.names) {
    const auto schema = this->schema();
    const sql::SchemaObject* const space = find_namespace(*schema, name);
    if (name != "public" && (space == nullptr || space->identity.name != name)) {
      skip(command.conditional, "3F000", is_missing("schema", name));
      continue;
    }
    DropCommand views{.kind = "VIEW", .names = {}}, tables{.kind = "TABLE", .names = {}, .cascades = true};
    for (const auto& [id, view] : schema->objects())
      if (view.identity.schema == name && view.name != sql::default_collation_name &&
          (command.cascades || view.kind() != sql::ObjectKind::extension))
        (Partition::of(view) ? tables : views).names.push_back(view.name);
    for (const auto& [id, table] : schema->tables) {
      const auto sequence = sql::Sequence::of(table);
      const bool goes = sequence && sequence->owned && !sql::drawn_from(*schema, table).empty();  // with its table
      if (table.identity.schema == name && !goes) tables.names.push_back(table.name);
    }
    if (!command.cascades && (!views.names.empty() || !tables.names.empty()))
      stop("2BP01", fmt::format("cannot drop schema {} because other objects depend on it", name), "use DROP ... CASCADE");
    const size_t others = views.names.size() + tables.names.size();
    if (name != "public" && others == 1)
      notice("drop cascades to " + (tables.names.empty() ? "view " + views.names[0] : "table " + tables.names[0]));
    if (name != "public" && others > 1) notice(fmt::format("drop cascades to {} other objects", others));
    std::ranges::stable_partition(tables.names, [&](const std::string& one) {  // DEFAULTs go before their sequences
      return schema->find_table(one) == nullptr || !sql::Sequence::of(*schema->find_table(one));
    });
    std::vector<depend::Change> changes;
    for (DropCommand* const all : {&views, &tables}) {
      for (const std::string& object : all->names) changes.push_back(depend::Change::dropping(object, true));
      all->is_planned = true;
    }
    PlannedChange{*this, changes}.run();
    DropCommand itself{.kind = "VIEW", .names = {}, .is_planned = true};
    if (name != "public") itself.names.push_back(space->name);
    for (const DropCommand& all : {views, tables, itself}) {
      if (!all.names.empty()) partitions_.drop(all, false);
      dropped = dropped || !all.names.empty();
    }
  }
  if (alone && dropped) commit();
  return "DROP SCHEMA";
}

/// Whoever may not leave the note can use the extension all the same.
std::string SchemaDefiner::create_extension(const std::string& name, bool alone) {
  const Extension& extension = *find_extension(name);
  if (extension.is_language() || schema()->find_object(extension.note()) != nullptr)
    return skip(true, "42710", exists_already("extension", name)), "CREATE EXTENSION";
  const std::string note = stating(sql::ExtensionDescriptor{name, std::string{extension.version}}.encode(),
                                   {sql::ObjectKind::extension, "public", name});
  if (const auto made = define::caught([&] { run_together({note}, alone); }); !made && made.error().sqlstate != "42501")
    must(made);
  return "CREATE EXTENSION";
}

std::string SchemaDefiner::drop_extensions(const ExtensionCommand& command, bool alone) {
  const bool own = is_own(alone);
  begin();
  for (const std::string& name : command.names) {
    const Extension& extension = *find_extension(name);
    const std::vector<std::string> dependents = extension.dropping_dependents(*schema());
    if (!dependents.empty() && !command.cascades)
      stop("2BP01", fmt::format("cannot drop extension {} because other objects depend on it", name), "use DROP ... CASCADE");
    perform_all(dependents);
    if (schema()->find_object(extension.note()) != nullptr) execute_own("DROP VIEW " + sql::quote_name(extension.note()));
  }
  if (own) commit();
  return "DROP EXTENSION";
}

}  // namespace ddb::pg
