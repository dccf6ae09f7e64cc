#include "pg/protocol/binary_records.hpp"

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// The stored name of each field's domain, or an empty one. An anonymous record has none.
std::vector<std::string> domains_of_fields(uint32_t type, const sql::Schema& schema) {
  std::vector<std::string> out;
  const auto record =
      has_records(type) ? Composite::find(schema, is_composite(type) ? type : type_of(type).element) : std::nullopt;
  if (!record) return out;
  const sql::Table* const table = schema.find_table(record->name);
  for (const auto& [name, written] : record->attributes)
    out.push_back(table != nullptr ? descriptor_of(*table).column(name).domain : type_written(schema, written).domain);
  return out;
}

void declare_domain(Field& field, const std::string& domain, const sql::Schema& schema) {
  if (TypeDomains::of(schema, field.type, domain).inner_arrays != nullptr) return;  // its elements are sent as texts
  const auto number = [&](uint32_t type) { return static_cast<uint32_t>(declared_oid(schema, {.oid = type, .domain = domain})); };
  field.declared = number(field.type);
  if (const uint32_t element = type_of(field.type).element; element != oid::unknown) field.declared_element = number(element);
}

}  // namespace

std::vector<Field> record_parts(const Kind& kind, const sql::Schema& schema) {
  std::vector<Field> out;
  if (!kind.fields) return out;
  const std::vector<std::string> domains = domains_of_fields(kind.type, schema);
  for (const auto& [name, part] : *kind.fields) {
    const bool keeps_type = queries::is_made(part.type) || part.type == oid::record;
    Field field{.name = name, .type = keeps_type ? part.type : type_of(part.type).oid, .parts = record_parts(part, schema)};
    if (out.size() < domains.size() && !domains[out.size()].empty()) declare_domain(field, domains[out.size()], schema);
    out.push_back(std::move(field));
  }
  return out;
}

SqlResult<codec::Value> take_records(BytesView bytes, uint32_t type, const sql::Schema& schema) {
  const BaseTypeOf base = [&](uint32_t given) {
    const std::string domain = given < first_oid ? "" : domain_name(schema, given);
    return domain.empty() ? given : type_written(schema, sql::quote_name(domain) + (is_domain_array(given) ? "[]" : "")).oid;
  };
  return is_composite(type) ? take_record(bytes, base) : take_array(bytes, type_of(type), base);
}

}  // namespace ddb::pg
