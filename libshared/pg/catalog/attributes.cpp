// Columns as the catalogs see them, of tables, views and the catalogs themselves.
#include <sqlite3.h>

#include <algorithm>
#include <iterator>

#include "env/yield.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/shown_default.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::pg {

namespace {

DeclaredType shown_type(std::string_view declared) {
  DeclaredType type = declared_type(declared);
  if (!type.ascii_collation.empty()) type.collation = type.ascii_collation;
  if (sql::equal_nocase(declared, "regclass")) type.oid = queries::regclass;
  return type.oid == oid::unknown ? DeclaredType{oid::text, -1} : type;
}

void note_failed_description(catalog::Rows& rows) {
  rows.lacks_description = true;
  const int code = sqlite3_errcode(rows.db);
  if (code == SQLITE_INTERRUPT || code == SQLITE_NOMEM) rows.abort_code = code;
  else if (!env::offer_yield()) rows.abort_code = SQLITE_INTERRUPT;
}

/// SQLite knows what columns a view has, and queries what type they are of.
std::vector<Attribute> attributes_of(const sql::View& view, const sql::Schema& schema, catalog::Rows& rows) {
  rows.has_description = true;
  std::vector<Attribute> out;
  const auto query = sql::Query::prepare(rows.db, "PRAGMA table_info(" + sql::quote_name(view.name) + ")");
  int stepped = query ? query->step() : SQLITE_ERROR;
  for (; stepped == SQLITE_ROW; stepped = query->step())
    out.push_back({.relation = oid_of(view.id),
                   .relation_name = view.name,
                   .name = query->text(1),
                   .type = shown_type(query->text(2)),
                   .position = query->integer(0) + 1,
                   .of_view = true});
  if (stepped != SQLITE_DONE || out.empty()) note_failed_description(rows);
  if (out.empty() || has_no_columns(out)) return {};
  for (size_t i = 0; i < out.size(); ++i)
    if (const std::string_view value = sql::query_of(view).options.default_at(i); !value.empty())
      out[i].default_sql = shown_definition(value, schema);
  const auto describe = [&rows](const std::string& sql) -> SqlResult<std::vector<sql::ColumnInfo>> {
    const auto planned = sql::Query::prepare(rows.db, sql);
    if (!planned) note_failed_description(rows);
    if (!planned) return refuse("42000", planned.error().message);
    std::vector<sql::ColumnInfo> columns;
    for (int i = 0; i < planned->columns(); ++i) {
      const char* const type = sqlite3_column_decltype(planned->get(), i);
      columns.push_back({sqlite3_column_name(planned->get(), i), type == nullptr ? "" : type});
    }
    return columns;
  };
  const auto read = read_query({.text = "SELECT * FROM " + sql::quote_name(view.name), .schema = schema, .describe = describe});
  for (size_t i = 0; read && read->columns.size() == out.size() && i < out.size(); ++i)
    if (const Kind& kind = read->columns[i].kind; kind.type != oid::unknown)
      out[i].type = {.oid = kind.type,
                     .modifier = kind.modifier,
                     .exact = kind.exact,
                     .collation = queries::chosen_collation(kind),
                     .domain = kind.domain};
  return out;
}

/// A column that holds rows of a table is declared by that name alone. nullopt: it holds something else.
std::optional<uint32_t> row_type_of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  const sql::Table* const other = sql::is_typed(table) ? schema.find_table(sql::unquote(column.type)) : nullptr;
  const auto made = other != nullptr && other->id != table.id ? made_type(schema, other->name) : std::nullopt;
  return made.transform([](const MadeType& one) { return one.type; });
}

std::vector<Attribute> attributes_of(const sql::Table& table, const sql::Schema& schema) {
  std::vector<Attribute> out;
  for (const sql::Column& column : table.columns)
    out.push_back({.relation = oid_of(table.id),
                   .relation_name = table.name,
                   .name = column.name,
                   .type = shown_type(declaration_of(table, column)),
                   .position = static_cast<int64_t>(out.size()) + 1,
                   .not_null = is_not_null(table, column),
                   .default_sql = has_default_of_domain(schema, table, column) ? "" : default_text(schema, table, column),
                   .generated = generation_text(schema, table, column),
                   .identity = sql::identity_of(column)});
  for (size_t i = 0; i < out.size(); ++i)
    if (const auto rows = row_type_of(schema, table, table.columns[i])) out[i].type = {*rows, -1};
  if (!schema.types.empty())
    for (Attribute& one : out) one.type.domain = descriptor_of(table).column(one.name).domain;
  if (has_no_columns(out)) out.clear();
  return out;
}

}  // namespace

bool is_not_null(const sql::Table& table, const sql::Column& column) {
  const bool key = std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) > 0;
  return column.not_null || (key && (table.rowid_alias == column.id || !table.has_rowid()));
}

std::vector<Attribute> catalog::attributes_in(const Schema& schema, Rows& rows) {
  std::vector<Attribute> of_views, out;
  // Views first, because SQLite may yield: many sessions must not wait there with the columns of all tables.
  for (const auto& [id, view] : schema.views)
    if (rows.wants(schema, id, view.name) && is_relation(view))
      std::ranges::move(attributes_of(view, schema, rows), std::back_inserter(of_views));
  for (const auto& [id, table] : schema.tables) {
    if (!rows.wants(schema, id, table.name) || sql::Sequence::of(table)) continue;
    std::ranges::move(attributes_of(table, schema), std::back_inserter(out));
    rows.take_turns();
  }
  std::ranges::move(of_views, std::back_inserter(out));
  return out;
}

std::vector<Attribute> catalog::system_attributes(const Rows& rows) {
  std::vector<Attribute> out;
  for (const SystemRelation& one : system_relations()) {
    if (!rows.wants(one.oid, one.name)) continue;
    for (int64_t position = 1; const auto& [name, type] : one.columns)
      out.push_back({.relation = one.oid,
                     .relation_name = one.name,
                     .name = name,
                     .type = {type, -1},
                     .position = position++,
                     .of_view = one.view});
  }
  return out;
}

std::vector<Attribute> catalog::type_attributes(const Schema& schema, const Rows& rows) {
  std::vector<Attribute> out;
  for (const auto& [id, view] : schema.types) {
    const auto type = rows.wants(schema, id, view.name) ? Composite::of(view) : std::nullopt;
    for (size_t i = 0; type && i < type->attributes.size(); ++i)
      out.push_back({.relation = oid_of(id),
                     .relation_name = view.name,
                     .name = type->attributes[i].name,
                     .type = type_written(schema, type->attributes[i].type),
                     .position = static_cast<int64_t>(i) + 1});
  }
  return out;
}

}  // namespace ddb::pg
