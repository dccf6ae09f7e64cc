#include "pg/type/domains.hpp"

#include <algorithm>

#include "pg/type/composite.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

uint32_t domain_array_type(uint32_t base) {
  if (type_of(base).element == oid::unknown) return array_type_of(base).oid;
  return base == oid::text_array || is_composite_array(base) ? oid::varchar_array : oid::text_array;
}

std::string_view base_type_of(const sql::DomainDescriptor& domain) {
  return std::string_view{domain.source}.substr(0, decoded(domain.source, [&] { return domain.base_type().size(); }));
}

TypeDomains TypeDomains::of(const sql::Schema& schema, uint32_t type, std::string domain) {
  TypeDomains out;
  if (domain.empty() && !is_composite(type) && !is_composite_array(type)) return out;
  const auto has_elements = [](uint32_t one) { return type_of(one).element != oid::unknown; };
  while (out.own.size() < domain_depth_max) {
    const sql::SchemaObject* const found = schema.find_type(domain);
    if (found == nullptr || found->kind() != sql::ObjectKind::domain) break;
    DeclaredType base = type_written(schema, base_type_of(*sql::object_as<sql::DomainDescriptor>(*found)));
    if (has_elements(base.oid) && type == domain_array_type(base.oid)) out.inner_arrays = found;
    if (out.inner_arrays != nullptr || (has_elements(type) && !has_elements(base.oid)))
      return out.container = bound_name(schema, found->name) + "[]", out;
    if (has_elements(type) == has_elements(base.oid)) out.own.insert(out.own.begin(), found);  // else the value is an element
    domain = std::move(base.domain);
  }
  const auto made = made_type(schema, type);
  const auto record = made ? Composite::find(schema, made->name) : std::nullopt;
  const auto is_constrained = [&](const Composite::Attribute& one) {
    const DeclaredType field = type_written(schema, one.type);
    return !field.domain.empty() || !of(schema, field.oid, "").empty();
  };
  if (record && std::ranges::any_of(record->attributes, is_constrained))
    out.container = bound_name(schema, made->name) + (made->array ? "[]" : "");
  return out;
}

}  // namespace ddb::pg
