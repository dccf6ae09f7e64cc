// Enumerations, composite types, ranges and domains.
#include <fmt/format.h>

#include <algorithm>

#include "pg/define/command_readers.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/names.hpp"
#include "pg/define/objects.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/targets.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/fixed_moments.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/edits.hpp"

namespace ddb::pg::commands {

namespace {

using Change = TypeCommand::Kind;

/// PostgreSQL's own types come before those of any schema.
std::string stored_type(const Node& names, const Reading& reading) {
  return names.size() == 1 && is_type(names.back().text()) ? std::string{names.back().text()} : existing_name(names, reading);
}

/// t.a%TYPE
std::string type_of_column(const Node& names, const Reading& reading) {
  const size_t count = names.size();
  const std::string name = existing_name(names.at(count - 3).text(), names.at(count - 2).text(), reading);
  const sql::Table* const table = reading.schema.find_table(name);
  const Composite row = table == nullptr ? Composite{} : Composite::of(*table, reading.schema);
  if (const auto place = row.place(names.back().text())) return row.attributes[*place].type;
  stop("42P01", "type reference " + name + "." + std::string{names.back().text()} + "%type names no column");
}

Command create_enumeration(const Node& node, const Reading& reading) {
  const std::string name = created_name(sql::ObjectKind::enumeration, node["typeName"], reading);
  TypeCommand out{.kind = Change::create, .names = {name}, .labels = {}};
  for (const Node& label : node["vals"]) out.labels.emplace_back(label.text());
  return out;
}

Command alter_enumeration(const Node& node, const Reading& reading) {
  TypeCommand out{.kind = node["oldVal"] ? Change::rename : Change::add,
                  .names = {existing_name(node["typeName"], reading)},
                  .labels = {},
                  .neighbour = text_of(node, "newValNeighbor"),
                  .before = !node["newValIsAfter"],
                  .conditional = says(node, "skipIfNewValExists")};
  if (out.kind == Change::rename) out.labels.push_back(text_of(node, "oldVal"));
  out.labels.push_back(text_of(node, "newVal"));
  return out;
}

Command create_composite(const Node& node, const Reading& reading) {
  node.skip();  // an attribute's collation, too
  const std::string name =
      created_name(sql::ObjectKind::composite, node["typevar"]["schemaname"].text(), node["typevar"]["relname"].text(), reading);
  TypeCommand out{.kind = Change::compose, .names = {name}, .labels = {}};
  const std::string text = folded(reading.text);
  for (const Node& attribute : node["coldeflist"]) {
    const Node& type = attribute["typeName"];
    if (const Node& names = attribute["collClause"]["collname"]) {
      const auto check = [&] {
        const std::string order = queries::collation_named(reading.schema, reading.path, names);
        if (sorts_by_language(order) || (!order.empty() && !queries::text_order(reading.schema, {.type = oid::text}).empty()))
          unsupported("a collation of an attribute");
      };
      if (!reading.schema.collations.empty()) check();
      else queries::check_unless_lenient(reading.strictness, sql::Leniency::attribute_collation, check);
    }
    const std::string stored = stored_type(type["names"], reading);
    const size_t end = behind_type(text, type), behind = source_of(reading).behind_name(type.offset());
    // Readers of the stored type know no qualified names.
    const bool is_users = reading.schema.find_type(stored) != nullptr || reading.schema.find_table(stored) != nullptr;
    const bool qualified =
        stored != type["names"].back().text() || (type["names"].size() > 1 && token_behind(text, type.offset()) < behind);
    const std::string own = is_users ? shown_identifier(stored) : stored;
    out.attributes.push_back({text_of(attribute, "colname"), qualified ? own + text.substr(behind, end - behind)
                                                                       : text.substr(type.offset(), end - type.offset())});
  }
  return out;
}

/// What speeds up PostgreSQL's indexes alone says nothing here.
Command create_range(const Node& node, const Reading& reading) {
  const std::string name = created_name(sql::ObjectKind::range, node["typeName"], reading);
  std::string element;
  bool by_bytes = false;
  for (const Node& option : node["params"]) {
    const std::string what{option_name(option)};
    const Node& value = option["arg"];
    const std::string given = sql::to_lower(value["names"] ? value["names"].back().text() : value.text());
    by_bytes = by_bytes || (what == "collation" && given != "default");
    if (what == "subtype") element = given + (value["arrayBounds"] ? "[]" : "");
    else if (what == "canonical" || (what == "collation" && given != "default" && given != "c" && given != "posix"))
      stop("0A000", fmt::format("CREATE TYPE ... AS RANGE is not supported with {} = {}", what, given));
    else if (what != "collation" && what != "subtype_diff" && what != "subtype_opclass" && what != "multirange_type_name")
      stop("42601", "type attribute \"" + what + "\" not recognized");
  }
  if (element.empty()) stop("42601", "type attribute \"subtype\" is required");
  const uint32_t type = type_of_cast(element);
  if (element.ends_with("[]") || reading.schema.find_type(element) != nullptr)
    stop("0A000", "ranges of " + element + " are not supported");
  if (type == oid::unknown) stop("42704", "type \"" + element + "\" does not exist");
  if (std::ranges::count(ranged_types, type) == 0)
    stop("0A000", "ranges of " + std::string{type_of(type).words} + " are not supported");
  if (!by_bytes && !queries::text_order(reading.schema, {.type = type}).empty())
    unsupported("a range of texts in the order of a language", "add collation = \"C\"");
  return TypeCommand{.kind = Change::range, .names = {name}, .labels = {}, .element = type};
}

Command drop_types(const Node& node, const Reading& reading) {
  node.skip();
  TypeCommand out{
      .kind = Change::drop, .names = {}, .labels = {}, .cascades = cascades(node), .conditional = says(node, "missing_ok")};
  for (const Node& type : node["objects"])
    if (!define::skips_object(node, type, reading)) out.names.push_back(existing_name(type["names"], reading));
  return out;
}

Command create_domain(const Node& node, const Reading& reading) {
  node.skip();
  const std::string name = created_name(sql::ObjectKind::domain, node["domainname"], reading);
  const std::string text = folded(reading.text);
  SourceEditor editor{text};
  const std::string base = editor.type_text(node["typeName"]);
  fix_names(node, reading, editor);
  for (const Node& one : node["constraints"]) fix_moments_of_domain(reading, one["raw_expr"], base, editor);
  return DomainCommand{.domains = {{name, editor.text_from(node["typeName"])}}, .creates = true};
}

Command drop_domains(const Node& node, const Reading& reading) {
  node.skip();
  DomainCommand out{.domains = {}, .if_exists = says(node, "missing_ok"), .cascades = cascades(node)};
  for (const Node& type : node["objects"])
    if (!define::skips_object(node, type, reading)) out.domains.push_back({existing_name(type["names"], reading), {}});
  return out;
}

/// The stored name of a type that is altered. 42704, 42809.
std::string altered_type(const Node& names, bool is_domain, const Reading& reading) {
  std::string name = existing_name(names, reading);
  const sql::SchemaObject* const view = reading.schema.find_object(name);
  if (!has_relation(reading.schema, name) || define::skips_type(names, true, reading)) stop("42704", is_missing("type", name));
  if (view == nullptr || !is_type_kind(view->kind())) stop("42809", name + " is a table's row type", "Use ALTER TABLE instead.");
  if (is_domain && view->kind() != sql::ObjectKind::domain) stop("42809", name + " is not a domain");
  return name;
}

Command rename_type(const Node& node, const Reading& reading) {
  node.skip();
  const std::string kind = object_of(node, node["newschema"] ? "objectType" : "renameType");
  const std::string name = altered_type(node["object"], kind == "DOMAIN", reading), wanted = changed_name(node, name, reading);
  if (node["newschema"] && wanted == name) return NoCommand{"ALTER " + kind};
  return as_command({"ALTER " + kind, name, {RenameObject{wanted}}});
}

/// A type has the owner of the view that holds it. Dumps may name one that ddb has under no such name.
Command change_type_owner(const Node& node, const Reading& reading) {
  node.skip();
  const std::string tag = "ALTER " + object_of(node, "objectType"), owner = role_name(node["newowner"]);
  if (reading.schema.find_object(existing_name(node["object"], reading)) == nullptr) return NoCommand{tag};
  const std::string view = sql::quote_name(altered_type(node["object"], tag == "ALTER DOMAIN", reading));
  return AccessCommand{.sql = "ALTER VIEW " + view + " OWNER TO " + (owner.empty() ? "CURRENT_USER" : sql::quote_name(owner)),
                       .tag = tag,
                       .owner = owner};
}

Command rename_attribute(const Node& node, const Reading& reading) {
  node.skip();
  const std::string name = text_of(node, "subname"), wanted = text_of(node, "newname");
  Definition out{"ALTER TYPE", existing_name(node["relation"], reading), {RenameField{name, wanted}}};
  for (const std::string& table : define::tables_of_type(reading.schema, out.object, cascades(node)))
    out.steps.emplace_back(PlainStep{define::renamed_part(table, node)});
  return as_command(std::move(out));
}

Command alter_domain(const Node& node, const Reading& reading) {
  using enum ChangeDomain::Kind;
  node.skip();
  if (node.is("RenameStmt"))
    return as_command({"ALTER DOMAIN",
                       altered_type(node["object"], true, reading),
                       {ChangeDomain{rename_check, text_of(node, "subname"), text_of(node, "newname")}}});
  const Node& given = node["def"];
  const std::string_view letter = node["subtype"].text();
  ChangeDomain change{letter == "T"   ? set_default
                      : letter == "O" ? set_not_null
                      : letter == "N" ? drop_not_null
                      : letter == "C" ? add_check
                      : letter == "X" ? drop_check
                                      : validate,
                      letter == "C" ? text_of(given, "conname") : text_of(node, "name"), "", says(node, "missing_ok")};
  if (change.kind == add_check && given["contype"].text() != "CONSTR_CHECK")
    stop("42601", "a domain can only get a CHECK constraint");
  if (given) {
    const std::string text = folded(reading.text);
    const Node& said = change.kind == add_check ? given["raw_expr"] : given;
    SourceEditor editor{text};
    fix_names(given, reading, editor);
    fix_moments_of_domain(reading, said, sql::quote_name(altered_type(node["typeName"], true, reading)), editor);
    change.text = change.kind == add_check ? editor.enclosed_text(said) : editor.expression_text(said);
  }
  return as_command({"ALTER DOMAIN", altered_type(node["typeName"], true, reading), {std::move(change)}});
}

/// A name that both PostgreSQL and a user have given to functions stays, because only the types of the arguments tell which is meant.
void qualify_call(const Node& call, const Reading& reading, SourceEditor& editor, bool in_condition) {
  const Node& names = call["funcname"];
  if (names.size() > 1) return;
  const auto found = routines_named(names, reading.schema, reading.path);
  const bool is_built_in = !queries::signatures_of(names.back().text()).empty();
  if (is_built_in != found.empty()) return;
  const std::string_view space = is_built_in ? "pg_catalog" : place_of(reading.schema, found.front().stored_name()).schema;
  if (in_condition || (!is_built_in && space != "public")) editor.qualify(call, shown_identifier(space));
}

}  // namespace

void fix_names(const Node& node, const Reading& reading, SourceEditor& editor, bool in_condition) {
  in_condition = in_condition || node["contype"].text() == "CONSTR_CHECK";
  if (node.is("FuncCall")) qualify_call(node, reading, editor, in_condition);
  if (const auto order =
          node["collname"] ? queries::find_collation_named(reading.schema, reading.path, node["collname"]) : std::nullopt;
      order && find_created_collation(reading.schema, *order) != nullptr)
    editor.replace_name(node, shown_collation(reading.schema, *order));
  const Node& names = node["names"];
  if (!names) {
    for (const Node& child : node) fix_names(child, reading, editor, in_condition);
  } else if (node["pct_type"]) {
    editor.replace_type(node, type_of_column(names, reading));
  } else if (const std::string stored = stored_type(names, reading); stored != names.back().text()) {
    editor.replace_name(node, sql::quote_name(stored));
  }
}

const CommandKinds type_commands{
    {{"CreateEnumStmt"}, {}, create_enumeration},
    {{"AlterEnumStmt"}, {}, alter_enumeration},
    {{"CompositeTypeStmt"}, {}, create_composite},
    {{"CreateRangeStmt"}, {}, create_range},
    {{"DropStmt"}, {"OBJECT_TYPE"}, drop_types},
    {{"DefineStmt"}, {"OBJECT_TYPE"}, nullptr, "CREATE TYPE but AS ENUM, AS RANGE and AS (columns)"},
    {{"RenameStmt", "AlterObjectSchemaStmt"}, {"OBJECT_TYPE", "OBJECT_DOMAIN"}, rename_type},
    {{"AlterOwnerStmt"}, {"OBJECT_TYPE", "OBJECT_DOMAIN"}, change_type_owner},
    {{"RenameStmt"}, {"OBJECT_ATTRIBUTE"}, rename_attribute},
    {{"CreateDomainStmt"}, {}, create_domain},
    {{"DropStmt"}, {"OBJECT_DOMAIN"}, drop_domains},
    {{"AlterDomainStmt"}, {}, alter_domain},
    {{"RenameStmt"}, {"OBJECT_DOMCONSTRAINT"}, alter_domain},
};

}  // namespace ddb::pg::commands
