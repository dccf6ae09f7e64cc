#include "sql/schema/changed_types.hpp"

#include <algorithm>
#include <functional>

#include "sql/parse/lexer.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::sql {

namespace {

/// The order counts, because labels that have changed places were renamed.
bool keeps_labels(const EnumDescriptor& was, const EnumDescriptor& is) {
  auto next = was.labels.begin();
  for (const std::string& label : is.labels)
    if (next != was.labels.end() && *next == label) ++next;
  return next == was.labels.end();
}

template <class Descriptor, class Keeps = std::equal_to<>>
bool differs_as(const SchemaObject& was, const SchemaObject& is, Keeps keeps = {}) {
  const auto *const before = object_as<Descriptor>(was), *const after = object_as<Descriptor>(is);
  return before != nullptr && after != nullptr && !keeps(*before, *after);
}

bool outdates_values(const SchemaObject& was, const SchemaObject& is) {
  return was.sql != is.sql && (differs_as<EnumDescriptor>(was, is, keeps_labels) || differs_as<CompositeDescriptor>(was, is) ||
                               differs_as<DomainDescriptor>(was, is));
}

}  // namespace

ChangedTypes::ChangedTypes(const Schema& before, const Schema& after) {
  for (const auto& [id, was] : before.types)
    if (const auto is = after.types.find(id); is != after.types.end() && outdates_values(was, is->second))
      names_.insert(to_lower(was.name));
  for (const auto& [id, was] : before.tables) {  // a typed table is also the type of its rows
    const auto is = after.tables.find(id);
    if (is != after.tables.end() && is->second.columns.size() != was.columns.size() && is_typed(was))
      names_.insert(to_lower(was.name));
  }
  for (size_t known = 0; known != names_.size();) {
    known = names_.size();
    for (const auto& [id, type] : before.types)
      if (is_part_of(type)) names_.insert(to_lower(type.name));
  }
}

bool ChangedTypes::is_named_in(std::string_view declaration) const {
  const WrittenType type = WrittenType::of(declaration);
  const bool states_kind = type.first.ends_with("_text") && !type.second.empty();  // enum_text "mood"
  const std::string_view name = states_kind ? type.second : type.first;
  return !name.empty() && names_.contains(to_lower(unquote(name)));
}

bool ChangedTypes::is_part_of(const SchemaObject& type) const {
  if (const auto* const domain = object_as<DomainDescriptor>(type)) return is_named_in(domain->base_type());
  const auto* const composite = object_as<CompositeDescriptor>(type);
  return composite != nullptr &&
         std::ranges::any_of(composite->attributes, [&](const auto& one) { return is_named_in(one.type); });
}

bool ChangedTypes::concerns(const Table& table) const {
  return !names_.empty() && std::ranges::any_of(table.columns, [&](const Column& column) {
    return is_named_in(column.type) || names_.contains(to_lower(descriptor_of(table).column(column.name).domain));
  });
}

std::set<uint64_t> ChangedTypes::tables_in(const Schema& schema) const {
  std::set<uint64_t> ids;
  for (const auto& [id, table] : schema.tables)
    if (concerns(table)) ids.insert(id);
  return ids;
}

}  // namespace ddb::sql
