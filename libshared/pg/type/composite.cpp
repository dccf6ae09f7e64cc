#include "pg/type/composite.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "pg/type/array.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/range.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// One attribute's text as its type writes it.
SqlResult<std::string> attribute_value(const sql::Schema& schema, std::string_view written, const std::string& text,
                                       Zeros zeros) {
  DeclaredType type = type_written(schema, written);
  type.exact = type.oid == oid::numeric;  // a record is a text, which keeps all digits
  type.drops_zeros = zeros == Zeros::dropped && is_range(type.oid);
  if (const auto composite = is_composite(type.oid) ? Composite::find(schema, type.oid) : std::nullopt)
    return composite->value(schema, text, zeros);
  if (type_of(type.oid).element != oid::unknown) return plain_array(text);
  if (const auto enumeration = is_enumeration(type.oid) ? Enumeration::find(schema, type.oid) : std::nullopt)
    return enumeration->value(text);
  auto value = type.exact && zeros == Zeros::dropped ? take_value(text, type.oid, Format::text)
                                                     : take_fitted(text, type, Format::text, Zone{});
  if (value) value = fitted(*std::move(value), type);
  if (!value) return std::unexpected(value.error());
  return text_of_value(type.oid, codec::to_view(*value));
}

/// nullopt: only SQLite knows the types of its columns.
std::optional<Composite> row_of_view(const sql::View& view, const sql::Schema& schema) {
  const sql::ViewText& text = sql::query_of(view);
  const std::vector<std::string> names = text.column_names();
  if (!text.is_bound()) return std::nullopt;
  Composite out{.name = view.name, .attributes = {}};
  for (const sql::ViewText::Result& one : text.results) {
    const auto made = made_type(schema, one.type);
    std::string type = made ? made->name : type_words(one.type == oid::unknown ? uint32_t{oid::text} : one.type, one.modifier);
    out.attributes.push_back({names.at(out.attributes.size()), type.append(made && made->array ? "[]" : "")});
  }
  return out;
}

}  // namespace

std::string record_text(const RecordFields& fields) {
  std::string out = "(";
  for (const auto& field : fields) {
    if (&field != fields.data()) out += ',';
    if (field) put_item(out, *field, "(),", true);
  }
  return out + ")";
}

std::optional<RecordFields> fields_of(std::string_view text) {
  text = trimmed(text);
  if (!take_prefix(text, "(") || !text.ends_with(')')) return std::nullopt;
  text.remove_suffix(1);
  RecordFields out;
  do out.push_back(take_item(text, "(),"));
  while (take_prefix(text, ","));
  return text.empty() ? std::optional{std::move(out)} : std::nullopt;
}

std::optional<Composite> Composite::of(const sql::SchemaObject& view) {
  const auto* const stored = sql::object_as<sql::CompositeDescriptor>(view);
  return stored == nullptr ? std::nullopt : std::optional{Composite{view.name, stored->attributes}};
}

