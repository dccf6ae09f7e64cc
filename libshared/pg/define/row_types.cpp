#include "pg/define/row_types.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/type/composite.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::define {

const sql::SchemaObject* row_type_of(const sql::Schema& schema, const sql::Table& table) {
  const std::string& name = descriptor_of(table).row_type;
  return name.empty() || schema.views.contains(table.id) ? nullptr : schema.find_type(name);
}

std::vector<std::string> tables_of_type(const sql::Schema& schema, const std::string& type, bool cascades) {
  std::vector<std::string> out;
  for (const auto& [id, table] : schema.tables)
    if (const sql::SchemaObject* const own = row_type_of(schema, table); own != nullptr && own->name == type)
      out.push_back(table.name);
  if (!cascades && !out.empty())
    stop("2BP01", fmt::format("cannot change type {} because table {} is of that type", type, out.front()), "say CASCADE");
  return out;
}

void check_own_columns(const sql::Schema& schema, const std::string& table) {
  if (const sql::Table* const found = schema.find_table(table); found != nullptr && row_type_of(schema, *found) != nullptr)
    stop("42809", "cannot change the columns of typed table " + table, "use ALTER TYPE ... CASCADE");
}

std::string composite_named(const Text& text, const Node& type) {
  type.skip();
  const std::string name = text.named(type["names"]);
  if (!has_relation(text.schema(), name)) stop("42704", is_missing("type", name));
  const sql::SchemaObject* const found = text.schema().find_type(name);
  if (found == nullptr || found->kind() != sql::ObjectKind::composite) stop("42809", "type " + name + " is not a composite type");
  return found->name;
}

std::string table_with_attributes(const Text& text, const std::string& type, const Node& elements) {
  Composite row = Composite::find(text.schema(), type).value();
  for (const Node& element : elements) {
    if (!element.is("ColumnDef")) continue;
    element.skip();
    const std::string name{element["colname"].text()};
    const auto place = row.place(name);
    if (!place) stop("42703", is_missing("column", name));
    if (const size_t begin = element["constraints"].at(0).offset(); element["constraints"])
      append(row.attributes[*place].type, text.text({begin, text.item_end(begin)}), " ");
  }
  std::string columns;
  for (const Composite::Attribute& one : row.attributes)
    append(columns, fmt::format("{} {}", sql::quote_name(one.name), one.type));
  return "CREATE TABLE t (" + columns + ")";
}

void check_fits_type(const sql::Schema& schema, const sql::Table& table, const std::string& type) {
  const auto is_same = [&](const Composite::Attribute& a, const Composite::Attribute& b) {
    const DeclaredType left = type_written(schema, a.type), right = type_written(schema, b.type);
    return a.name == b.name && left.oid == right.oid && left.modifier == right.modifier;
  };
  if (!std::ranges::equal(Composite::of(table, schema).attributes, Composite::find(schema, type).value_or(Composite{}).attributes,
                          is_same))
    stop("42804", fmt::format("table {} does not have the columns of type {}", table.name, type));
}

}  // namespace ddb::pg::define
