#include "pg/define/key_orders.hpp"

#include <algorithm>

#include "pg/query/print/printer.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/type/list_text.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/statement.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg::define {

static bool has_labels(const Kind& kind) {
  if (kind.fields) return std::ranges::any_of(*kind.fields, has_labels, &NamedKind::kind);
  return is_enumeration(kind.type) || is_enumeration_array(kind.type);
}

std::string key_order(const sql::Schema& schema, Kind kind) {
  if (const std::string order = queries::text_order(schema, kind); !order.empty())
    return default_collation(schema) != nullptr || sql::LanguageName::parse(order).value().number != 0 ? sql::to_lower(order)
                                                                                                       : "";
  if (kind.type == oid::unknown || kind.type == oid::numeric || sql::has_byte_equality(kind.collation)) return {};
  kind.fields = queries::record_fields(schema, kind);
  if (!queries::has_several_texts(kind)) return {};
  // Labels have no order that a key could keep. Such a key only tells which values are equal.
  const std::string order = has_labels(kind) ? "pg_record" + queries::order_of_field(kind) : queries::order_of(kind);
  return sql::involves_language(order) ? sql::to_lower(order) : order;
}

std::string key_order(const sql::Schema& schema, const sql::Column& column) {
  return key_order(schema, kind_of(column.type, true));
}

std::string key_order(const sql::Schema& schema, Kind kind, const sql::IndexWords& words, size_t place) {
  const auto said = place < words.columns.size() ? words.columns[place] : sql::IndexWords::Column{};
  if (!said.collation.empty()) queries::set_collation(kind, said.collation == "default" ? "" : said.collation);
  const std::string order = key_order(schema, std::move(kind));
  const bool wants_bytes = !words.method.empty() || said.operator_class.ends_with("_pattern_ops");
  return wants_bytes && sql::has_byte_equality(order) ? "" : order;
}

std::string ordered_key(const sql::Schema& schema, const sql::Table& table, const std::vector<std::string>& columns) {
  std::string list;
  bool has_order = false;
  for (const std::string& name : columns) {
    const sql::Column* const column = table.find_column(name);
    std::string order = column != nullptr ? key_order(schema, *column) : "";
    if (table.id >= sql::temporary_ids && sql::has_byte_equality(order)) order.clear();  // SQLite would not use the key for =
    has_order = has_order || !order.empty();
    append(list, queries::sql_name(name) + sql::collate_clause(order));
  }
  return has_order ? list : "";
}

std::string_view without_type_order(const sql::KeyColumn& key) {
  const sql::ParsedStatement s = sql::parse_statement(key.expression);
  const size_t size = s.tokens.size();
  const bool has_order = key.collation == sql::Collation::of_type || key.collation == sql::Collation::decimal;
  return std::string_view{key.expression}.substr(
      0, has_order && size > 2 && s.is(size - 2, "COLLATE") ? s.tokens[size - 3].end() : std::string::npos);
}

bool has_outdated_key(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  const auto differs = [&](const sql::KeyColumn& part) {
    return part.column == column.id && part.type_order != key_order(schema, column);
  };
  const auto is_outdated = [&](const sql::Index& index) {
    return index.sql.empty() && index.origin != sql::IndexOrigin::partitions && std::ranges::any_of(index.columns, differs);
  };
  return std::ranges::any_of(table.primary_key, differs) || std::ranges::any_of(table.indexes, is_outdated);
}

}  // namespace ddb::pg::define
