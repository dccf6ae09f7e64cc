#include "pg/query/tree/declarations.hpp"

#include "pg/query/tree/build.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg::queries {

namespace {

/// Empty if no declaration reads values in the form in which the view gives them.
std::string view_column_declaration(const Kind& kind, const sql::Schema& schema) {
  if (const sql::Column* const shown = stored_column(schema, kind))
    return std::string{declaration_of(schema.tables.at(kind.table), *shown)};
  if (kind.type == oid::unknown || kind.type == dynamic) return {};
  const auto reads_alike = [&](const std::string& declared) {
    const Kind read = kind_of(declared, true);
    return read.type == kind.type && (kind.type != oid::numeric || read.exact == kind.exact);
  };
  for (const std::string& declared :
       {result_declaration(kind, schema), numeric_declaration(-1), std::string{type_of(oid::numeric).name}})
    if (reads_alike(declared)) return declared;
  return {};
}

}  // namespace

std::string result_declaration(const Kind& kind, const sql::Schema& schema) {
  if (const auto made = made_type(schema, kind.type)) {
    const std::string words = made_declaration(schema, made->name, made->array);
    return words.empty() ? "text" : keeping_zeros(words);
  }
  if (kind.type == oid::name || kind.type == oid::record) return "text";
  if (kind.type == oid::numeric) return numeric_declaration(kind.modifier);
  if (is_bits(kind.type)) return bits_declaration(kind.type, kind.modifier);
  const Type& type = type_of(kind.type);
  if (has_numeric_ends(kind.type)) return keeping_zeros(std::string{type.name});
  if (is_integer(kind.type) || is_real(kind.type) || type.category == 'D') return std::string{type.name};
  std::string declared = type.category == 'A' ? std::string{type.name} : as_declared(type_words(kind.type, kind.modifier));
  return declared_with(std::move(declared), is_collatable(kind.type) ? chosen_collation(kind) : "");
}

sql::Table view_as_table(const sql::Schema& schema, const std::string& name, std::span<const NamedKind> columns) {
  sql::Table table;
  table.name = name;
  for (const NamedKind& shown : columns) {
    sql::Column& column = table.columns.emplace_back();
    column.id = table.next_column_id++;
    column.name = shown.name;
    column.type = view_column_declaration(shown.kind, schema);
  }
  return table;
}

}  // namespace ddb::pg::queries
