// Enumerations, composite types, ranges and domains.
#include <fmt/format.h>

#include <algorithm>

#include "pg/define/command_readers.hpp"
#include "pg/define/targets.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/translate/folding.hpp"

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
  const std::string name = created_name(node["typeName"], reading);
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
  const std::string name = created_name(node["typevar"]["schemaname"].text(), node["typevar"]["relname"].text(), reading);
  TypeCommand out{.kind = Change::compose, .names = {name}, .labels = {}};
  const std::string text = folded(reading.text);
  for (const Node& attribute : node["coldeflist"]) {
    const Node& type = attribute["typeName"];
    const std::string stored = stored_type(type["names"], reading);
    const size_t end = behind_type(text, type), behind = source_of(reading).behind_name(type.offset());
    // Readers of the stored type know no qualified names.
    const bool qualified = text.substr(type.offset(), behind - type.offset()).contains('.') || stored.contains('.');
    const std::string own = stored.contains('.') ? sql::quote_name(stored) : stored;
    out.attributes.push_back({text_of(attribute, "colname"), qualified ? own + text.substr(behind, end - behind)
                                                                       : text.substr(type.offset(), end - type.offset())});
  }
  return out;
}

/// What speeds up PostgreSQL's indexes alone says nothing here.
Command create_range(const Node& node, const Reading& reading) {
  const std::string name = created_name(node["typeName"], reading);
  std::string element;
  for (const Node& option : node["params"]) {
    const std::string what{option_name(option)};
    const Node& value = option["arg"];
    const std::string given = sql::to_lower(value["names"] ? value["names"].back().text() : value.text());
    if (what == "subtype") element = given + (value["arrayBounds"] ? "[]" : "");
    else if (what == "canonical" || (what == "collation" && given != "default" && given != "c" && given != "posix"))
      stop("0A000", fmt::format("CREATE TYPE ... AS RANGE is not supported with {} = {}", what, given));
    else if (what != "collation" && what != "subtype_diff" && what != "subtype_opclass" && what != "multirange_type_name")
      stop("42601", "type attribute \"" + what + "\" not recognized");
  }
  if (element.empty()) stop("42601", "type attribute \"subtype\" is required");
  const uint32_t type = type_of_cast(element);
  if (type == oid::unknown) stop("42704", "type \"" + element + "\" does not exist");
  if (std::ranges::count(ranged_types, type) == 0)
    stop("0A000", "ranges of " + std::string{type_of(type).words} + " are not supported");
  return TypeCommand{.kind = Change::range, .names = {name}, .labels = {}, .element = type};
}

/// With CASCADE, too, it is refused while a column has the type.
Command drop_types(const Node& node, const Reading& reading) {
  node.skip();
  TypeCommand out{.kind = Change::drop, .names = {}, .labels = {}, .conditional = says(node, "missing_ok")};
  for (const Node& type : node["objects"])
    if (!define::skips_object(node, type, reading)) out.names.push_back(existing_name(type["names"], reading));
  return out;
}

Command create_domain(const Node& node, const Reading& reading) {
  node.skip();
  const std::string name = created_name(node["domainname"], reading);
  const std::string text = folded(reading.text);
  sql::Edits edits{text};
  name_types(node, reading, edits);
  return DomainCommand{.domains = {{name, edits.apply(node["typeName"].offset(), text.size())}}, .creates = true};
}

Command drop_domains(const Node& node, const Reading& reading) {
  node.skip();
  DomainCommand out{.domains = {}, .if_exists = says(node, "missing_ok"), .cascades = cascades(node)};
  for (const Node& type : node["objects"])
    if (!define::skips_object(node, type, reading)) out.domains.push_back({existing_name(type["names"], reading), {}});
  return out;
}

constexpr const char* other_type_change = "ALTER TYPE but for labels, attributes and OWNER TO";
constexpr const char* other_domain_change = "alter the constraints of its columns";

}  // namespace

void name_types(const Node& node, const Reading& reading, sql::Edits& edits) {
  const Node& names = node["names"];
  if (!names) {
    for (const Node& child : node) name_types(child, reading, edits);
  } else if (node["pct_type"]) {
    edits.replace(node.offset(), behind_type(reading.text, node), type_of_column(names, reading));
  } else if (const std::string stored = stored_type(names, reading); stored != names.back().text()) {
    edits.replace(node.offset(), source_of(reading).behind_name(node.offset()), sql::quote_name(stored));
  }
}

const CommandKinds type_commands{
    {{"CreateEnumStmt"}, {}, create_enumeration},
    {{"AlterEnumStmt"}, {}, alter_enumeration},
    {{"CompositeTypeStmt"}, {}, create_composite},
    {{"CreateRangeStmt"}, {}, create_range},
    {{"DropStmt"}, {"OBJECT_TYPE"}, drop_types},
    {{"DefineStmt"}, {"OBJECT_COLLATION"}, nullptr, "CREATE COLLATION", "use one of pg_collation, such as \"sv-x-icu\""},
    {{"DefineStmt"}, {"OBJECT_TYPE"}, nullptr, "CREATE TYPE but AS ENUM, AS RANGE and AS (columns)"},
    {{"RenameStmt", "AlterObjectSchemaStmt"}, {"OBJECT_TYPE"}, nullptr, other_type_change},
    {{"RenameStmt"}, {"OBJECT_ATTRIBUTE"}, nullptr, "RENAME ATTRIBUTE", "drop it, and add another"},
    {{"CreateDomainStmt"}, {}, create_domain},
    {{"DropStmt"}, {"OBJECT_DOMAIN"}, drop_domains},
    {{"AlterDomainStmt"}, {}, nullptr, "ALTER DOMAIN", other_domain_change},
    {{"RenameStmt"}, {"OBJECT_DOMAIN"}, nullptr, "ALTER DOMAIN", other_domain_change},
};

}  // namespace ddb::pg::commands
