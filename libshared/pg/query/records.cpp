#include "pg/query/records.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/refusal.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

std::shared_ptr<const std::vector<NamedKind>> record_fields(const sql::Schema& schema, const Kind& kind,
                                                            std::vector<uint32_t> outer) {
  if (kind.fields) return kind.fields;
  const uint32_t type = is_composite_array(kind.type) ? type_of(kind.type).element : kind.type;
  const auto composite = is_composite(type) ? Composite::find(schema, type) : std::nullopt;
  if (!composite) return nullptr;
  std::vector<NamedKind> out;
  if (std::ranges::count(outer, type) > 0)
    return std::make_shared<const std::vector<NamedKind>>();  // a table has a column of its own type
  outer.push_back(type);
  for (const auto& [name, written] : composite->attributes) {
    const DeclaredType declared = type_written(schema, written);
    out.push_back({name, {.type = declared.oid == oid::unknown ? oid::text : declared.oid, .modifier = declared.modifier}});
    out.back().kind.fields = record_fields(schema, out.back().kind, outer);
  }
  return std::make_shared<const std::vector<NamedKind>>(std::move(out));
}

Value record_field(const sql::Schema& schema, const Value& record, size_t place) {
  if (record.is_row()) return record.parts.at(place);
  return of_element(fmt::format("pg_field({}, {})", record.sql, place), record_fields(schema, record.kind)->at(place).kind);
}

Value record_field(const sql::Schema& schema, const Value& record, std::string_view name) {
  const auto all = is_record(record.type()) ? record_fields(schema, record.kind) : nullptr;
  for (size_t place = 0; all && place < all->size(); ++place)
    if (sql::same_name((*all)[place].name, name)) return record_field(schema, record, place);
  stop("42703", fmt::format("column \"{}\" not found in data type {}", name, words_of(record.type())), record.offset);
}

/// For pg_record_json(): an array with the name, type and shape of each field. Empty for what has no fields.
static std::string record_shape(const sql::Schema& schema, const Kind& kind) {
  const auto all = record_fields(schema, kind);
  if (!all) return {};
  Array shape;
  for (const auto& [name, inner] : *all)
    shape.insert(shape.end(), {name, std::to_string(inner.type), record_shape(schema, inner)});
  return array_text(shape);
}

Value as_json(Conversions& conversions, Value value) {
  constexpr size_t members_max = 63;  // each takes two of a function's 127 arguments
  const auto json = [](std::string sql) { return Value{.sql = std::move(sql), .kind = {.type = oid::json, .nullable = false}}; };
  if (value.is_row() && value.parts.size() <= members_max && !value.kind.nullable) {
    std::string members;
    for (size_t i = 0; i < value.parts.size(); ++i)
      append(members, sql::quote_text((*value.kind.fields)[i].name) + ", " + as_json(conversions, std::move(value.parts[i])).sql);
    return json(fmt::format("pg_json_row({})", members));
  }
  value = conversions.resolved(std::move(value));
  if (const std::string shape = record_shape(conversions.schema(), value.kind); !shape.empty())
    return json(fmt::format("pg_record_json({}, {})", value.sql, sql::quote_text(shape)));
  if (value.type() == oid::record && value.form != Form::null)
    unsupported("JSON of a record whose fields are not known", value.offset);
  if (has_object_numbers(value.type())) value = as_shown(std::move(value));
  value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
  return json(fmt::format("pg_to_json({}, {})", value.sql, value.type() == dynamic ? oid::unknown : value.type()));
}

}  // namespace ddb::pg::queries