std::optional<Composite> Composite::find(const sql::Schema& schema, std::string_view name) {
  const sql::SchemaObject* const view = schema.find_type(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::optional<Composite> Composite::find(const sql::Schema& schema, uint32_t type) {
  for (const auto& [id, view] : schema.types)
    if (type_of_composite(view.name) == type) return of(view);
  for (const auto& [id, table] : schema.tables)
    if (type_of_composite(table.name) == type) return of(table, schema);
  for (const auto& [id, view] : schema.views)
    if (type_of_composite(view.name) == type) return row_of_view(view, schema);
  return std::nullopt;
}

Composite Composite::of(const sql::Table& table, const sql::Schema& schema) {
  Composite out{.name = table.name, .attributes = {}};
  for (const sql::Column& column : table.columns) {
    const DeclaredType type = declared_type(declaration_of(table, column));
    const auto made = made_type(schema, type.oid);
    out.attributes.push_back({column.name, made ? made->name + (made->array ? "[]" : "") : type_words(type.oid, type.modifier)});
  }
  return out;
}

uint32_t Composite::type() const { return type_of_composite(name); }

std::optional<size_t> Composite::place(std::string_view attribute) const {
  const auto found = std::ranges::find_if(attributes, [&](const Attribute& one) { return sql::same_name(one.name, attribute); });
  return found == attributes.end() ? std::nullopt : std::optional{static_cast<size_t>(found - attributes.begin())};
}

SqlResult<std::string> Composite::value(const sql::Schema& schema, std::string_view record, Zeros zeros) const {
  auto fields = fields_of(record);
  if (!fields || fields->size() != std::max<size_t>(attributes.size(), 1))
    return refuse("22P02", "malformed record literal: \"" + std::string{record} + "\"",
                  "type " + name + " has " + std::to_string(attributes.size()) + " columns: (a,b)");
  for (size_t i = 0; i < attributes.size(); ++i) {
    std::optional<std::string>& field = (*fields)[i];
    if (!field) continue;
    auto stored = attribute_value(schema, attributes[i].type, *field, zeros);
    if (!stored) return stored;
    field = *std::move(stored);
  }
  return record_text(*fields);
}

std::optional<MadeType> made_type(const sql::Schema& schema, uint32_t type) {
  const uint32_t one = is_enumeration_array(type)  ? type + enumeration_arrays
                       : is_composite_array(type)  ? type + composite_arrays
                       : is_made_range_array(type) ? type + range_arrays
                                                   : type;
  const auto made = [&](const auto& known) {
    return known ? std::optional{MadeType{known->name, type, one != type}} : std::nullopt;
  };
  if (is_enumeration(one)) return made(Enumeration::find(schema, one));
  if (is_composite(one)) return made(Composite::find(schema, one));
  return is_made_range(one) ? made(RangeType::find(schema, one)) : std::nullopt;
}

std::optional<MadeType> made_type(const sql::Schema& schema, std::string_view name) {
  if (const auto known = Enumeration::find(schema, name)) return MadeType{known->name, known->type()};
  if (const auto known = Composite::find(schema, name)) return MadeType{known->name, known->type()};
  if (const auto known = RangeType::find(schema, name)) return MadeType{known->name, known->type()};
  const sql::Table* const table = schema.find_table(name);  // PostgreSQL's own types come before it
  if (name.starts_with(temporary_prefix)) name.remove_prefix(temporary_prefix.size());
  const bool rows = table != nullptr && checked_type(name) == oid::unknown;
  return rows ? std::optional{MadeType{table->name, type_of_composite(table->name)}} : std::nullopt;
}

std::string made_declaration(const sql::Schema& schema, std::string_view name, bool array) {
  const auto words = [&](std::string_view of_one, std::string_view of_array, const std::string& type) {
    return std::string{array ? of_array : of_one} + " " + sql::quote_name(type);
  };
  if (const auto known = Enumeration::find(schema, name)) return words(enumeration_word, enumeration_array_word, known->name);
  if (const auto known = Composite::find(schema, name)) return words(composite_word, composite_array_word, known->name);
  const auto range = RangeType::find(schema, name);
  return range ? words(range_word, range_array_word, range->name) + "(" + std::to_string(range->element) + ")" : "";
}

DeclaredType type_written(const sql::Schema& schema, std::string_view written, size_t depth) {
  if (!take_prefix(written, "public.")) take_prefix(written, "pg_catalog.");
  const size_t bracket = written.find('[');
  const std::string one = sql::unquote(trimmed(written.substr(0, bracket)));
  const sql::SchemaObject* const object = depth < domain_depth_max ? schema.find_type(one) : nullptr;
  if (const auto* const domain = object == nullptr ? nullptr : sql::object_as<sql::DomainDescriptor>(*object)) {
    DeclaredType base = type_written(schema, base_type_of(*domain), depth + 1);
    if (bracket != written.npos) base.oid = domain_array_type(base.oid);
    base.domain = object->name;
    return base;
  }
  const auto made = made_type(schema, one);
  // In SQLite's words these have 64 bits.
  const std::string own = sql::equal_nocase(one, "integer") ? "int"
                          : sql::equal_nocase(one, "real")  ? "float4"
                                                            : as_declared(one);
  const uint32_t known = made ? made->type : checked_type(own);
  if (known == oid::unknown) return {};
  if (bracket != written.npos) return {array_type_of(known).oid, made ? -1 : declared_type(own).modifier};
  return {known, made ? -1 : declared_type(own).modifier};
}

}  // namespace ddb::pg
